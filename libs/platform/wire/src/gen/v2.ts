// Generated from proto/ (package v2) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { definitions } from "../external-definitions.ts";

export type StatusRequest = {

};
export const StatusRequest = definitions.message<StatusRequest>(".v2.StatusRequest");

export type StatusResponse = {
  readonly version: string;
  readonly healthz: string;
  readonly keyId: string;
};
export const StatusResponse = definitions.message<StatusResponse>(".v2.StatusResponse");

export type DecryptRequest = {
  readonly ciphertext: Uint8Array;
  readonly uid: string;
  readonly keyId: string;
  readonly annotations: Readonly<Record<string, Uint8Array>>;
};
export const DecryptRequest = definitions.message<DecryptRequest>(".v2.DecryptRequest");

export type DecryptResponse = {
  readonly plaintext: Uint8Array;
};
export const DecryptResponse = definitions.message<DecryptResponse>(".v2.DecryptResponse");

export type EncryptRequest = {
  readonly plaintext: Uint8Array;
  readonly uid: string;
};
export const EncryptRequest = definitions.message<EncryptRequest>(".v2.EncryptRequest");

export type EncryptResponse = {
  readonly ciphertext: Uint8Array;
  readonly keyId: string;
  readonly annotations: Readonly<Record<string, Uint8Array>>;
};
export const EncryptResponse = definitions.message<EncryptResponse>(".v2.EncryptResponse");

export type EncryptedObject = {
  readonly encryptedData: Uint8Array;
  readonly keyId: string;
  readonly encryptedDekSource: Uint8Array;
  readonly annotations: Readonly<Record<string, Uint8Array>>;
  readonly encryptedDekSourceType: number;
};
export const EncryptedObject = definitions.message<EncryptedObject>(".v2.EncryptedObject");

export const EncryptedDEKSourceType = {
  AES_GCM_KEY: 0,
  HKDF_SHA256_XNONCE_AES_GCM_SEED: 1,
} as const;


export const KeyManagementService = {
  Status: definitions.method<StatusRequest, StatusResponse>("/v2.KeyManagementService/Status"),
  Decrypt: definitions.method<DecryptRequest, DecryptResponse>("/v2.KeyManagementService/Decrypt"),
  Encrypt: definitions.method<EncryptRequest, EncryptResponse>("/v2.KeyManagementService/Encrypt"),
};
