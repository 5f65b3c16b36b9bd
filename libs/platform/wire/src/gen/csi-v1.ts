// Generated from proto/ (package csi.v1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { definitions } from "../external-definitions.ts";

export type NodeGetInfoRequest = {

};
export const NodeGetInfoRequest = definitions.message<NodeGetInfoRequest>(".csi.v1.NodeGetInfoRequest");

export type NodeGetInfoResponse = {
  readonly nodeId: string;
  readonly maxVolumesPerNode: number;
  readonly accessibleTopology: Topology | undefined;
};
export const NodeGetInfoResponse = definitions.message<NodeGetInfoResponse>(".csi.v1.NodeGetInfoResponse");

export type Topology = {
  readonly segments: Readonly<Record<string, string>>;
};
export const Topology = definitions.message<Topology>(".csi.v1.Topology");

export type NodeGetCapabilitiesRequest = {

};
export const NodeGetCapabilitiesRequest = definitions.message<NodeGetCapabilitiesRequest>(".csi.v1.NodeGetCapabilitiesRequest");

export type NodeGetCapabilitiesResponse = {
  readonly capabilities: readonly NodeServiceCapability[];
};
export const NodeGetCapabilitiesResponse = definitions.message<NodeGetCapabilitiesResponse>(".csi.v1.NodeGetCapabilitiesResponse");

export type NodeServiceCapability = {
  readonly rpc: NodeRpc | undefined;
};
export const NodeServiceCapability = definitions.message<NodeServiceCapability>(".csi.v1.NodeServiceCapability");

export type NodeRpc = {
  readonly type: number;
};
export const NodeRpc = definitions.message<NodeRpc>(".csi.v1.NodeRpc");

export const NodeRpcType = {
  UNKNOWN_RPC: 0,
  STAGE_UNSTAGE_VOLUME: 1,
  GET_VOLUME_STATS: 2,
  EXPAND_VOLUME: 3,
  VOLUME_CONDITION: 4,
  SINGLE_NODE_MULTI_WRITER_MODES: 5,
  VOLUME_MOUNT_GROUP: 6,
} as const;


export type VolumeCapability = {
  readonly block: BlockVolume | undefined;
  readonly mount: MountVolume | undefined;
  readonly accessMode: AccessMode | undefined;
};
export const VolumeCapability = definitions.message<VolumeCapability>(".csi.v1.VolumeCapability");

export type BlockVolume = {

};
export const BlockVolume = definitions.message<BlockVolume>(".csi.v1.BlockVolume");

export type MountVolume = {
  readonly fsType: string;
  readonly mountFlags: readonly string[];
  readonly volumeMountGroup: string;
};
export const MountVolume = definitions.message<MountVolume>(".csi.v1.MountVolume");

export type AccessMode = {
  readonly mode: number;
};
export const AccessMode = definitions.message<AccessMode>(".csi.v1.AccessMode");

export const Mode = {
  UNKNOWN_MODE: 0,
  SINGLE_NODE_WRITER: 1,
  SINGLE_NODE_READER_ONLY: 2,
  MULTI_NODE_READER_ONLY: 3,
  MULTI_NODE_SINGLE_WRITER: 4,
  MULTI_NODE_MULTI_WRITER: 5,
  SINGLE_NODE_SINGLE_WRITER: 6,
  SINGLE_NODE_MULTI_WRITER: 7,
} as const;


export type NodeStageVolumeRequest = {
  readonly volumeId: string;
  readonly publishContext: Readonly<Record<string, string>>;
  readonly stagingTargetPath: string;
  readonly volumeCapability: VolumeCapability | undefined;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeContext: Readonly<Record<string, string>>;
};
export const NodeStageVolumeRequest = definitions.message<NodeStageVolumeRequest>(".csi.v1.NodeStageVolumeRequest");

export type NodeStageVolumeResponse = {

};
export const NodeStageVolumeResponse = definitions.message<NodeStageVolumeResponse>(".csi.v1.NodeStageVolumeResponse");

export type NodeUnstageVolumeRequest = {
  readonly volumeId: string;
  readonly stagingTargetPath: string;
};
export const NodeUnstageVolumeRequest = definitions.message<NodeUnstageVolumeRequest>(".csi.v1.NodeUnstageVolumeRequest");

export type NodeUnstageVolumeResponse = {

};
export const NodeUnstageVolumeResponse = definitions.message<NodeUnstageVolumeResponse>(".csi.v1.NodeUnstageVolumeResponse");

