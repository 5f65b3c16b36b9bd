// Generated from proto/ (package v2) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { emptyBytes, type Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export type StatusRequest = {

};

export const StatusRequest = {
  write(_m: Init<StatusRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<StatusRequest>): Uint8Array {
    const w = new ByteWriter();
    StatusRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): StatusRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): StatusRequest {
    return StatusRequest.read(new ByteReader(bytes));
  },
};


export type StatusResponse = {
  readonly version: string;
  readonly healthz: string;
  readonly keyId: string;
};

export const StatusResponse = {
  write(m: Init<StatusResponse>, w: ByteWriter): void {
    if (m.version !== undefined && m.version !== "") {
      w.uint32(10);
      w.string(m.version);
    }
    if (m.healthz !== undefined && m.healthz !== "") {
      w.uint32(18);
      w.string(m.healthz);
    }
    if (m.keyId !== undefined && m.keyId !== "") {
      w.uint32(26);
      w.string(m.keyId);
    }
  },
  encode(message: Init<StatusResponse>): Uint8Array {
    const w = new ByteWriter();
    StatusResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): StatusResponse {
    let version: string = "";
    let healthz: string = "";
    let keyId: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          version = r.string();
          break;
        }
        case 18: {
          healthz = r.string();
          break;
        }
        case 26: {
          keyId = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { version, healthz, keyId };
  },
  decode(bytes: Uint8Array): StatusResponse {
    return StatusResponse.read(new ByteReader(bytes));
  },
};


export type DecryptRequest = {
  readonly ciphertext: Uint8Array;
  readonly uid: string;
  readonly keyId: string;
  readonly annotations: Readonly<Record<string, Uint8Array>>;
};

export const DecryptRequest = {
  write(m: Init<DecryptRequest>, w: ByteWriter): void {
    if (m.ciphertext !== undefined && m.ciphertext.length > 0) {
      w.uint32(10);
      w.bytes(m.ciphertext);
    }
    if (m.uid !== undefined && m.uid !== "") {
      w.uint32(18);
      w.string(m.uid);
    }
    if (m.keyId !== undefined && m.keyId !== "") {
      w.uint32(26);
      w.string(m.keyId);
    }
    if (m.annotations !== undefined) {
      for (const [mapKey, item] of Object.entries(m.annotations)) {
        w.uint32(34);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.bytes(item);
        w.close(entry);
      }
    }
  },
  encode(message: Init<DecryptRequest>): Uint8Array {
    const w = new ByteWriter();
    DecryptRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): DecryptRequest {
    let ciphertext: Uint8Array = emptyBytes;
    let uid: string = "";
    let keyId: string = "";
    let annotations: Record<string, Uint8Array> = Object.create(null);
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          ciphertext = r.bytes();
          break;
        }
        case 18: {
          uid = r.string();
          break;
        }
        case 26: {
          keyId = r.string();
          break;
        }
        case 34: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: Uint8Array = emptyBytes;
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.bytes();
            else entry.skip(entryKey);
          }
          annotations[mapKey] = mapValue;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { ciphertext, uid, keyId, annotations };
  },
  decode(bytes: Uint8Array): DecryptRequest {
    return DecryptRequest.read(new ByteReader(bytes));
  },
};


export type DecryptResponse = {
  readonly plaintext: Uint8Array;
};

export const DecryptResponse = {
  write(m: Init<DecryptResponse>, w: ByteWriter): void {
    if (m.plaintext !== undefined && m.plaintext.length > 0) {
      w.uint32(10);
      w.bytes(m.plaintext);
    }
  },
  encode(message: Init<DecryptResponse>): Uint8Array {
    const w = new ByteWriter();
    DecryptResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): DecryptResponse {
    let plaintext: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          plaintext = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { plaintext };
  },
  decode(bytes: Uint8Array): DecryptResponse {
    return DecryptResponse.read(new ByteReader(bytes));
  },
};


export type EncryptRequest = {
  readonly plaintext: Uint8Array;
  readonly uid: string;
};

export const EncryptRequest = {
  write(m: Init<EncryptRequest>, w: ByteWriter): void {
    if (m.plaintext !== undefined && m.plaintext.length > 0) {
      w.uint32(10);
      w.bytes(m.plaintext);
    }
    if (m.uid !== undefined && m.uid !== "") {
      w.uint32(18);
      w.string(m.uid);
    }
  },
  encode(message: Init<EncryptRequest>): Uint8Array {
    const w = new ByteWriter();
    EncryptRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): EncryptRequest {
    let plaintext: Uint8Array = emptyBytes;
    let uid: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          plaintext = r.bytes();
          break;
        }
        case 18: {
          uid = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { plaintext, uid };
  },
  decode(bytes: Uint8Array): EncryptRequest {
    return EncryptRequest.read(new ByteReader(bytes));
  },
};


export type EncryptResponse = {
  readonly ciphertext: Uint8Array;
  readonly keyId: string;
  readonly annotations: Readonly<Record<string, Uint8Array>>;
};

