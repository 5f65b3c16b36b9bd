// Generated from proto/ (package csi.v1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import type { Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export type NodeGetInfoRequest = {

};

export const NodeGetInfoRequest = {
  write(_m: Init<NodeGetInfoRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<NodeGetInfoRequest>): Uint8Array {
    const w = new ByteWriter();
    NodeGetInfoRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeGetInfoRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): NodeGetInfoRequest {
    return NodeGetInfoRequest.read(new ByteReader(bytes));
  },
};


export type NodeGetInfoResponse = {
  readonly nodeId: string;
  readonly maxVolumesPerNode: number;
  readonly accessibleTopology: Topology | undefined;
};

export const NodeGetInfoResponse = {
  write(m: Init<NodeGetInfoResponse>, w: ByteWriter): void {
    if (m.nodeId !== undefined && m.nodeId !== "") {
      w.uint32(10);
      w.string(m.nodeId);
    }
    if (m.maxVolumesPerNode !== undefined && m.maxVolumesPerNode !== 0) {
      w.uint32(16);
      w.int64(m.maxVolumesPerNode);
    }
    if (m.accessibleTopology !== undefined) {
      w.uint32(26);
      if (m.accessibleTopology instanceof Uint8Array) w.bytes(m.accessibleTopology);
      else {
        const start = w.open();
        Topology.write(m.accessibleTopology, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<NodeGetInfoResponse>): Uint8Array {
    const w = new ByteWriter();
    NodeGetInfoResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeGetInfoResponse {
    let nodeId: string = "";
    let maxVolumesPerNode: number = 0;
    let accessibleTopology: Topology | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          nodeId = r.string();
          break;
        }
        case 16: {
          maxVolumesPerNode = r.int64();
          break;
        }
        case 26: {
          accessibleTopology = Topology.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { nodeId, maxVolumesPerNode, accessibleTopology };
  },
  decode(bytes: Uint8Array): NodeGetInfoResponse {
    return NodeGetInfoResponse.read(new ByteReader(bytes));
  },
};


export type Topology = {
  readonly segments: Readonly<Record<string, string>>;
};

export const Topology = {
  write(m: Init<Topology>, w: ByteWriter): void {
    if (m.segments !== undefined) {
      for (const [mapKey, item] of Object.entries(m.segments)) {
        w.uint32(10);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
  },
  encode(message: Init<Topology>): Uint8Array {
    const w = new ByteWriter();
    Topology.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Topology {
    let segments: Record<string, string> = Object.create(null);
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: string = "";
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.string();
            else entry.skip(entryKey);
          }
          segments[mapKey] = mapValue;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { segments };
  },
  decode(bytes: Uint8Array): Topology {
    return Topology.read(new ByteReader(bytes));
  },
};


export type NodeGetCapabilitiesRequest = {

};

export const NodeGetCapabilitiesRequest = {
  write(_m: Init<NodeGetCapabilitiesRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<NodeGetCapabilitiesRequest>): Uint8Array {
    const w = new ByteWriter();
    NodeGetCapabilitiesRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeGetCapabilitiesRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): NodeGetCapabilitiesRequest {
    return NodeGetCapabilitiesRequest.read(new ByteReader(bytes));
  },
};


export type NodeGetCapabilitiesResponse = {
  readonly capabilities: readonly NodeServiceCapability[];
};

export const NodeGetCapabilitiesResponse = {
  write(m: Init<NodeGetCapabilitiesResponse>, w: ByteWriter): void {
    if (m.capabilities !== undefined) {
      for (const item of m.capabilities) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        NodeServiceCapability.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<NodeGetCapabilitiesResponse>): Uint8Array {
    const w = new ByteWriter();
    NodeGetCapabilitiesResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeGetCapabilitiesResponse {
    let capabilities: NodeServiceCapability[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          capabilities.push(NodeServiceCapability.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { capabilities };
  },
  decode(bytes: Uint8Array): NodeGetCapabilitiesResponse {
    return NodeGetCapabilitiesResponse.read(new ByteReader(bytes));
  },
};


export type NodeServiceCapability = {
  readonly rpc: NodeRpc | undefined;
};

export const NodeServiceCapability = {
  write(m: Init<NodeServiceCapability>, w: ByteWriter): void {
    if (m.rpc !== undefined) {
      w.uint32(10);
      if (m.rpc instanceof Uint8Array) w.bytes(m.rpc);
      else {
        const start = w.open();
        NodeRpc.write(m.rpc, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<NodeServiceCapability>): Uint8Array {
    const w = new ByteWriter();
    NodeServiceCapability.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeServiceCapability {
    let rpc: NodeRpc | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          rpc = NodeRpc.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { rpc };
  },
  decode(bytes: Uint8Array): NodeServiceCapability {
    return NodeServiceCapability.read(new ByteReader(bytes));
  },
};


export type NodeRpc = {
  readonly type: number;
};

export const NodeRpc = {
  write(m: Init<NodeRpc>, w: ByteWriter): void {
    if (m.type !== undefined && m.type !== 0) {
      w.uint32(8);
      w.int32(m.type);
    }
  },
  encode(message: Init<NodeRpc>): Uint8Array {
    const w = new ByteWriter();
    NodeRpc.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeRpc {
    let type: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          type = r.int32();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { type };
  },
  decode(bytes: Uint8Array): NodeRpc {
    return NodeRpc.read(new ByteReader(bytes));
  },
};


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

export const VolumeCapability = {
  write(m: Init<VolumeCapability>, w: ByteWriter): void {
    if (m.block !== undefined) {
      w.uint32(10);
      if (m.block instanceof Uint8Array) w.bytes(m.block);
      else {
        const start = w.open();
        BlockVolume.write(m.block, w);
        w.close(start);
      };
    }
    if (m.mount !== undefined) {
      w.uint32(18);
      if (m.mount instanceof Uint8Array) w.bytes(m.mount);
      else {
        const start = w.open();
        MountVolume.write(m.mount, w);
        w.close(start);
      };
    }
    if (m.accessMode !== undefined) {
      w.uint32(26);
      if (m.accessMode instanceof Uint8Array) w.bytes(m.accessMode);
      else {
        const start = w.open();
        AccessMode.write(m.accessMode, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<VolumeCapability>): Uint8Array {
    const w = new ByteWriter();
    VolumeCapability.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): VolumeCapability {
    let block: BlockVolume | undefined = undefined;
    let mount: MountVolume | undefined = undefined;
    let accessMode: AccessMode | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          block = BlockVolume.read(r.nested());
          break;
        }
        case 18: {
          mount = MountVolume.read(r.nested());
          break;
        }
        case 26: {
          accessMode = AccessMode.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { block, mount, accessMode };
  },
  decode(bytes: Uint8Array): VolumeCapability {
    return VolumeCapability.read(new ByteReader(bytes));
  },
};


export type BlockVolume = {

};

export const BlockVolume = {
  write(_m: Init<BlockVolume>, _w: ByteWriter): void {

  },
  encode(message: Init<BlockVolume>): Uint8Array {
    const w = new ByteWriter();
    BlockVolume.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): BlockVolume {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): BlockVolume {
    return BlockVolume.read(new ByteReader(bytes));
  },
};


export type MountVolume = {
  readonly fsType: string;
  readonly mountFlags: readonly string[];
  readonly volumeMountGroup: string;
};

export const MountVolume = {
  write(m: Init<MountVolume>, w: ByteWriter): void {
    if (m.fsType !== undefined && m.fsType !== "") {
      w.uint32(10);
      w.string(m.fsType);
    }
    if (m.mountFlags !== undefined) {
      for (const item of m.mountFlags) {
        w.uint32(18);
        w.string(item);
      }
    }
    if (m.volumeMountGroup !== undefined && m.volumeMountGroup !== "") {
      w.uint32(26);
      w.string(m.volumeMountGroup);
    }
  },
  encode(message: Init<MountVolume>): Uint8Array {
    const w = new ByteWriter();
    MountVolume.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): MountVolume {
    let fsType: string = "";
    let mountFlags: string[] = [];
    let volumeMountGroup: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          fsType = r.string();
          break;
        }
        case 18: {
          mountFlags.push(r.string());
          break;
        }
        case 26: {
          volumeMountGroup = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { fsType, mountFlags, volumeMountGroup };
  },
  decode(bytes: Uint8Array): MountVolume {
    return MountVolume.read(new ByteReader(bytes));
  },
};


export type AccessMode = {
  readonly mode: number;
};

export const AccessMode = {
  write(m: Init<AccessMode>, w: ByteWriter): void {
    if (m.mode !== undefined && m.mode !== 0) {
      w.uint32(8);
      w.int32(m.mode);
    }
  },
  encode(message: Init<AccessMode>): Uint8Array {
    const w = new ByteWriter();
    AccessMode.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AccessMode {
    let mode: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          mode = r.int32();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { mode };
  },
  decode(bytes: Uint8Array): AccessMode {
    return AccessMode.read(new ByteReader(bytes));
  },
};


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

export const NodeStageVolumeRequest = {
  write(m: Init<NodeStageVolumeRequest>, w: ByteWriter): void {
    if (m.volumeId !== undefined && m.volumeId !== "") {
      w.uint32(10);
      w.string(m.volumeId);
    }
    if (m.publishContext !== undefined) {
      for (const [mapKey, item] of Object.entries(m.publishContext)) {
        w.uint32(18);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
    if (m.stagingTargetPath !== undefined && m.stagingTargetPath !== "") {
      w.uint32(26);
      w.string(m.stagingTargetPath);
    }
    if (m.volumeCapability !== undefined) {
      w.uint32(34);
      if (m.volumeCapability instanceof Uint8Array) w.bytes(m.volumeCapability);
      else {
        const start = w.open();
        VolumeCapability.write(m.volumeCapability, w);
        w.close(start);
      };
    }
    if (m.secrets !== undefined) {
      for (const [mapKey, item] of Object.entries(m.secrets)) {
        w.uint32(42);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
    if (m.volumeContext !== undefined) {
      for (const [mapKey, item] of Object.entries(m.volumeContext)) {
        w.uint32(50);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
  },
  encode(message: Init<NodeStageVolumeRequest>): Uint8Array {
    const w = new ByteWriter();
    NodeStageVolumeRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeStageVolumeRequest {
    let volumeId: string = "";
    let publishContext: Record<string, string> = Object.create(null);
    let stagingTargetPath: string = "";
    let volumeCapability: VolumeCapability | undefined = undefined;
    let secrets: Record<string, string> = Object.create(null);
    let volumeContext: Record<string, string> = Object.create(null);
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          volumeId = r.string();
          break;
        }
        case 18: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: string = "";
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.string();
            else entry.skip(entryKey);
          }
          publishContext[mapKey] = mapValue;
          break;
        }
        case 26: {
          stagingTargetPath = r.string();
          break;
        }
        case 34: {
          volumeCapability = VolumeCapability.read(r.nested());
          break;
        }
        case 42: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: string = "";
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.string();
            else entry.skip(entryKey);
          }
          secrets[mapKey] = mapValue;
          break;
        }
        case 50: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: string = "";
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.string();
            else entry.skip(entryKey);
          }
          volumeContext[mapKey] = mapValue;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { volumeId, publishContext, stagingTargetPath, volumeCapability, secrets, volumeContext };
  },
  decode(bytes: Uint8Array): NodeStageVolumeRequest {
    return NodeStageVolumeRequest.read(new ByteReader(bytes));
  },
};


export type NodeStageVolumeResponse = {

};

export const NodeStageVolumeResponse = {
  write(_m: Init<NodeStageVolumeResponse>, _w: ByteWriter): void {

  },
  encode(message: Init<NodeStageVolumeResponse>): Uint8Array {
    const w = new ByteWriter();
    NodeStageVolumeResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeStageVolumeResponse {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): NodeStageVolumeResponse {
    return NodeStageVolumeResponse.read(new ByteReader(bytes));
  },
};


export type NodeUnstageVolumeRequest = {
  readonly volumeId: string;
  readonly stagingTargetPath: string;
};

export const NodeUnstageVolumeRequest = {
  write(m: Init<NodeUnstageVolumeRequest>, w: ByteWriter): void {
    if (m.volumeId !== undefined && m.volumeId !== "") {
      w.uint32(10);
      w.string(m.volumeId);
    }
    if (m.stagingTargetPath !== undefined && m.stagingTargetPath !== "") {
      w.uint32(18);
      w.string(m.stagingTargetPath);
    }
  },
  encode(message: Init<NodeUnstageVolumeRequest>): Uint8Array {
    const w = new ByteWriter();
    NodeUnstageVolumeRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeUnstageVolumeRequest {
    let volumeId: string = "";
    let stagingTargetPath: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          volumeId = r.string();
          break;
        }
        case 18: {
          stagingTargetPath = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { volumeId, stagingTargetPath };
  },
  decode(bytes: Uint8Array): NodeUnstageVolumeRequest {
    return NodeUnstageVolumeRequest.read(new ByteReader(bytes));
  },
};


export type NodeUnstageVolumeResponse = {

};

export const NodeUnstageVolumeResponse = {
  write(_m: Init<NodeUnstageVolumeResponse>, _w: ByteWriter): void {

  },
  encode(message: Init<NodeUnstageVolumeResponse>): Uint8Array {
    const w = new ByteWriter();
    NodeUnstageVolumeResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeUnstageVolumeResponse {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): NodeUnstageVolumeResponse {
    return NodeUnstageVolumeResponse.read(new ByteReader(bytes));
  },
};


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

export const NodePublishVolumeRequest = {
  write(m: Init<NodePublishVolumeRequest>, w: ByteWriter): void {
    if (m.volumeId !== undefined && m.volumeId !== "") {
      w.uint32(10);
      w.string(m.volumeId);
    }
    if (m.publishContext !== undefined) {
      for (const [mapKey, item] of Object.entries(m.publishContext)) {
        w.uint32(18);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
    if (m.stagingTargetPath !== undefined && m.stagingTargetPath !== "") {
      w.uint32(26);
      w.string(m.stagingTargetPath);
    }
    if (m.targetPath !== undefined && m.targetPath !== "") {
      w.uint32(34);
      w.string(m.targetPath);
    }
    if (m.volumeCapability !== undefined) {
      w.uint32(42);
      if (m.volumeCapability instanceof Uint8Array) w.bytes(m.volumeCapability);
      else {
        const start = w.open();
        VolumeCapability.write(m.volumeCapability, w);
        w.close(start);
      };
    }
    if (m.readonly === true) {
      w.uint32(48);
      w.bool(m.readonly);
    }
    if (m.secrets !== undefined) {
      for (const [mapKey, item] of Object.entries(m.secrets)) {
        w.uint32(58);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
    if (m.volumeContext !== undefined) {
      for (const [mapKey, item] of Object.entries(m.volumeContext)) {
        w.uint32(66);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
  },
  encode(message: Init<NodePublishVolumeRequest>): Uint8Array {
    const w = new ByteWriter();
    NodePublishVolumeRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodePublishVolumeRequest {
    let volumeId: string = "";
    let publishContext: Record<string, string> = Object.create(null);
    let stagingTargetPath: string = "";
    let targetPath: string = "";
    let volumeCapability: VolumeCapability | undefined = undefined;
    let readonly: boolean = false;
    let secrets: Record<string, string> = Object.create(null);
    let volumeContext: Record<string, string> = Object.create(null);
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          volumeId = r.string();
          break;
        }
        case 18: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: string = "";
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.string();
            else entry.skip(entryKey);
          }
          publishContext[mapKey] = mapValue;
          break;
        }
        case 26: {
          stagingTargetPath = r.string();
          break;
        }
        case 34: {
          targetPath = r.string();
          break;
        }
        case 42: {
          volumeCapability = VolumeCapability.read(r.nested());
          break;
        }
        case 48: {
          readonly = r.bool();
          break;
        }
        case 58: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: string = "";
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.string();
            else entry.skip(entryKey);
          }
          secrets[mapKey] = mapValue;
          break;
        }
        case 66: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: string = "";
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.string();
            else entry.skip(entryKey);
          }
          volumeContext[mapKey] = mapValue;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { volumeId, publishContext, stagingTargetPath, targetPath, volumeCapability, readonly, secrets, volumeContext };
  },
  decode(bytes: Uint8Array): NodePublishVolumeRequest {
    return NodePublishVolumeRequest.read(new ByteReader(bytes));
  },
};


export type NodePublishVolumeResponse = {

};

export const NodePublishVolumeResponse = {
  write(_m: Init<NodePublishVolumeResponse>, _w: ByteWriter): void {

  },
  encode(message: Init<NodePublishVolumeResponse>): Uint8Array {
    const w = new ByteWriter();
    NodePublishVolumeResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodePublishVolumeResponse {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): NodePublishVolumeResponse {
    return NodePublishVolumeResponse.read(new ByteReader(bytes));
  },
};


export type NodeUnpublishVolumeRequest = {
  readonly volumeId: string;
  readonly targetPath: string;
};

export const NodeUnpublishVolumeRequest = {
  write(m: Init<NodeUnpublishVolumeRequest>, w: ByteWriter): void {
    if (m.volumeId !== undefined && m.volumeId !== "") {
      w.uint32(10);
      w.string(m.volumeId);
    }
    if (m.targetPath !== undefined && m.targetPath !== "") {
      w.uint32(18);
      w.string(m.targetPath);
    }
  },
  encode(message: Init<NodeUnpublishVolumeRequest>): Uint8Array {
    const w = new ByteWriter();
    NodeUnpublishVolumeRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeUnpublishVolumeRequest {
    let volumeId: string = "";
    let targetPath: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          volumeId = r.string();
          break;
        }
        case 18: {
          targetPath = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { volumeId, targetPath };
  },
  decode(bytes: Uint8Array): NodeUnpublishVolumeRequest {
    return NodeUnpublishVolumeRequest.read(new ByteReader(bytes));
  },
};


export type NodeUnpublishVolumeResponse = {

};

export const NodeUnpublishVolumeResponse = {
  write(_m: Init<NodeUnpublishVolumeResponse>, _w: ByteWriter): void {

  },
  encode(message: Init<NodeUnpublishVolumeResponse>): Uint8Array {
    const w = new ByteWriter();
    NodeUnpublishVolumeResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeUnpublishVolumeResponse {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): NodeUnpublishVolumeResponse {
    return NodeUnpublishVolumeResponse.read(new ByteReader(bytes));
  },
};


export type NodeExpandVolumeRequest = {
  readonly volumeId: string;
  readonly volumePath: string;
  readonly capacityRange: CapacityRange | undefined;
  readonly stagingTargetPath: string;
  readonly volumeCapability: VolumeCapability | undefined;
  readonly secrets: Readonly<Record<string, string>>;
};

export const NodeExpandVolumeRequest = {
  write(m: Init<NodeExpandVolumeRequest>, w: ByteWriter): void {
    if (m.volumeId !== undefined && m.volumeId !== "") {
      w.uint32(10);
      w.string(m.volumeId);
    }
    if (m.volumePath !== undefined && m.volumePath !== "") {
      w.uint32(18);
      w.string(m.volumePath);
    }
    if (m.capacityRange !== undefined) {
      w.uint32(26);
      if (m.capacityRange instanceof Uint8Array) w.bytes(m.capacityRange);
      else {
        const start = w.open();
        CapacityRange.write(m.capacityRange, w);
        w.close(start);
      };
    }
    if (m.stagingTargetPath !== undefined && m.stagingTargetPath !== "") {
      w.uint32(34);
      w.string(m.stagingTargetPath);
    }
    if (m.volumeCapability !== undefined) {
      w.uint32(42);
      if (m.volumeCapability instanceof Uint8Array) w.bytes(m.volumeCapability);
      else {
        const start = w.open();
        VolumeCapability.write(m.volumeCapability, w);
        w.close(start);
      };
    }
    if (m.secrets !== undefined) {
      for (const [mapKey, item] of Object.entries(m.secrets)) {
        w.uint32(50);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
  },
  encode(message: Init<NodeExpandVolumeRequest>): Uint8Array {
    const w = new ByteWriter();
    NodeExpandVolumeRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeExpandVolumeRequest {
    let volumeId: string = "";
    let volumePath: string = "";
    let capacityRange: CapacityRange | undefined = undefined;
    let stagingTargetPath: string = "";
    let volumeCapability: VolumeCapability | undefined = undefined;
    let secrets: Record<string, string> = Object.create(null);
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          volumeId = r.string();
          break;
        }
        case 18: {
          volumePath = r.string();
          break;
        }
        case 26: {
          capacityRange = CapacityRange.read(r.nested());
          break;
        }
        case 34: {
          stagingTargetPath = r.string();
          break;
        }
        case 42: {
          volumeCapability = VolumeCapability.read(r.nested());
          break;
        }
        case 50: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: string = "";
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.string();
            else entry.skip(entryKey);
          }
          secrets[mapKey] = mapValue;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { volumeId, volumePath, capacityRange, stagingTargetPath, volumeCapability, secrets };
  },
  decode(bytes: Uint8Array): NodeExpandVolumeRequest {
    return NodeExpandVolumeRequest.read(new ByteReader(bytes));
  },
};


export type CapacityRange = {
  readonly requiredBytes: number;
  readonly limitBytes: number;
};

export const CapacityRange = {
  write(m: Init<CapacityRange>, w: ByteWriter): void {
    if (m.requiredBytes !== undefined && m.requiredBytes !== 0) {
      w.uint32(8);
      w.int64(m.requiredBytes);
    }
    if (m.limitBytes !== undefined && m.limitBytes !== 0) {
      w.uint32(16);
      w.int64(m.limitBytes);
    }
  },
  encode(message: Init<CapacityRange>): Uint8Array {
    const w = new ByteWriter();
    CapacityRange.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): CapacityRange {
    let requiredBytes: number = 0;
    let limitBytes: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          requiredBytes = r.int64();
          break;
        }
        case 16: {
          limitBytes = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { requiredBytes, limitBytes };
  },
  decode(bytes: Uint8Array): CapacityRange {
    return CapacityRange.read(new ByteReader(bytes));
  },
};


export type NodeExpandVolumeResponse = {
  readonly capacityBytes: number;
};

export const NodeExpandVolumeResponse = {
  write(m: Init<NodeExpandVolumeResponse>, w: ByteWriter): void {
    if (m.capacityBytes !== undefined && m.capacityBytes !== 0) {
      w.uint32(8);
      w.int64(m.capacityBytes);
    }
  },
  encode(message: Init<NodeExpandVolumeResponse>): Uint8Array {
    const w = new ByteWriter();
    NodeExpandVolumeResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeExpandVolumeResponse {
    let capacityBytes: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          capacityBytes = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { capacityBytes };
  },
  decode(bytes: Uint8Array): NodeExpandVolumeResponse {
    return NodeExpandVolumeResponse.read(new ByteReader(bytes));
  },
};


export type NodeGetVolumeStatsRequest = {
  readonly volumeId: string;
  readonly volumePath: string;
  readonly stagingTargetPath: string;
};

export const NodeGetVolumeStatsRequest = {
  write(m: Init<NodeGetVolumeStatsRequest>, w: ByteWriter): void {
    if (m.volumeId !== undefined && m.volumeId !== "") {
      w.uint32(10);
      w.string(m.volumeId);
    }
    if (m.volumePath !== undefined && m.volumePath !== "") {
      w.uint32(18);
      w.string(m.volumePath);
    }
    if (m.stagingTargetPath !== undefined && m.stagingTargetPath !== "") {
      w.uint32(26);
      w.string(m.stagingTargetPath);
    }
  },
  encode(message: Init<NodeGetVolumeStatsRequest>): Uint8Array {
    const w = new ByteWriter();
    NodeGetVolumeStatsRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeGetVolumeStatsRequest {
    let volumeId: string = "";
    let volumePath: string = "";
    let stagingTargetPath: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          volumeId = r.string();
          break;
        }
        case 18: {
          volumePath = r.string();
          break;
        }
        case 26: {
          stagingTargetPath = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { volumeId, volumePath, stagingTargetPath };
  },
  decode(bytes: Uint8Array): NodeGetVolumeStatsRequest {
    return NodeGetVolumeStatsRequest.read(new ByteReader(bytes));
  },
};


export type NodeGetVolumeStatsResponse = {
  readonly usage: readonly VolumeUsage[];
};

export const NodeGetVolumeStatsResponse = {
  write(m: Init<NodeGetVolumeStatsResponse>, w: ByteWriter): void {
    if (m.usage !== undefined) {
      for (const item of m.usage) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        VolumeUsage.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<NodeGetVolumeStatsResponse>): Uint8Array {
    const w = new ByteWriter();
    NodeGetVolumeStatsResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeGetVolumeStatsResponse {
    let usage: VolumeUsage[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          usage.push(VolumeUsage.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { usage };
  },
  decode(bytes: Uint8Array): NodeGetVolumeStatsResponse {
    return NodeGetVolumeStatsResponse.read(new ByteReader(bytes));
  },
};


export type VolumeUsage = {
  readonly available: number;
  readonly total: number;
  readonly used: number;
  readonly unit: number;
};

export const VolumeUsage = {
  write(m: Init<VolumeUsage>, w: ByteWriter): void {
    if (m.available !== undefined && m.available !== 0) {
      w.uint32(8);
      w.int64(m.available);
    }
    if (m.total !== undefined && m.total !== 0) {
      w.uint32(16);
      w.int64(m.total);
    }
    if (m.used !== undefined && m.used !== 0) {
      w.uint32(24);
      w.int64(m.used);
    }
    if (m.unit !== undefined && m.unit !== 0) {
      w.uint32(32);
      w.int32(m.unit);
    }
  },
  encode(message: Init<VolumeUsage>): Uint8Array {
    const w = new ByteWriter();
    VolumeUsage.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): VolumeUsage {
    let available: number = 0;
    let total: number = 0;
    let used: number = 0;
    let unit: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          available = r.int64();
          break;
        }
        case 16: {
          total = r.int64();
          break;
        }
        case 24: {
          used = r.int64();
          break;
        }
        case 32: {
          unit = r.int32();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { available, total, used, unit };
  },
  decode(bytes: Uint8Array): VolumeUsage {
    return VolumeUsage.read(new ByteReader(bytes));
  },
};


export const Unit = {
  UNKNOWN_UNIT: 0,
  BYTES: 1,
  INODES: 2,
} as const;


export const Node = {
  NodeGetInfo: {
    path: "/csi.v1.Node/NodeGetInfo",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodeGetInfoRequest.encode,
    decodeRequest: NodeGetInfoRequest.decode,
    encodeResponse: NodeGetInfoResponse.encode,
    decodeResponse: NodeGetInfoResponse.decode,
  } satisfies RpcMethod<NodeGetInfoRequest, NodeGetInfoResponse> as RpcMethod<NodeGetInfoRequest, NodeGetInfoResponse>,
  NodeGetCapabilities: {
    path: "/csi.v1.Node/NodeGetCapabilities",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodeGetCapabilitiesRequest.encode,
    decodeRequest: NodeGetCapabilitiesRequest.decode,
    encodeResponse: NodeGetCapabilitiesResponse.encode,
    decodeResponse: NodeGetCapabilitiesResponse.decode,
  } satisfies RpcMethod<NodeGetCapabilitiesRequest, NodeGetCapabilitiesResponse> as RpcMethod<NodeGetCapabilitiesRequest, NodeGetCapabilitiesResponse>,
  NodeStageVolume: {
    path: "/csi.v1.Node/NodeStageVolume",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodeStageVolumeRequest.encode,
    decodeRequest: NodeStageVolumeRequest.decode,
    encodeResponse: NodeStageVolumeResponse.encode,
    decodeResponse: NodeStageVolumeResponse.decode,
  } satisfies RpcMethod<NodeStageVolumeRequest, NodeStageVolumeResponse> as RpcMethod<NodeStageVolumeRequest, NodeStageVolumeResponse>,
  NodeUnstageVolume: {
    path: "/csi.v1.Node/NodeUnstageVolume",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodeUnstageVolumeRequest.encode,
    decodeRequest: NodeUnstageVolumeRequest.decode,
    encodeResponse: NodeUnstageVolumeResponse.encode,
    decodeResponse: NodeUnstageVolumeResponse.decode,
  } satisfies RpcMethod<NodeUnstageVolumeRequest, NodeUnstageVolumeResponse> as RpcMethod<NodeUnstageVolumeRequest, NodeUnstageVolumeResponse>,
  NodePublishVolume: {
    path: "/csi.v1.Node/NodePublishVolume",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodePublishVolumeRequest.encode,
    decodeRequest: NodePublishVolumeRequest.decode,
    encodeResponse: NodePublishVolumeResponse.encode,
    decodeResponse: NodePublishVolumeResponse.decode,
  } satisfies RpcMethod<NodePublishVolumeRequest, NodePublishVolumeResponse> as RpcMethod<NodePublishVolumeRequest, NodePublishVolumeResponse>,
  NodeUnpublishVolume: {
    path: "/csi.v1.Node/NodeUnpublishVolume",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodeUnpublishVolumeRequest.encode,
    decodeRequest: NodeUnpublishVolumeRequest.decode,
    encodeResponse: NodeUnpublishVolumeResponse.encode,
    decodeResponse: NodeUnpublishVolumeResponse.decode,
  } satisfies RpcMethod<NodeUnpublishVolumeRequest, NodeUnpublishVolumeResponse> as RpcMethod<NodeUnpublishVolumeRequest, NodeUnpublishVolumeResponse>,
  NodeExpandVolume: {
    path: "/csi.v1.Node/NodeExpandVolume",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodeExpandVolumeRequest.encode,
    decodeRequest: NodeExpandVolumeRequest.decode,
    encodeResponse: NodeExpandVolumeResponse.encode,
    decodeResponse: NodeExpandVolumeResponse.decode,
  } satisfies RpcMethod<NodeExpandVolumeRequest, NodeExpandVolumeResponse> as RpcMethod<NodeExpandVolumeRequest, NodeExpandVolumeResponse>,
  NodeGetVolumeStats: {
    path: "/csi.v1.Node/NodeGetVolumeStats",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodeGetVolumeStatsRequest.encode,
    decodeRequest: NodeGetVolumeStatsRequest.decode,
    encodeResponse: NodeGetVolumeStatsResponse.encode,
    decodeResponse: NodeGetVolumeStatsResponse.decode,
  } satisfies RpcMethod<NodeGetVolumeStatsRequest, NodeGetVolumeStatsResponse> as RpcMethod<NodeGetVolumeStatsRequest, NodeGetVolumeStatsResponse>,
};