export type NodePublishVolumeRequest = {
  readonly volumeId: string;
  readonly publishContext: Readonly<Record<string, string>>;
  readonly stagingTargetPath: string;
  readonly targetPath: string;
  readonly volumeCapability: VolumeCapability | undefined;
  readonly readonly: boolean;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeContext: Readonly<Record<string, string>>;
};
export const NodePublishVolumeRequest = definitions.message<NodePublishVolumeRequest>(".csi.v1.NodePublishVolumeRequest");

export type NodePublishVolumeResponse = {

};
export const NodePublishVolumeResponse = definitions.message<NodePublishVolumeResponse>(".csi.v1.NodePublishVolumeResponse");

export type NodeUnpublishVolumeRequest = {
  readonly volumeId: string;
  readonly targetPath: string;
};
export const NodeUnpublishVolumeRequest = definitions.message<NodeUnpublishVolumeRequest>(".csi.v1.NodeUnpublishVolumeRequest");

export type NodeUnpublishVolumeResponse = {

};
export const NodeUnpublishVolumeResponse = definitions.message<NodeUnpublishVolumeResponse>(".csi.v1.NodeUnpublishVolumeResponse");

export type NodeExpandVolumeRequest = {
  readonly volumeId: string;
  readonly volumePath: string;
  readonly capacityRange: CapacityRange | undefined;
  readonly stagingTargetPath: string;
  readonly volumeCapability: VolumeCapability | undefined;
  readonly secrets: Readonly<Record<string, string>>;
};
export const NodeExpandVolumeRequest = definitions.message<NodeExpandVolumeRequest>(".csi.v1.NodeExpandVolumeRequest");

export type CapacityRange = {
  readonly requiredBytes: number;
  readonly limitBytes: number;
};
export const CapacityRange = definitions.message<CapacityRange>(".csi.v1.CapacityRange");

export type NodeExpandVolumeResponse = {
  readonly capacityBytes: number;
};
export const NodeExpandVolumeResponse = definitions.message<NodeExpandVolumeResponse>(".csi.v1.NodeExpandVolumeResponse");

export type NodeGetVolumeStatsRequest = {
  readonly volumeId: string;
  readonly volumePath: string;
  readonly stagingTargetPath: string;
};
export const NodeGetVolumeStatsRequest = definitions.message<NodeGetVolumeStatsRequest>(".csi.v1.NodeGetVolumeStatsRequest");

export type NodeGetVolumeStatsResponse = {
  readonly usage: readonly VolumeUsage[];
};
export const NodeGetVolumeStatsResponse = definitions.message<NodeGetVolumeStatsResponse>(".csi.v1.NodeGetVolumeStatsResponse");

export type VolumeUsage = {
  readonly available: number;
  readonly total: number;
  readonly used: number;
  readonly unit: number;
};
export const VolumeUsage = definitions.message<VolumeUsage>(".csi.v1.VolumeUsage");

export const Unit = {
  UNKNOWN_UNIT: 0,
  BYTES: 1,
  INODES: 2,
} as const;


export const Node = {
  NodeGetInfo: definitions.method<NodeGetInfoRequest, NodeGetInfoResponse>("/csi.v1.Node/NodeGetInfo"),
  NodeGetCapabilities: definitions.method<NodeGetCapabilitiesRequest, NodeGetCapabilitiesResponse>("/csi.v1.Node/NodeGetCapabilities"),
  NodeStageVolume: definitions.method<NodeStageVolumeRequest, NodeStageVolumeResponse>("/csi.v1.Node/NodeStageVolume"),
  NodeUnstageVolume: definitions.method<NodeUnstageVolumeRequest, NodeUnstageVolumeResponse>("/csi.v1.Node/NodeUnstageVolume"),
  NodePublishVolume: definitions.method<NodePublishVolumeRequest, NodePublishVolumeResponse>("/csi.v1.Node/NodePublishVolume"),
  NodeUnpublishVolume: definitions.method<NodeUnpublishVolumeRequest, NodeUnpublishVolumeResponse>("/csi.v1.Node/NodeUnpublishVolume"),
  NodeExpandVolume: definitions.method<NodeExpandVolumeRequest, NodeExpandVolumeResponse>("/csi.v1.Node/NodeExpandVolume"),
  NodeGetVolumeStats: definitions.method<NodeGetVolumeStatsRequest, NodeGetVolumeStatsResponse>("/csi.v1.Node/NodeGetVolumeStats"),
};
