// Generated from proto/ (package k8s.io.kubelet.pkg.apis.dra.v1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { emptyBytes, type Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export type Claim = {
  readonly namespace: string;
  readonly uid: string;
  readonly name: string;
};

export const Claim = {
  write(m: Init<Claim>, w: ByteWriter): void {
    if (m.namespace !== undefined && m.namespace !== "") {
      w.uint32(10);
      w.string(m.namespace);
    }
    if (m.uid !== undefined && m.uid !== "") {
      w.uint32(18);
      w.string(m.uid);
    }
    if (m.name !== undefined && m.name !== "") {
      w.uint32(26);
      w.string(m.name);
    }
  },
  encode(message: Init<Claim>): Uint8Array {
    const w = new ByteWriter();
    Claim.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Claim {
    let namespace: string = "";
    let uid: string = "";
    let name: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          namespace = r.string();
          break;
        }
        case 18: {
          uid = r.string();
          break;
        }
        case 26: {
          name = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { namespace, uid, name };
  },
  decode(bytes: Uint8Array): Claim {
    return Claim.read(new ByteReader(bytes));
  },
};


export type NodePrepareResourcesRequest = {
  readonly claims: readonly Claim[];
};

export const NodePrepareResourcesRequest = {
  write(m: Init<NodePrepareResourcesRequest>, w: ByteWriter): void {
    if (m.claims !== undefined) {
      for (const item of m.claims) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        Claim.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<NodePrepareResourcesRequest>): Uint8Array {
    const w = new ByteWriter();
    NodePrepareResourcesRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodePrepareResourcesRequest {
    let claims: Claim[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          claims.push(Claim.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { claims };
  },
  decode(bytes: Uint8Array): NodePrepareResourcesRequest {
    return NodePrepareResourcesRequest.read(new ByteReader(bytes));
  },
};


export type NodePrepareResourcesResponse = {
  readonly claims: Readonly<Record<string, NodePrepareResourceResponse>>;
};

export const NodePrepareResourcesResponse = {
  write(m: Init<NodePrepareResourcesResponse>, w: ByteWriter): void {
    if (m.claims !== undefined) {
      for (const [mapKey, item] of Object.entries(m.claims)) {
        w.uint32(10);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        NodePrepareResourceResponse.write(item, w);
        w.close(start);
      };
        w.close(entry);
      }
    }
  },
  encode(message: Init<NodePrepareResourcesResponse>): Uint8Array {
    const w = new ByteWriter();
    NodePrepareResourcesResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodePrepareResourcesResponse {
    let claims: Record<string, NodePrepareResourceResponse> = Object.create(null);
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: NodePrepareResourceResponse = NodePrepareResourceResponse.decode(emptyBytes);
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = NodePrepareResourceResponse.read(entry.nested());
            else entry.skip(entryKey);
          }
          claims[mapKey] = mapValue;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { claims };
  },
  decode(bytes: Uint8Array): NodePrepareResourcesResponse {
    return NodePrepareResourcesResponse.read(new ByteReader(bytes));
  },
};


export type NodePrepareResourceResponse = {
  readonly devices: readonly Device[];
  readonly error: string;
};

export const NodePrepareResourceResponse = {
  write(m: Init<NodePrepareResourceResponse>, w: ByteWriter): void {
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
    if (m.error !== undefined && m.error !== "") {
      w.uint32(18);
      w.string(m.error);
    }
  },
  encode(message: Init<NodePrepareResourceResponse>): Uint8Array {
    const w = new ByteWriter();
    NodePrepareResourceResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodePrepareResourceResponse {
    let devices: Device[] = [];
    let error: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          devices.push(Device.read(r.nested()));
          break;
        }
        case 18: {
          error = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { devices, error };
  },
  decode(bytes: Uint8Array): NodePrepareResourceResponse {
    return NodePrepareResourceResponse.read(new ByteReader(bytes));
  },
};


export type Device = {
  readonly requestNames: readonly string[];
  readonly poolName: string;
  readonly deviceName: string;
  readonly cdiDeviceIds: readonly string[];
};

export const Device = {
  write(m: Init<Device>, w: ByteWriter): void {
    if (m.requestNames !== undefined) {
      for (const item of m.requestNames) {
        w.uint32(10);
        w.string(item);
      }
    }
    if (m.poolName !== undefined && m.poolName !== "") {
      w.uint32(18);
      w.string(m.poolName);
    }
    if (m.deviceName !== undefined && m.deviceName !== "") {
      w.uint32(26);
      w.string(m.deviceName);
    }
    if (m.cdiDeviceIds !== undefined) {
      for (const item of m.cdiDeviceIds) {
        w.uint32(34);
        w.string(item);
      }
    }
  },
  encode(message: Init<Device>): Uint8Array {
    const w = new ByteWriter();
    Device.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Device {
    let requestNames: string[] = [];
    let poolName: string = "";
    let deviceName: string = "";
    let cdiDeviceIds: string[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          requestNames.push(r.string());
          break;
        }
        case 18: {
          poolName = r.string();
          break;
        }
        case 26: {
          deviceName = r.string();
          break;
        }
        case 34: {
          cdiDeviceIds.push(r.string());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { requestNames, poolName, deviceName, cdiDeviceIds };
  },
  decode(bytes: Uint8Array): Device {
    return Device.read(new ByteReader(bytes));
  },
};


export type NodeUnprepareResourcesRequest = {
  readonly claims: readonly Claim[];
};

export const NodeUnprepareResourcesRequest = {
  write(m: Init<NodeUnprepareResourcesRequest>, w: ByteWriter): void {
    if (m.claims !== undefined) {
      for (const item of m.claims) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        Claim.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<NodeUnprepareResourcesRequest>): Uint8Array {
    const w = new ByteWriter();
    NodeUnprepareResourcesRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeUnprepareResourcesRequest {
    let claims: Claim[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          claims.push(Claim.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { claims };
  },
  decode(bytes: Uint8Array): NodeUnprepareResourcesRequest {
    return NodeUnprepareResourcesRequest.read(new ByteReader(bytes));
  },
};


export type NodeUnprepareResourcesResponse = {
  readonly claims: Readonly<Record<string, NodeUnprepareResourceResponse>>;
};

export const NodeUnprepareResourcesResponse = {
  write(m: Init<NodeUnprepareResourcesResponse>, w: ByteWriter): void {
    if (m.claims !== undefined) {
      for (const [mapKey, item] of Object.entries(m.claims)) {
        w.uint32(10);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        NodeUnprepareResourceResponse.write(item, w);
        w.close(start);
      };
        w.close(entry);
      }
    }
  },
  encode(message: Init<NodeUnprepareResourcesResponse>): Uint8Array {
    const w = new ByteWriter();
    NodeUnprepareResourcesResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeUnprepareResourcesResponse {
    let claims: Record<string, NodeUnprepareResourceResponse> = Object.create(null);
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: NodeUnprepareResourceResponse = NodeUnprepareResourceResponse.decode(emptyBytes);
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = NodeUnprepareResourceResponse.read(entry.nested());
            else entry.skip(entryKey);
          }
          claims[mapKey] = mapValue;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { claims };
  },
  decode(bytes: Uint8Array): NodeUnprepareResourcesResponse {
    return NodeUnprepareResourcesResponse.read(new ByteReader(bytes));
  },
};


export type NodeUnprepareResourceResponse = {
  readonly error: string;
};

export const NodeUnprepareResourceResponse = {
  write(m: Init<NodeUnprepareResourceResponse>, w: ByteWriter): void {
    if (m.error !== undefined && m.error !== "") {
      w.uint32(10);
      w.string(m.error);
    }
  },
  encode(message: Init<NodeUnprepareResourceResponse>): Uint8Array {
    const w = new ByteWriter();
    NodeUnprepareResourceResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): NodeUnprepareResourceResponse {
    let error: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          error = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { error };
  },
  decode(bytes: Uint8Array): NodeUnprepareResourceResponse {
    return NodeUnprepareResourceResponse.read(new ByteReader(bytes));
  },
};


export const DRAPlugin = {
  NodePrepareResources: {
    path: "/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodePrepareResources",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodePrepareResourcesRequest.encode,
    decodeRequest: NodePrepareResourcesRequest.decode,
    encodeResponse: NodePrepareResourcesResponse.encode,
    decodeResponse: NodePrepareResourcesResponse.decode,
  } satisfies RpcMethod<NodePrepareResourcesRequest, NodePrepareResourcesResponse> as RpcMethod<NodePrepareResourcesRequest, NodePrepareResourcesResponse>,
  NodeUnprepareResources: {
    path: "/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodeUnprepareResources",
    requestStream: false,
    responseStream: false,
    encodeRequest: NodeUnprepareResourcesRequest.encode,
    decodeRequest: NodeUnprepareResourcesRequest.decode,
    encodeResponse: NodeUnprepareResourcesResponse.encode,
    decodeResponse: NodeUnprepareResourcesResponse.decode,
  } satisfies RpcMethod<NodeUnprepareResourcesRequest, NodeUnprepareResourcesResponse> as RpcMethod<NodeUnprepareResourcesRequest, NodeUnprepareResourcesResponse>,
};
