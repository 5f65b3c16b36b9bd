// Generated from proto/ (package v1alpha1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { emptyBytes, type Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export const EventType = {
  UNSPECIFIED: 0,
  ADDED: 1,
  MODIFIED: 2,
  DELETED: 3,
  INITIAL_SYNC_COMPLETE: 4,
} as const;


export type WatchPodsRequest = {

};

export const WatchPodsRequest = {
  write(_m: Init<WatchPodsRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<WatchPodsRequest>): Uint8Array {
    const w = new ByteWriter();
    WatchPodsRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): WatchPodsRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): WatchPodsRequest {
    return WatchPodsRequest.read(new ByteReader(bytes));
  },
};


export type WatchPodsEvent = {
  readonly type: number;
  readonly pod: Uint8Array;
};

export const WatchPodsEvent = {
  write(m: Init<WatchPodsEvent>, w: ByteWriter): void {
    if (m.type !== undefined && m.type !== 0) {
      w.uint32(8);
      w.int32(m.type);
    }
    if (m.pod !== undefined && m.pod.length > 0) {
      w.uint32(18);
      w.bytes(m.pod);
    }
  },
  encode(message: Init<WatchPodsEvent>): Uint8Array {
    const w = new ByteWriter();
    WatchPodsEvent.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): WatchPodsEvent {
    let type: number = 0;
    let pod: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          type = r.int32();
          break;
        }
        case 18: {
          pod = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { type, pod };
  },
  decode(bytes: Uint8Array): WatchPodsEvent {
    return WatchPodsEvent.read(new ByteReader(bytes));
  },
};


export type ListPodsRequest = {

};

export const ListPodsRequest = {
  write(_m: Init<ListPodsRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<ListPodsRequest>): Uint8Array {
    const w = new ByteWriter();
    ListPodsRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ListPodsRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): ListPodsRequest {
    return ListPodsRequest.read(new ByteReader(bytes));
  },
};


export type ListPodsResponse = {
  readonly pods: readonly Uint8Array[];
};

export const ListPodsResponse = {
  write(m: Init<ListPodsResponse>, w: ByteWriter): void {
    if (m.pods !== undefined) {
      for (const item of m.pods) {
        w.uint32(10);
        w.bytes(item);
      }
    }
  },
  encode(message: Init<ListPodsResponse>): Uint8Array {
    const w = new ByteWriter();
    ListPodsResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ListPodsResponse {
    let pods: Uint8Array[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          pods.push(r.bytes());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { pods };
  },
  decode(bytes: Uint8Array): ListPodsResponse {
    return ListPodsResponse.read(new ByteReader(bytes));
  },
};


export type GetPodRequest = {
  readonly podUid: string;
};

export const GetPodRequest = {
  write(m: Init<GetPodRequest>, w: ByteWriter): void {
    if (m.podUid !== undefined && m.podUid !== "") {
      w.uint32(10);
      w.string(m.podUid);
    }
  },
  encode(message: Init<GetPodRequest>): Uint8Array {
    const w = new ByteWriter();
    GetPodRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): GetPodRequest {
    let podUid: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          podUid = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { podUid };
  },
  decode(bytes: Uint8Array): GetPodRequest {
    return GetPodRequest.read(new ByteReader(bytes));
  },
};


export type GetPodResponse = {
  readonly pod: Uint8Array;
};

export const GetPodResponse = {
  write(m: Init<GetPodResponse>, w: ByteWriter): void {
    if (m.pod !== undefined && m.pod.length > 0) {
      w.uint32(10);
      w.bytes(m.pod);
    }
  },
  encode(message: Init<GetPodResponse>): Uint8Array {
    const w = new ByteWriter();
    GetPodResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): GetPodResponse {
    let pod: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          pod = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { pod };
  },
  decode(bytes: Uint8Array): GetPodResponse {
    return GetPodResponse.read(new ByteReader(bytes));
  },
};


export const Pods = {
  WatchPods: {
    path: "/v1alpha1.Pods/WatchPods",
    requestStream: false,
    responseStream: true,
    encodeRequest: WatchPodsRequest.encode,
    decodeRequest: WatchPodsRequest.decode,
    encodeResponse: WatchPodsEvent.encode,
    decodeResponse: WatchPodsEvent.decode,
  } satisfies RpcMethod<WatchPodsRequest, WatchPodsEvent> as RpcMethod<WatchPodsRequest, WatchPodsEvent>,
  ListPods: {
    path: "/v1alpha1.Pods/ListPods",
    requestStream: false,
    responseStream: false,
    encodeRequest: ListPodsRequest.encode,
    decodeRequest: ListPodsRequest.decode,
    encodeResponse: ListPodsResponse.encode,
    decodeResponse: ListPodsResponse.decode,
  } satisfies RpcMethod<ListPodsRequest, ListPodsResponse> as RpcMethod<ListPodsRequest, ListPodsResponse>,
  GetPod: {
    path: "/v1alpha1.Pods/GetPod",
    requestStream: false,
    responseStream: false,
    encodeRequest: GetPodRequest.encode,
    decodeRequest: GetPodRequest.decode,
    encodeResponse: GetPodResponse.encode,
    decodeResponse: GetPodResponse.decode,
  } satisfies RpcMethod<GetPodRequest, GetPodResponse> as RpcMethod<GetPodRequest, GetPodResponse>,
};
