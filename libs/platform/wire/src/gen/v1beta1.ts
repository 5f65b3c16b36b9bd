// Generated from proto/ (package v1beta1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import type { Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export type Empty = {

};

export const Empty = {
  write(_m: Init<Empty>, _w: ByteWriter): void {

  },
  encode(message: Init<Empty>): Uint8Array {
    const w = new ByteWriter();
    Empty.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Empty {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): Empty {
    return Empty.read(new ByteReader(bytes));
  },
};


export type RegisterRequest = {
  readonly version: string;
  readonly endpoint: string;
  readonly resourceName: string;
  readonly options: DevicePluginOptions | undefined;
};

export const RegisterRequest = {
  write(m: Init<RegisterRequest>, w: ByteWriter): void {
    if (m.version !== undefined && m.version !== "") {
      w.uint32(10);
      w.string(m.version);
    }
    if (m.endpoint !== undefined && m.endpoint !== "") {
      w.uint32(18);
      w.string(m.endpoint);
    }
    if (m.resourceName !== undefined && m.resourceName !== "") {
      w.uint32(26);
      w.string(m.resourceName);
    }
    if (m.options !== undefined) {
      w.uint32(34);
      if (m.options instanceof Uint8Array) w.bytes(m.options);
      else {
        const start = w.open();
        DevicePluginOptions.write(m.options, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<RegisterRequest>): Uint8Array {
    const w = new ByteWriter();
    RegisterRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): RegisterRequest {
    let version: string = "";
    let endpoint: string = "";
    let resourceName: string = "";
    let options: DevicePluginOptions | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          version = r.string();
          break;
        }
        case 18: {
          endpoint = r.string();
          break;
        }
        case 26: {
          resourceName = r.string();
          break;
        }
        case 34: {
          options = DevicePluginOptions.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { version, endpoint, resourceName, options };
  },
  decode(bytes: Uint8Array): RegisterRequest {
    return RegisterRequest.read(new ByteReader(bytes));
  },
};


export type DevicePluginOptions = {
  readonly preStartRequired: boolean;
  readonly getPreferredAllocationAvailable: boolean;
};

export const DevicePluginOptions = {
  write(m: Init<DevicePluginOptions>, w: ByteWriter): void {
    if (m.preStartRequired === true) {
      w.uint32(8);
      w.bool(m.preStartRequired);
    }
    if (m.getPreferredAllocationAvailable === true) {
      w.uint32(16);
      w.bool(m.getPreferredAllocationAvailable);
    }
  },
  encode(message: Init<DevicePluginOptions>): Uint8Array {
    const w = new ByteWriter();
    DevicePluginOptions.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): DevicePluginOptions {
    let preStartRequired: boolean = false;
    let getPreferredAllocationAvailable: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          preStartRequired = r.bool();
          break;
        }
        case 16: {
          getPreferredAllocationAvailable = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { preStartRequired, getPreferredAllocationAvailable };
  },
  decode(bytes: Uint8Array): DevicePluginOptions {
    return DevicePluginOptions.read(new ByteReader(bytes));
  },
};


export type ListAndWatchResponse = {
  readonly devices: readonly Device[];
};

export const ListAndWatchResponse = {
  write(m: Init<ListAndWatchResponse>, w: ByteWriter): void {
    if (m.devices !== undefined) {
      for (const item of m.devices) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        Device.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<ListAndWatchResponse>): Uint8Array {
    const w = new ByteWriter();
    ListAndWatchResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ListAndWatchResponse {
    let devices: Device[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          devices.push(Device.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { devices };
  },
  decode(bytes: Uint8Array): ListAndWatchResponse {
    return ListAndWatchResponse.read(new ByteReader(bytes));
  },
};


export type Device = {
  readonly ID: string;
  readonly health: string;
};

export const Device = {
  write(m: Init<Device>, w: ByteWriter): void {
    if (m.ID !== undefined && m.ID !== "") {
      w.uint32(10);
      w.string(m.ID);
    }
    if (m.health !== undefined && m.health !== "") {
      w.uint32(18);
      w.string(m.health);
    }
  },
  encode(message: Init<Device>): Uint8Array {
    const w = new ByteWriter();
    Device.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Device {
    let ID: string = "";
    let health: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          ID = r.string();
          break;
        }
        case 18: {
          health = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { ID, health };
  },
  decode(bytes: Uint8Array): Device {
    return Device.read(new ByteReader(bytes));
  },
};


export type PreferredAllocationRequest = {
  readonly containerRequests: readonly ContainerPreferredAllocationRequest[];
};

export const PreferredAllocationRequest = {
  write(m: Init<PreferredAllocationRequest>, w: ByteWriter): void {
    if (m.containerRequests !== undefined) {
      for (const item of m.containerRequests) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ContainerPreferredAllocationRequest.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<PreferredAllocationRequest>): Uint8Array {
    const w = new ByteWriter();
    PreferredAllocationRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): PreferredAllocationRequest {
    let containerRequests: ContainerPreferredAllocationRequest[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          containerRequests.push(ContainerPreferredAllocationRequest.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { containerRequests };
  },
  decode(bytes: Uint8Array): PreferredAllocationRequest {
    return PreferredAllocationRequest.read(new ByteReader(bytes));
  },
};


export type ContainerPreferredAllocationRequest = {
  readonly availableDeviceIds: readonly string[];
  readonly mustIncludeDeviceIds: readonly string[];
  readonly allocationSize: number;
};

export const ContainerPreferredAllocationRequest = {
  write(m: Init<ContainerPreferredAllocationRequest>, w: ByteWriter): void {
    if (m.availableDeviceIds !== undefined) {
      for (const item of m.availableDeviceIds) {
        w.uint32(10);
        w.string(item);
      }
    }
    if (m.mustIncludeDeviceIds !== undefined) {
      for (const item of m.mustIncludeDeviceIds) {
        w.uint32(18);
        w.string(item);
      }
    }
    if (m.allocationSize !== undefined && m.allocationSize !== 0) {
      w.uint32(24);
      w.int32(m.allocationSize);
    }
  },
  encode(message: Init<ContainerPreferredAllocationRequest>): Uint8Array {
    const w = new ByteWriter();
    ContainerPreferredAllocationRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ContainerPreferredAllocationRequest {
    let availableDeviceIds: string[] = [];
    let mustIncludeDeviceIds: string[] = [];
    let allocationSize: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          availableDeviceIds.push(r.string());
          break;
        }
        case 18: {
          mustIncludeDeviceIds.push(r.string());
          break;
        }
        case 24: {
          allocationSize = r.int32();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { availableDeviceIds, mustIncludeDeviceIds, allocationSize };
  },
  decode(bytes: Uint8Array): ContainerPreferredAllocationRequest {
    return ContainerPreferredAllocationRequest.read(new ByteReader(bytes));
  },
};


export type PreferredAllocationResponse = {
  readonly containerResponses: readonly ContainerPreferredAllocationResponse[];
};

export const PreferredAllocationResponse = {
  write(m: Init<PreferredAllocationResponse>, w: ByteWriter): void {
    if (m.containerResponses !== undefined) {
      for (const item of m.containerResponses) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ContainerPreferredAllocationResponse.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<PreferredAllocationResponse>): Uint8Array {
    const w = new ByteWriter();
    PreferredAllocationResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): PreferredAllocationResponse {
    let containerResponses: ContainerPreferredAllocationResponse[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          containerResponses.push(ContainerPreferredAllocationResponse.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { containerResponses };
  },
  decode(bytes: Uint8Array): PreferredAllocationResponse {
    return PreferredAllocationResponse.read(new ByteReader(bytes));
  },
};


export type ContainerPreferredAllocationResponse = {
  readonly deviceIds: readonly string[];
};

export const ContainerPreferredAllocationResponse = {
  write(m: Init<ContainerPreferredAllocationResponse>, w: ByteWriter): void {
    if (m.deviceIds !== undefined) {
      for (const item of m.deviceIds) {
        w.uint32(10);
        w.string(item);
      }
    }
  },
  encode(message: Init<ContainerPreferredAllocationResponse>): Uint8Array {
    const w = new ByteWriter();
    ContainerPreferredAllocationResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ContainerPreferredAllocationResponse {
    let deviceIds: string[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          deviceIds.push(r.string());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { deviceIds };
  },
  decode(bytes: Uint8Array): ContainerPreferredAllocationResponse {
    return ContainerPreferredAllocationResponse.read(new ByteReader(bytes));
  },
};


export type AllocateRequest = {
  readonly containerRequests: readonly ContainerAllocateRequest[];
};

export const AllocateRequest = {
  write(m: Init<AllocateRequest>, w: ByteWriter): void {
    if (m.containerRequests !== undefined) {
      for (const item of m.containerRequests) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ContainerAllocateRequest.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<AllocateRequest>): Uint8Array {
    const w = new ByteWriter();
    AllocateRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AllocateRequest {
    let containerRequests: ContainerAllocateRequest[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          containerRequests.push(ContainerAllocateRequest.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { containerRequests };
  },
  decode(bytes: Uint8Array): AllocateRequest {
    return AllocateRequest.read(new ByteReader(bytes));
  },
};


export type ContainerAllocateRequest = {
  readonly devicesIds: readonly string[];
};

export const ContainerAllocateRequest = {
  write(m: Init<ContainerAllocateRequest>, w: ByteWriter): void {
    if (m.devicesIds !== undefined) {
      for (const item of m.devicesIds) {
        w.uint32(10);
        w.string(item);
      }
    }
  },
  encode(message: Init<ContainerAllocateRequest>): Uint8Array {
    const w = new ByteWriter();
    ContainerAllocateRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ContainerAllocateRequest {
    let devicesIds: string[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          devicesIds.push(r.string());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { devicesIds };
  },
  decode(bytes: Uint8Array): ContainerAllocateRequest {
    return ContainerAllocateRequest.read(new ByteReader(bytes));
  },
};


export type AllocateResponse = {
  readonly containerResponses: readonly ContainerAllocateResponse[];
};

export const AllocateResponse = {
  write(m: Init<AllocateResponse>, w: ByteWriter): void {
    if (m.containerResponses !== undefined) {
      for (const item of m.containerResponses) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ContainerAllocateResponse.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<AllocateResponse>): Uint8Array {
    const w = new ByteWriter();
    AllocateResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AllocateResponse {
    let containerResponses: ContainerAllocateResponse[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          containerResponses.push(ContainerAllocateResponse.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { containerResponses };
  },
  decode(bytes: Uint8Array): AllocateResponse {
    return AllocateResponse.read(new ByteReader(bytes));
  },
};


export type ContainerAllocateResponse = {
  readonly envs: Readonly<Record<string, string>>;
  readonly mounts: readonly Mount[];
  readonly devices: readonly DeviceSpec[];
  readonly annotations: Readonly<Record<string, string>>;
  readonly cdiDevices: readonly CDIDevice[];
};

export const ContainerAllocateResponse = {
  write(m: Init<ContainerAllocateResponse>, w: ByteWriter): void {
    if (m.envs !== undefined) {
      for (const [mapKey, item] of Object.entries(m.envs)) {
        w.uint32(10);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
    if (m.mounts !== undefined) {
      for (const item of m.mounts) {
        w.uint32(18);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        Mount.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.devices !== undefined) {
      for (const item of m.devices) {
        w.uint32(26);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        DeviceSpec.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.annotations !== undefined) {
      for (const [mapKey, item] of Object.entries(m.annotations)) {
        w.uint32(34);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.string(item);
        w.close(entry);
      }
    }
    if (m.cdiDevices !== undefined) {
      for (const item of m.cdiDevices) {
        w.uint32(42);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        CDIDevice.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<ContainerAllocateResponse>): Uint8Array {
    const w = new ByteWriter();
    ContainerAllocateResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ContainerAllocateResponse {
    let envs: Record<string, string> = Object.create(null);
    let mounts: Mount[] = [];
    let devices: DeviceSpec[] = [];
    let annotations: Record<string, string> = Object.create(null);
    let cdiDevices: CDIDevice[] = [];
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
          envs[mapKey] = mapValue;
          break;
        }
        case 18: {
          mounts.push(Mount.read(r.nested()));
          break;
        }
        case 26: {
          devices.push(DeviceSpec.read(r.nested()));
          break;
        }
        case 34: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: string = "";
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.string();
            else entry.skip(entryKey);
          }
          annotations[mapKey] = mapValue;
          break;
        }
        case 42: {
          cdiDevices.push(CDIDevice.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { envs, mounts, devices, annotations, cdiDevices };
  },
  decode(bytes: Uint8Array): ContainerAllocateResponse {
    return ContainerAllocateResponse.read(new ByteReader(bytes));
  },
};


export type Mount = {
  readonly containerPath: string;
  readonly hostPath: string;
  readonly readOnly: boolean;
};

export const Mount = {
  write(m: Init<Mount>, w: ByteWriter): void {
    if (m.containerPath !== undefined && m.containerPath !== "") {
      w.uint32(10);
      w.string(m.containerPath);
    }
    if (m.hostPath !== undefined && m.hostPath !== "") {
      w.uint32(18);
      w.string(m.hostPath);
    }
    if (m.readOnly === true) {
      w.uint32(24);
      w.bool(m.readOnly);
    }
  },
  encode(message: Init<Mount>): Uint8Array {
    const w = new ByteWriter();
    Mount.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Mount {
    let containerPath: string = "";
    let hostPath: string = "";
    let readOnly: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          containerPath = r.string();
          break;
        }
        case 18: {
          hostPath = r.string();
          break;
        }
        case 24: {
          readOnly = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { containerPath, hostPath, readOnly };
  },
  decode(bytes: Uint8Array): Mount {
    return Mount.read(new ByteReader(bytes));
  },
};


export type DeviceSpec = {
  readonly containerPath: string;
  readonly hostPath: string;
  readonly permissions: string;
};

export const DeviceSpec = {
  write(m: Init<DeviceSpec>, w: ByteWriter): void {
    if (m.containerPath !== undefined && m.containerPath !== "") {
      w.uint32(10);
      w.string(m.containerPath);
    }
    if (m.hostPath !== undefined && m.hostPath !== "") {
      w.uint32(18);
      w.string(m.hostPath);
    }
    if (m.permissions !== undefined && m.permissions !== "") {
      w.uint32(26);
      w.string(m.permissions);
    }
  },
  encode(message: Init<DeviceSpec>): Uint8Array {
    const w = new ByteWriter();
    DeviceSpec.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): DeviceSpec {
    let containerPath: string = "";
    let hostPath: string = "";
    let permissions: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          containerPath = r.string();
          break;
        }
        case 18: {
          hostPath = r.string();
          break;
        }
        case 26: {
          permissions = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { containerPath, hostPath, permissions };
  },
  decode(bytes: Uint8Array): DeviceSpec {
    return DeviceSpec.read(new ByteReader(bytes));
  },
};


export type CDIDevice = {
  readonly name: string;
};

export const CDIDevice = {
  write(m: Init<CDIDevice>, w: ByteWriter): void {
    if (m.name !== undefined && m.name !== "") {
      w.uint32(10);
      w.string(m.name);
    }
  },
  encode(message: Init<CDIDevice>): Uint8Array {
    const w = new ByteWriter();
    CDIDevice.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): CDIDevice {
    let name: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name };
  },
  decode(bytes: Uint8Array): CDIDevice {
    return CDIDevice.read(new ByteReader(bytes));
  },
};


export type PreStartContainerRequest = {
  readonly devicesIds: readonly string[];
};

export const PreStartContainerRequest = {
  write(m: Init<PreStartContainerRequest>, w: ByteWriter): void {
    if (m.devicesIds !== undefined) {
      for (const item of m.devicesIds) {
        w.uint32(10);
        w.string(item);
      }
    }
  },
  encode(message: Init<PreStartContainerRequest>): Uint8Array {
    const w = new ByteWriter();
    PreStartContainerRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): PreStartContainerRequest {
    let devicesIds: string[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          devicesIds.push(r.string());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { devicesIds };
  },
  decode(bytes: Uint8Array): PreStartContainerRequest {
    return PreStartContainerRequest.read(new ByteReader(bytes));
  },
};


export type PreStartContainerResponse = {

};

export const PreStartContainerResponse = {
  write(_m: Init<PreStartContainerResponse>, _w: ByteWriter): void {

  },
  encode(message: Init<PreStartContainerResponse>): Uint8Array {
    const w = new ByteWriter();
    PreStartContainerResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): PreStartContainerResponse {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): PreStartContainerResponse {
    return PreStartContainerResponse.read(new ByteReader(bytes));
  },
};


export const Registration = {
  Register: {
    path: "/v1beta1.Registration/Register",
    requestStream: false,
    responseStream: false,
    encodeRequest: RegisterRequest.encode,
    decodeRequest: RegisterRequest.decode,
    encodeResponse: Empty.encode,
    decodeResponse: Empty.decode,
  } satisfies RpcMethod<RegisterRequest, Empty> as RpcMethod<RegisterRequest, Empty>,
};


export const DevicePlugin = {
  GetDevicePluginOptions: {
    path: "/v1beta1.DevicePlugin/GetDevicePluginOptions",
    requestStream: false,
    responseStream: false,
    encodeRequest: Empty.encode,
    decodeRequest: Empty.decode,
    encodeResponse: DevicePluginOptions.encode,
    decodeResponse: DevicePluginOptions.decode,
  } satisfies RpcMethod<Empty, DevicePluginOptions> as RpcMethod<Empty, DevicePluginOptions>,
  ListAndWatch: {
    path: "/v1beta1.DevicePlugin/ListAndWatch",
    requestStream: false,
    responseStream: true,
    encodeRequest: Empty.encode,
    decodeRequest: Empty.decode,
    encodeResponse: ListAndWatchResponse.encode,
    decodeResponse: ListAndWatchResponse.decode,
  } satisfies RpcMethod<Empty, ListAndWatchResponse> as RpcMethod<Empty, ListAndWatchResponse>,
  GetPreferredAllocation: {
    path: "/v1beta1.DevicePlugin/GetPreferredAllocation",
    requestStream: false,
    responseStream: false,
    encodeRequest: PreferredAllocationRequest.encode,
    decodeRequest: PreferredAllocationRequest.decode,
    encodeResponse: PreferredAllocationResponse.encode,
    decodeResponse: PreferredAllocationResponse.decode,
  } satisfies RpcMethod<PreferredAllocationRequest, PreferredAllocationResponse> as RpcMethod<PreferredAllocationRequest, PreferredAllocationResponse>,
  Allocate: {
    path: "/v1beta1.DevicePlugin/Allocate",
    requestStream: false,
    responseStream: false,
    encodeRequest: AllocateRequest.encode,
    decodeRequest: AllocateRequest.decode,
    encodeResponse: AllocateResponse.encode,
    decodeResponse: AllocateResponse.decode,
  } satisfies RpcMethod<AllocateRequest, AllocateResponse> as RpcMethod<AllocateRequest, AllocateResponse>,
  PreStartContainer: {
    path: "/v1beta1.DevicePlugin/PreStartContainer",
    requestStream: false,
    responseStream: false,
    encodeRequest: PreStartContainerRequest.encode,
    decodeRequest: PreStartContainerRequest.decode,
    encodeResponse: PreStartContainerResponse.encode,
    decodeResponse: PreStartContainerResponse.decode,
  } satisfies RpcMethod<PreStartContainerRequest, PreStartContainerResponse> as RpcMethod<PreStartContainerRequest, PreStartContainerResponse>,
};
