// Generated from proto/ (package k8s.io.kubelet.pkg.apis.dra.v1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { definitions } from "../external-definitions.ts";

export type Claim = {
  readonly namespace: string;
  readonly uid: string;
  readonly name: string;
};
export const Claim = definitions.message<Claim>(".k8s.io.kubelet.pkg.apis.dra.v1.Claim");

export type NodePrepareResourcesRequest = {
  readonly claims: readonly Claim[];
};
export const NodePrepareResourcesRequest = definitions.message<NodePrepareResourcesRequest>(".k8s.io.kubelet.pkg.apis.dra.v1.NodePrepareResourcesRequest");

export type NodePrepareResourcesResponse = {
  readonly claims: Readonly<Record<string, NodePrepareResourceResponse>>;
};
export const NodePrepareResourcesResponse = definitions.message<NodePrepareResourcesResponse>(".k8s.io.kubelet.pkg.apis.dra.v1.NodePrepareResourcesResponse");

export type NodePrepareResourceResponse = {
  readonly devices: readonly Device[];
  readonly error: string;
};
export const NodePrepareResourceResponse = definitions.message<NodePrepareResourceResponse>(".k8s.io.kubelet.pkg.apis.dra.v1.NodePrepareResourceResponse");

export type Device = {
  readonly requestNames: readonly string[];
  readonly poolName: string;
  readonly deviceName: string;
  readonly cdiDeviceIds: readonly string[];
};
export const Device = definitions.message<Device>(".k8s.io.kubelet.pkg.apis.dra.v1.Device");

export type NodeUnprepareResourcesRequest = {
  readonly claims: readonly Claim[];
};
export const NodeUnprepareResourcesRequest = definitions.message<NodeUnprepareResourcesRequest>(".k8s.io.kubelet.pkg.apis.dra.v1.NodeUnprepareResourcesRequest");

export type NodeUnprepareResourcesResponse = {
  readonly claims: Readonly<Record<string, NodeUnprepareResourceResponse>>;
};
export const NodeUnprepareResourcesResponse = definitions.message<NodeUnprepareResourcesResponse>(".k8s.io.kubelet.pkg.apis.dra.v1.NodeUnprepareResourcesResponse");

export type NodeUnprepareResourceResponse = {
  readonly error: string;
};
export const NodeUnprepareResourceResponse = definitions.message<NodeUnprepareResourceResponse>(".k8s.io.kubelet.pkg.apis.dra.v1.NodeUnprepareResourceResponse");

export const DRAPlugin = {
  NodePrepareResources: definitions.method<NodePrepareResourcesRequest, NodePrepareResourcesResponse>("/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodePrepareResources"),
  NodeUnprepareResources: definitions.method<NodeUnprepareResourcesRequest, NodeUnprepareResourcesResponse>("/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodeUnprepareResources"),
};
