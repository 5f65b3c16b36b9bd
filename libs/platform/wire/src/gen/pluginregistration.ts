// Generated from proto/ (package pluginregistration) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import type { Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export type InfoRequest = {

};

export const InfoRequest = {
  write(_m: Init<InfoRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<InfoRequest>): Uint8Array {
    const w = new ByteWriter();
    InfoRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): InfoRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): InfoRequest {
    return InfoRequest.read(new ByteReader(bytes));
  },
};


export type PluginInfo = {
  readonly type: string;
  readonly name: string;
  readonly endpoint: string;
  readonly supportedVersions: readonly string[];
};

export const PluginInfo = {
  write(m: Init<PluginInfo>, w: ByteWriter): void {
    if (m.type !== undefined && m.type !== "") {
      w.uint32(10);
      w.string(m.type);
    }
    if (m.name !== undefined && m.name !== "") {
      w.uint32(18);
      w.string(m.name);
    }
    if (m.endpoint !== undefined && m.endpoint !== "") {
      w.uint32(26);
      w.string(m.endpoint);
    }
    if (m.supportedVersions !== undefined) {
      for (const item of m.supportedVersions) {
        w.uint32(34);
        w.string(item);
      }
    }
  },
  encode(message: Init<PluginInfo>): Uint8Array {
    const w = new ByteWriter();
    PluginInfo.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): PluginInfo {
    let type: string = "";
    let name: string = "";
    let endpoint: string = "";
    let supportedVersions: string[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          type = r.string();
          break;
        }
        case 18: {
          name = r.string();
          break;
        }
        case 26: {
          endpoint = r.string();
          break;
        }
        case 34: {
          supportedVersions.push(r.string());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { type, name, endpoint, supportedVersions };
  },
  decode(bytes: Uint8Array): PluginInfo {
    return PluginInfo.read(new ByteReader(bytes));
  },
};


export type RegistrationStatus = {
  readonly pluginRegistered: boolean;
  readonly error: string;
};

export const RegistrationStatus = {
  write(m: Init<RegistrationStatus>, w: ByteWriter): void {
    if (m.pluginRegistered === true) {
      w.uint32(8);
      w.bool(m.pluginRegistered);
    }
    if (m.error !== undefined && m.error !== "") {
      w.uint32(18);
      w.string(m.error);
    }
  },
  encode(message: Init<RegistrationStatus>): Uint8Array {
    const w = new ByteWriter();
    RegistrationStatus.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): RegistrationStatus {
    let pluginRegistered: boolean = false;
    let error: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          pluginRegistered = r.bool();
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
    return { pluginRegistered, error };
  },
  decode(bytes: Uint8Array): RegistrationStatus {
    return RegistrationStatus.read(new ByteReader(bytes));
  },
};


export type RegistrationStatusResponse = {

};

export const RegistrationStatusResponse = {
  write(_m: Init<RegistrationStatusResponse>, _w: ByteWriter): void {

  },
  encode(message: Init<RegistrationStatusResponse>): Uint8Array {
    const w = new ByteWriter();
    RegistrationStatusResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): RegistrationStatusResponse {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): RegistrationStatusResponse {
    return RegistrationStatusResponse.read(new ByteReader(bytes));
  },
};


export const Registration = {
  GetInfo: {
    path: "/pluginregistration.Registration/GetInfo",
    requestStream: false,
    responseStream: false,
    encodeRequest: InfoRequest.encode,
    decodeRequest: InfoRequest.decode,
    encodeResponse: PluginInfo.encode,
    decodeResponse: PluginInfo.decode,
  } satisfies RpcMethod<InfoRequest, PluginInfo> as RpcMethod<InfoRequest, PluginInfo>,
  NotifyRegistrationStatus: {
    path: "/pluginregistration.Registration/NotifyRegistrationStatus",
    requestStream: false,
    responseStream: false,
    encodeRequest: RegistrationStatus.encode,
    decodeRequest: RegistrationStatus.decode,
    encodeResponse: RegistrationStatusResponse.encode,
    decodeResponse: RegistrationStatusResponse.decode,
  } satisfies RpcMethod<RegistrationStatus, RegistrationStatusResponse> as RpcMethod<RegistrationStatus, RegistrationStatusResponse>,
};