export const EncryptResponse = {
  write(m: Init<EncryptResponse>, w: ByteWriter): void {
    if (m.ciphertext !== undefined && m.ciphertext.length > 0) {
      w.uint32(10);
      w.bytes(m.ciphertext);
    }
    if (m.keyId !== undefined && m.keyId !== "") {
      w.uint32(18);
      w.string(m.keyId);
    }
    if (m.annotations !== undefined) {
      for (const [mapKey, item] of Object.entries(m.annotations)) {
        w.uint32(26);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.bytes(item);
        w.close(entry);
      }
    }
  },
  encode(message: Init<EncryptResponse>): Uint8Array {
    const w = new ByteWriter();
    EncryptResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): EncryptResponse {
    let ciphertext: Uint8Array = emptyBytes;
    let keyId: string = "";
    let annotations: Record<string, Uint8Array> = Object.create(null);
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          ciphertext = r.bytes();
          break;
        }
        case 18: {
          keyId = r.string();
          break;
        }
        case 26: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: Uint8Array = emptyBytes;
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.bytes();
            else entry.skip(entryKey);
          }
          annotations[mapKey] = mapValue;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { ciphertext, keyId, annotations };
  },
  decode(bytes: Uint8Array): EncryptResponse {
    return EncryptResponse.read(new ByteReader(bytes));
  },
};


export type EncryptedObject = {
  readonly encryptedData: Uint8Array;
  readonly keyId: string;
  readonly encryptedDekSource: Uint8Array;
  readonly annotations: Readonly<Record<string, Uint8Array>>;
  readonly encryptedDekSourceType: number;
};

export const EncryptedObject = {
  write(m: Init<EncryptedObject>, w: ByteWriter): void {
    if (m.encryptedData !== undefined && m.encryptedData.length > 0) {
      w.uint32(10);
      w.bytes(m.encryptedData);
    }
    if (m.keyId !== undefined && m.keyId !== "") {
      w.uint32(18);
      w.string(m.keyId);
    }
    if (m.encryptedDekSource !== undefined && m.encryptedDekSource.length > 0) {
      w.uint32(26);
      w.bytes(m.encryptedDekSource);
    }
    if (m.annotations !== undefined) {
      for (const [mapKey, item] of Object.entries(m.annotations)) {
        w.uint32(34);
        const entry = w.open();
        w.uint32(10);
        w.string(mapKey);
        w.uint32(18);
        w.bytes(item);
        w.close(entry);
      }
    }
    if (m.encryptedDekSourceType !== undefined && m.encryptedDekSourceType !== 0) {
      w.uint32(40);
      w.int32(m.encryptedDekSourceType);
    }
  },
  encode(message: Init<EncryptedObject>): Uint8Array {
    const w = new ByteWriter();
    EncryptedObject.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): EncryptedObject {
    let encryptedData: Uint8Array = emptyBytes;
    let keyId: string = "";
    let encryptedDekSource: Uint8Array = emptyBytes;
    let annotations: Record<string, Uint8Array> = Object.create(null);
    let encryptedDekSourceType: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          encryptedData = r.bytes();
          break;
        }
        case 18: {
          keyId = r.string();
          break;
        }
        case 26: {
          encryptedDekSource = r.bytes();
          break;
        }
        case 34: {
          const entry = r.nested();
          let mapKey = "";
          let mapValue: Uint8Array = emptyBytes;
          while (!entry.done) {
            const entryKey = entry.tag();
            if (entryKey === 10) mapKey = entry.string();
            else if (entryKey === 18) mapValue = entry.bytes();
            else entry.skip(entryKey);
          }
          annotations[mapKey] = mapValue;
          break;
        }
        case 40: {
          encryptedDekSourceType = r.int32();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { encryptedData, keyId, encryptedDekSource, annotations, encryptedDekSourceType };
  },
  decode(bytes: Uint8Array): EncryptedObject {
    return EncryptedObject.read(new ByteReader(bytes));
  },
};


export const EncryptedDEKSourceType = {
  AES_GCM_KEY: 0,
  HKDF_SHA256_XNONCE_AES_GCM_SEED: 1,
} as const;


export const KeyManagementService = {
  Status: {
    path: "/v2.KeyManagementService/Status",
    requestStream: false,
    responseStream: false,
    encodeRequest: StatusRequest.encode,
    decodeRequest: StatusRequest.decode,
    encodeResponse: StatusResponse.encode,
    decodeResponse: StatusResponse.decode,
  } satisfies RpcMethod<StatusRequest, StatusResponse> as RpcMethod<StatusRequest, StatusResponse>,
  Decrypt: {
    path: "/v2.KeyManagementService/Decrypt",
    requestStream: false,
    responseStream: false,
    encodeRequest: DecryptRequest.encode,
    decodeRequest: DecryptRequest.decode,
    encodeResponse: DecryptResponse.encode,
    decodeResponse: DecryptResponse.decode,
  } satisfies RpcMethod<DecryptRequest, DecryptResponse> as RpcMethod<DecryptRequest, DecryptResponse>,
  Encrypt: {
    path: "/v2.KeyManagementService/Encrypt",
    requestStream: false,
    responseStream: false,
    encodeRequest: EncryptRequest.encode,
    decodeRequest: EncryptRequest.decode,
    encodeResponse: EncryptResponse.encode,
    decodeResponse: EncryptResponse.decode,
  } satisfies RpcMethod<EncryptRequest, EncryptResponse> as RpcMethod<EncryptRequest, EncryptResponse>,
};
