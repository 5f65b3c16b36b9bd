// Generated from proto/ (package v1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { emptyBytes, type Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export type SignJWTRequest = {
  readonly claims: string;
};

export const SignJWTRequest = {
  write(m: Init<SignJWTRequest>, w: ByteWriter): void {
    if (m.claims !== undefined && m.claims !== "") {
      w.uint32(10);
      w.string(m.claims);
    }
  },
  encode(message: Init<SignJWTRequest>): Uint8Array {
    const w = new ByteWriter();
    SignJWTRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SignJWTRequest {
    let claims: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          claims = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { claims };
  },
  decode(bytes: Uint8Array): SignJWTRequest {
    return SignJWTRequest.read(new ByteReader(bytes));
  },
};


export type SignJWTResponse = {
  readonly header: string;
  readonly signature: string;
};

export const SignJWTResponse = {
  write(m: Init<SignJWTResponse>, w: ByteWriter): void {
    if (m.header !== undefined && m.header !== "") {
      w.uint32(10);
      w.string(m.header);
    }
    if (m.signature !== undefined && m.signature !== "") {
      w.uint32(18);
      w.string(m.signature);
    }
  },
  encode(message: Init<SignJWTResponse>): Uint8Array {
    const w = new ByteWriter();
    SignJWTResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SignJWTResponse {
    let header: string = "";
    let signature: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          header = r.string();
          break;
        }
        case 18: {
          signature = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { header, signature };
  },
  decode(bytes: Uint8Array): SignJWTResponse {
    return SignJWTResponse.read(new ByteReader(bytes));
  },
};


export type FetchKeysRequest = {

};

export const FetchKeysRequest = {
  write(_m: Init<FetchKeysRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<FetchKeysRequest>): Uint8Array {
    const w = new ByteWriter();
    FetchKeysRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): FetchKeysRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): FetchKeysRequest {
    return FetchKeysRequest.read(new ByteReader(bytes));
  },
};


export type FetchKeysResponse = {
  readonly keys: readonly Key[];
  readonly refreshHintSeconds: number;
};

export const FetchKeysResponse = {
  write(m: Init<FetchKeysResponse>, w: ByteWriter): void {
    if (m.keys !== undefined) {
      for (const item of m.keys) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        Key.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.refreshHintSeconds !== undefined && m.refreshHintSeconds !== 0) {
      w.uint32(24);
      w.int64(m.refreshHintSeconds);
    }
  },
  encode(message: Init<FetchKeysResponse>): Uint8Array {
    const w = new ByteWriter();
    FetchKeysResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): FetchKeysResponse {
    let keys: Key[] = [];
    let refreshHintSeconds: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          keys.push(Key.read(r.nested()));
          break;
        }
        case 24: {
          refreshHintSeconds = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { keys, refreshHintSeconds };
  },
  decode(bytes: Uint8Array): FetchKeysResponse {
    return FetchKeysResponse.read(new ByteReader(bytes));
  },
};


export type Key = {
  readonly keyId: string;
  readonly key: Uint8Array;
  readonly excludeFromOidcDiscovery: boolean;
};

export const Key = {
  write(m: Init<Key>, w: ByteWriter): void {
    if (m.keyId !== undefined && m.keyId !== "") {
      w.uint32(10);
      w.string(m.keyId);
    }
    if (m.key !== undefined && m.key.length > 0) {
      w.uint32(18);
      w.bytes(m.key);
    }
    if (m.excludeFromOidcDiscovery === true) {
      w.uint32(24);
      w.bool(m.excludeFromOidcDiscovery);
    }
  },
  encode(message: Init<Key>): Uint8Array {
    const w = new ByteWriter();
    Key.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Key {
    let keyId: string = "";
    let keyValue: Uint8Array = emptyBytes;
    let excludeFromOidcDiscovery: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          keyId = r.string();
          break;
        }
        case 18: {
          keyValue = r.bytes();
          break;
        }
        case 24: {
          excludeFromOidcDiscovery = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { keyId, key: keyValue, excludeFromOidcDiscovery };
  },
  decode(bytes: Uint8Array): Key {
    return Key.read(new ByteReader(bytes));
  },
};


export type MetadataRequest = {

};

export const MetadataRequest = {
  write(_m: Init<MetadataRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<MetadataRequest>): Uint8Array {
    const w = new ByteWriter();
    MetadataRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): MetadataRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): MetadataRequest {
    return MetadataRequest.read(new ByteReader(bytes));
  },
};


export type MetadataResponse = {
  readonly maxTokenExpirationSeconds: number;
};

export const MetadataResponse = {
  write(m: Init<MetadataResponse>, w: ByteWriter): void {
    if (m.maxTokenExpirationSeconds !== undefined && m.maxTokenExpirationSeconds !== 0) {
      w.uint32(8);
      w.int64(m.maxTokenExpirationSeconds);
    }
  },
  encode(message: Init<MetadataResponse>): Uint8Array {
    const w = new ByteWriter();
    MetadataResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): MetadataResponse {
    let maxTokenExpirationSeconds: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          maxTokenExpirationSeconds = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { maxTokenExpirationSeconds };
  },
  decode(bytes: Uint8Array): MetadataResponse {
    return MetadataResponse.read(new ByteReader(bytes));
  },
};


export type ListPodResourcesRequest = {

};

export const ListPodResourcesRequest = {
  write(_m: Init<ListPodResourcesRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<ListPodResourcesRequest>): Uint8Array {
    const w = new ByteWriter();
    ListPodResourcesRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ListPodResourcesRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): ListPodResourcesRequest {
    return ListPodResourcesRequest.read(new ByteReader(bytes));
  },
};


export type ListPodResourcesResponse = {
  readonly podResources: readonly PodResources[];
};

export const ListPodResourcesResponse = {
  write(m: Init<ListPodResourcesResponse>, w: ByteWriter): void {
    if (m.podResources !== undefined) {
      for (const item of m.podResources) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        PodResources.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<ListPodResourcesResponse>): Uint8Array {
    const w = new ByteWriter();
    ListPodResourcesResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ListPodResourcesResponse {
    let podResources: PodResources[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          podResources.push(PodResources.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { podResources };
  },
  decode(bytes: Uint8Array): ListPodResourcesResponse {
    return ListPodResourcesResponse.read(new ByteReader(bytes));
  },
};


export type AllocatableResourcesRequest = {

};

export const AllocatableResourcesRequest = {
  write(_m: Init<AllocatableResourcesRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<AllocatableResourcesRequest>): Uint8Array {
    const w = new ByteWriter();
    AllocatableResourcesRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AllocatableResourcesRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): AllocatableResourcesRequest {
    return AllocatableResourcesRequest.read(new ByteReader(bytes));
  },
};


export type AllocatableResourcesResponse = {
  readonly devices: readonly ContainerDevices[];
  readonly cpuIds: readonly number[];
};

export const AllocatableResourcesResponse = {
  write(m: Init<AllocatableResourcesResponse>, w: ByteWriter): void {
    if (m.devices !== undefined) {
      for (const item of m.devices) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ContainerDevices.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.cpuIds !== undefined && m.cpuIds.length > 0) {
      w.uint32(18);
      const packed = w.open();
      for (const item of m.cpuIds) w.int64(item);
      w.close(packed);
    }
  },
  encode(message: Init<AllocatableResourcesResponse>): Uint8Array {
    const w = new ByteWriter();
    AllocatableResourcesResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AllocatableResourcesResponse {
    let devices: ContainerDevices[] = [];
    let cpuIds: number[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          devices.push(ContainerDevices.read(r.nested()));
          break;
        }
        case 16: {
          cpuIds.push(r.int64());
          break;
        }
        case 18: {
          const packed = r.nested();
          while (!packed.done) cpuIds.push(packed.int64());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { devices, cpuIds };
  },
  decode(bytes: Uint8Array): AllocatableResourcesResponse {
    return AllocatableResourcesResponse.read(new ByteReader(bytes));
  },
};


export type GetPodResourcesRequest = {
  readonly podName: string;
  readonly podNamespace: string;
};

export const GetPodResourcesRequest = {
  write(m: Init<GetPodResourcesRequest>, w: ByteWriter): void {
    if (m.podName !== undefined && m.podName !== "") {
      w.uint32(10);
      w.string(m.podName);
    }
    if (m.podNamespace !== undefined && m.podNamespace !== "") {
      w.uint32(18);
      w.string(m.podNamespace);
    }
  },
  encode(message: Init<GetPodResourcesRequest>): Uint8Array {
    const w = new ByteWriter();
    GetPodResourcesRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): GetPodResourcesRequest {
    let podName: string = "";
    let podNamespace: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          podName = r.string();
          break;
        }
        case 18: {
          podNamespace = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { podName, podNamespace };
  },
  decode(bytes: Uint8Array): GetPodResourcesRequest {
    return GetPodResourcesRequest.read(new ByteReader(bytes));
  },
};


export type GetPodResourcesResponse = {
  readonly podResources: PodResources | undefined;
};

export const GetPodResourcesResponse = {
  write(m: Init<GetPodResourcesResponse>, w: ByteWriter): void {
    if (m.podResources !== undefined) {
      w.uint32(10);
      if (m.podResources instanceof Uint8Array) w.bytes(m.podResources);
      else {
        const start = w.open();
        PodResources.write(m.podResources, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<GetPodResourcesResponse>): Uint8Array {
    const w = new ByteWriter();
    GetPodResourcesResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): GetPodResourcesResponse {
    let podResources: PodResources | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          podResources = PodResources.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { podResources };
  },
  decode(bytes: Uint8Array): GetPodResourcesResponse {
    return GetPodResourcesResponse.read(new ByteReader(bytes));
  },
};


export type PodResources = {
  readonly name: string;
  readonly namespace: string;
  readonly containers: readonly ContainerResources[];
};

export const PodResources = {
  write(m: Init<PodResources>, w: ByteWriter): void {
    if (m.name !== undefined && m.name !== "") {
      w.uint32(10);
      w.string(m.name);
    }
    if (m.namespace !== undefined && m.namespace !== "") {
      w.uint32(18);
      w.string(m.namespace);
    }
    if (m.containers !== undefined) {
      for (const item of m.containers) {
        w.uint32(26);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ContainerResources.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<PodResources>): Uint8Array {
    const w = new ByteWriter();
    PodResources.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): PodResources {
    let name: string = "";
    let namespace: string = "";
    let containers: ContainerResources[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.string();
          break;
        }
        case 18: {
          namespace = r.string();
          break;
        }
        case 26: {
          containers.push(ContainerResources.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name, namespace, containers };
  },
  decode(bytes: Uint8Array): PodResources {
    return PodResources.read(new ByteReader(bytes));
  },
};


export type ContainerResources = {
  readonly name: string;
  readonly devices: readonly ContainerDevices[];
  readonly cpuIds: readonly number[];
  readonly dynamicResources: readonly DynamicResource[];
};

export const ContainerResources = {
  write(m: Init<ContainerResources>, w: ByteWriter): void {
    if (m.name !== undefined && m.name !== "") {
      w.uint32(10);
      w.string(m.name);
    }
    if (m.devices !== undefined) {
      for (const item of m.devices) {
        w.uint32(18);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ContainerDevices.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.cpuIds !== undefined && m.cpuIds.length > 0) {
      w.uint32(26);
      const packed = w.open();
      for (const item of m.cpuIds) w.int64(item);
      w.close(packed);
    }
    if (m.dynamicResources !== undefined) {
      for (const item of m.dynamicResources) {
        w.uint32(42);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        DynamicResource.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<ContainerResources>): Uint8Array {
    const w = new ByteWriter();
    ContainerResources.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ContainerResources {
    let name: string = "";
    let devices: ContainerDevices[] = [];
    let cpuIds: number[] = [];
    let dynamicResources: DynamicResource[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.string();
          break;
        }
        case 18: {
          devices.push(ContainerDevices.read(r.nested()));
          break;
        }
        case 24: {
          cpuIds.push(r.int64());
          break;
        }
        case 26: {
          const packed = r.nested();
          while (!packed.done) cpuIds.push(packed.int64());
          break;
        }
        case 42: {
          dynamicResources.push(DynamicResource.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name, devices, cpuIds, dynamicResources };
  },
  decode(bytes: Uint8Array): ContainerResources {
    return ContainerResources.read(new ByteReader(bytes));
  },
};


export type DynamicResource = {
  readonly claimName: string;
  readonly claimNamespace: string;
  readonly claimResources: readonly ClaimResource[];
};

export const DynamicResource = {
  write(m: Init<DynamicResource>, w: ByteWriter): void {
    if (m.claimName !== undefined && m.claimName !== "") {
      w.uint32(18);
      w.string(m.claimName);
    }
    if (m.claimNamespace !== undefined && m.claimNamespace !== "") {
      w.uint32(26);
      w.string(m.claimNamespace);
    }
    if (m.claimResources !== undefined) {
      for (const item of m.claimResources) {
        w.uint32(34);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ClaimResource.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<DynamicResource>): Uint8Array {
    const w = new ByteWriter();
    DynamicResource.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): DynamicResource {
    let claimName: string = "";
    let claimNamespace: string = "";
    let claimResources: ClaimResource[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 18: {
          claimName = r.string();
          break;
        }
        case 26: {
          claimNamespace = r.string();
          break;
        }
        case 34: {
          claimResources.push(ClaimResource.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { claimName, claimNamespace, claimResources };
  },
  decode(bytes: Uint8Array): DynamicResource {
    return DynamicResource.read(new ByteReader(bytes));
  },
};


export type ClaimResource = {
  readonly cdiDevices: readonly CDIDevice[];
  readonly driverName: string;
  readonly poolName: string;
  readonly deviceName: string;
};

export const ClaimResource = {
  write(m: Init<ClaimResource>, w: ByteWriter): void {
    if (m.cdiDevices !== undefined) {
      for (const item of m.cdiDevices) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        CDIDevice.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.driverName !== undefined && m.driverName !== "") {
      w.uint32(18);
      w.string(m.driverName);
    }
    if (m.poolName !== undefined && m.poolName !== "") {
      w.uint32(26);
      w.string(m.poolName);
    }
    if (m.deviceName !== undefined && m.deviceName !== "") {
      w.uint32(34);
      w.string(m.deviceName);
    }
  },
  encode(message: Init<ClaimResource>): Uint8Array {
    const w = new ByteWriter();
    ClaimResource.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ClaimResource {
    let cdiDevices: CDIDevice[] = [];
    let driverName: string = "";
    let poolName: string = "";
    let deviceName: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          cdiDevices.push(CDIDevice.read(r.nested()));
          break;
        }
        case 18: {
          driverName = r.string();
          break;
        }
        case 26: {
          poolName = r.string();
          break;
        }
        case 34: {
          deviceName = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { cdiDevices, driverName, poolName, deviceName };
  },
  decode(bytes: Uint8Array): ClaimResource {
    return ClaimResource.read(new ByteReader(bytes));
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


export type ContainerDevices = {
  readonly resourceName: string;
  readonly deviceIds: readonly string[];
};

export const ContainerDevices = {
  write(m: Init<ContainerDevices>, w: ByteWriter): void {
    if (m.resourceName !== undefined && m.resourceName !== "") {
      w.uint32(10);
      w.string(m.resourceName);
    }
    if (m.deviceIds !== undefined) {
      for (const item of m.deviceIds) {
        w.uint32(18);
        w.string(item);
      }
    }
  },
  encode(message: Init<ContainerDevices>): Uint8Array {
    const w = new ByteWriter();
    ContainerDevices.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ContainerDevices {
    let resourceName: string = "";
    let deviceIds: string[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          resourceName = r.string();
          break;
        }
        case 18: {
          deviceIds.push(r.string());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { resourceName, deviceIds };
  },
  decode(bytes: Uint8Array): ContainerDevices {
    return ContainerDevices.read(new ByteReader(bytes));
  },
};


export const ExternalJWTSigner = {
  Sign: {
    path: "/v1.ExternalJWTSigner/Sign",
    requestStream: false,
    responseStream: false,
    encodeRequest: SignJWTRequest.encode,
    decodeRequest: SignJWTRequest.decode,
    encodeResponse: SignJWTResponse.encode,
    decodeResponse: SignJWTResponse.decode,
  } satisfies RpcMethod<SignJWTRequest, SignJWTResponse> as RpcMethod<SignJWTRequest, SignJWTResponse>,
  FetchKeys: {
    path: "/v1.ExternalJWTSigner/FetchKeys",
    requestStream: false,
    responseStream: false,
    encodeRequest: FetchKeysRequest.encode,
    decodeRequest: FetchKeysRequest.decode,
    encodeResponse: FetchKeysResponse.encode,
    decodeResponse: FetchKeysResponse.decode,
  } satisfies RpcMethod<FetchKeysRequest, FetchKeysResponse> as RpcMethod<FetchKeysRequest, FetchKeysResponse>,
  Metadata: {
    path: "/v1.ExternalJWTSigner/Metadata",
    requestStream: false,
    responseStream: false,
    encodeRequest: MetadataRequest.encode,
    decodeRequest: MetadataRequest.decode,
    encodeResponse: MetadataResponse.encode,
    decodeResponse: MetadataResponse.decode,
  } satisfies RpcMethod<MetadataRequest, MetadataResponse> as RpcMethod<MetadataRequest, MetadataResponse>,
};


export const PodResourcesLister = {
  List: {
    path: "/v1.PodResourcesLister/List",
    requestStream: false,
    responseStream: false,
    encodeRequest: ListPodResourcesRequest.encode,
    decodeRequest: ListPodResourcesRequest.decode,
    encodeResponse: ListPodResourcesResponse.encode,
    decodeResponse: ListPodResourcesResponse.decode,
  } satisfies RpcMethod<ListPodResourcesRequest, ListPodResourcesResponse> as RpcMethod<ListPodResourcesRequest, ListPodResourcesResponse>,
  GetAllocatableResources: {
    path: "/v1.PodResourcesLister/GetAllocatableResources",
    requestStream: false,
    responseStream: false,
    encodeRequest: AllocatableResourcesRequest.encode,
    decodeRequest: AllocatableResourcesRequest.decode,
    encodeResponse: AllocatableResourcesResponse.encode,
    decodeResponse: AllocatableResourcesResponse.decode,
  } satisfies RpcMethod<AllocatableResourcesRequest, AllocatableResourcesResponse> as RpcMethod<AllocatableResourcesRequest, AllocatableResourcesResponse>,
  Get: {
    path: "/v1.PodResourcesLister/Get",
    requestStream: false,
    responseStream: false,
    encodeRequest: GetPodResourcesRequest.encode,
    decodeRequest: GetPodResourcesRequest.decode,
    encodeResponse: GetPodResourcesResponse.encode,
    decodeResponse: GetPodResourcesResponse.decode,
  } satisfies RpcMethod<GetPodResourcesRequest, GetPodResourcesResponse> as RpcMethod<GetPodResourcesRequest, GetPodResourcesResponse>,
};
