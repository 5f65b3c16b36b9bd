// Generated from proto/ (package v1beta1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { definitions } from "../external-definitions.ts";

export type Empty = {

};
export const Empty = definitions.message<Empty>(".v1beta1.Empty");

export type RegisterRequest = {
  readonly version: string;
  readonly endpoint: string;
  readonly resourceName: string;
  readonly options: DevicePluginOptions | undefined;
};
export const RegisterRequest = definitions.message<RegisterRequest>(".v1beta1.RegisterRequest");

export type DevicePluginOptions = {
  readonly preStartRequired: boolean;
  readonly getPreferredAllocationAvailable: boolean;
};
export const DevicePluginOptions = definitions.message<DevicePluginOptions>(".v1beta1.DevicePluginOptions");

export type ListAndWatchResponse = {
  readonly devices: readonly Device[];
};
export const ListAndWatchResponse = definitions.message<ListAndWatchResponse>(".v1beta1.ListAndWatchResponse");

export type Device = {
  readonly ID: string;
  readonly health: string;
};
export const Device = definitions.message<Device>(".v1beta1.Device");

export type PreferredAllocationRequest = {
  readonly containerRequests: readonly ContainerPreferredAllocationRequest[];
};
export const PreferredAllocationRequest = definitions.message<PreferredAllocationRequest>(".v1beta1.PreferredAllocationRequest");

export type ContainerPreferredAllocationRequest = {
  readonly availableDeviceIds: readonly string[];
  readonly mustIncludeDeviceIds: readonly string[];
  readonly allocationSize: number;
};
export const ContainerPreferredAllocationRequest = definitions.message<ContainerPreferredAllocationRequest>(".v1beta1.ContainerPreferredAllocationRequest");

export type PreferredAllocationResponse = {
  readonly containerResponses: readonly ContainerPreferredAllocationResponse[];
};
export const PreferredAllocationResponse = definitions.message<PreferredAllocationResponse>(".v1beta1.PreferredAllocationResponse");

export type ContainerPreferredAllocationResponse = {
  readonly deviceIds: readonly string[];
};
export const ContainerPreferredAllocationResponse = definitions.message<ContainerPreferredAllocationResponse>(".v1beta1.ContainerPreferredAllocationResponse");

export type AllocateRequest = {
  readonly containerRequests: readonly ContainerAllocateRequest[];
};
export const AllocateRequest = definitions.message<AllocateRequest>(".v1beta1.AllocateRequest");

export type ContainerAllocateRequest = {
  readonly devicesIds: readonly string[];
};
export const ContainerAllocateRequest = definitions.message<ContainerAllocateRequest>(".v1beta1.ContainerAllocateRequest");

export type AllocateResponse = {
  readonly containerResponses: readonly ContainerAllocateResponse[];
};
export const AllocateResponse = definitions.message<AllocateResponse>(".v1beta1.AllocateResponse");

export type ContainerAllocateResponse = {
  readonly envs: Readonly<Record<string, string>>;
  readonly mounts: readonly Mount[];
  readonly devices: readonly DeviceSpec[];
  readonly annotations: Readonly<Record<string, string>>;
  readonly cdiDevices: readonly CDIDevice[];
};
export const ContainerAllocateResponse = definitions.message<ContainerAllocateResponse>(".v1beta1.ContainerAllocateResponse");

export type Mount = {
  readonly containerPath: string;
  readonly hostPath: string;
  readonly readOnly: boolean;
};
export const Mount = definitions.message<Mount>(".v1beta1.Mount");

export type DeviceSpec = {
  readonly containerPath: string;
  readonly hostPath: string;
  readonly permissions: string;
};
export const DeviceSpec = definitions.message<DeviceSpec>(".v1beta1.DeviceSpec");

export type CDIDevice = {
  readonly name: string;
};
export const CDIDevice = definitions.message<CDIDevice>(".v1beta1.CDIDevice");

export type PreStartContainerRequest = {
  readonly devicesIds: readonly string[];
};
export const PreStartContainerRequest = definitions.message<PreStartContainerRequest>(".v1beta1.PreStartContainerRequest");

export type PreStartContainerResponse = {

};
export const PreStartContainerResponse = definitions.message<PreStartContainerResponse>(".v1beta1.PreStartContainerResponse");

export const Registration = {
  Register: definitions.method<RegisterRequest, Empty>("/v1beta1.Registration/Register"),
};


export const DevicePlugin = {
  GetDevicePluginOptions: definitions.method<Empty, DevicePluginOptions>("/v1beta1.DevicePlugin/GetDevicePluginOptions"),
  ListAndWatch: definitions.method<Empty, ListAndWatchResponse>("/v1beta1.DevicePlugin/ListAndWatch", { responseStream: true }),
  GetPreferredAllocation: definitions.method<PreferredAllocationRequest, PreferredAllocationResponse>("/v1beta1.DevicePlugin/GetPreferredAllocation"),
  Allocate: definitions.method<AllocateRequest, AllocateResponse>("/v1beta1.DevicePlugin/Allocate"),
  PreStartContainer: definitions.method<PreStartContainerRequest, PreStartContainerResponse>("/v1beta1.DevicePlugin/PreStartContainer"),
};
