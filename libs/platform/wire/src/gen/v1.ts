// Generated from proto/ (package v1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { definitions } from "../external-definitions.ts";

export type SignJWTRequest = {
  readonly claims: string;
};
export const SignJWTRequest = definitions.message<SignJWTRequest>(".v1.SignJWTRequest");

export type SignJWTResponse = {
  readonly header: string;
  readonly signature: string;
};
export const SignJWTResponse = definitions.message<SignJWTResponse>(".v1.SignJWTResponse");

export type FetchKeysRequest = {

};
export const FetchKeysRequest = definitions.message<FetchKeysRequest>(".v1.FetchKeysRequest");

export type FetchKeysResponse = {
  readonly keys: readonly Key[];
  readonly refreshHintSeconds: number;
};
export const FetchKeysResponse = definitions.message<FetchKeysResponse>(".v1.FetchKeysResponse");

export type Key = {
  readonly keyId: string;
  readonly key: Uint8Array;
  readonly excludeFromOidcDiscovery: boolean;
};
export const Key = definitions.message<Key>(".v1.Key");

export type MetadataRequest = {

};
export const MetadataRequest = definitions.message<MetadataRequest>(".v1.MetadataRequest");

export type MetadataResponse = {
  readonly maxTokenExpirationSeconds: number;
};
export const MetadataResponse = definitions.message<MetadataResponse>(".v1.MetadataResponse");

export type ListPodResourcesRequest = {

};
export const ListPodResourcesRequest = definitions.message<ListPodResourcesRequest>(".v1.ListPodResourcesRequest");

export type ListPodResourcesResponse = {
  readonly podResources: readonly PodResources[];
};
export const ListPodResourcesResponse = definitions.message<ListPodResourcesResponse>(".v1.ListPodResourcesResponse");

export type AllocatableResourcesRequest = {

};
export const AllocatableResourcesRequest = definitions.message<AllocatableResourcesRequest>(".v1.AllocatableResourcesRequest");

export type AllocatableResourcesResponse = {
  readonly devices: readonly ContainerDevices[];
  readonly cpuIds: readonly number[];
};
export const AllocatableResourcesResponse = definitions.message<AllocatableResourcesResponse>(".v1.AllocatableResourcesResponse");

export type GetPodResourcesRequest = {
  readonly podName: string;
  readonly podNamespace: string;
};
export const GetPodResourcesRequest = definitions.message<GetPodResourcesRequest>(".v1.GetPodResourcesRequest");

export type GetPodResourcesResponse = {
  readonly podResources: PodResources | undefined;
};
export const GetPodResourcesResponse = definitions.message<GetPodResourcesResponse>(".v1.GetPodResourcesResponse");

export type PodResources = {
  readonly name: string;
  readonly namespace: string;
  readonly containers: readonly ContainerResources[];
};
export const PodResources = definitions.message<PodResources>(".v1.PodResources");

export type ContainerResources = {
  readonly name: string;
  readonly devices: readonly ContainerDevices[];
  readonly cpuIds: readonly number[];
  readonly dynamicResources: readonly DynamicResource[];
};
export const ContainerResources = definitions.message<ContainerResources>(".v1.ContainerResources");

export type DynamicResource = {
  readonly claimName: string;
  readonly claimNamespace: string;
  readonly claimResources: readonly ClaimResource[];
};
export const DynamicResource = definitions.message<DynamicResource>(".v1.DynamicResource");

export type ClaimResource = {
  readonly cdiDevices: readonly CDIDevice[];
  readonly driverName: string;
  readonly poolName: string;
  readonly deviceName: string;
};
export const ClaimResource = definitions.message<ClaimResource>(".v1.ClaimResource");

export type CDIDevice = {
  readonly name: string;
};
export const CDIDevice = definitions.message<CDIDevice>(".v1.CDIDevice");

export type ContainerDevices = {
  readonly resourceName: string;
  readonly deviceIds: readonly string[];
};
export const ContainerDevices = definitions.message<ContainerDevices>(".v1.ContainerDevices");

export const ExternalJWTSigner = {
  Sign: definitions.method<SignJWTRequest, SignJWTResponse>("/v1.ExternalJWTSigner/Sign"),
  FetchKeys: definitions.method<FetchKeysRequest, FetchKeysResponse>("/v1.ExternalJWTSigner/FetchKeys"),
  Metadata: definitions.method<MetadataRequest, MetadataResponse>("/v1.ExternalJWTSigner/Metadata"),
};


export const PodResourcesLister = {
  List: definitions.method<ListPodResourcesRequest, ListPodResourcesResponse>("/v1.PodResourcesLister/List"),
  GetAllocatableResources: definitions.method<AllocatableResourcesRequest, AllocatableResourcesResponse>("/v1.PodResourcesLister/GetAllocatableResources"),
  Get: definitions.method<GetPodResourcesRequest, GetPodResourcesResponse>("/v1.PodResourcesLister/Get"),
};
