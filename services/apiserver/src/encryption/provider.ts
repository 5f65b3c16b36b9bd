// Encryption providers. Their prefixes and ciphertexts are compatible with upstream's API server in both directions.
import { concatBytes, startsWithBytes, utf8 } from "@keelson/base";
import type { CipherName, Ciphers, Entropy } from "@keelson/ports";
import type { KeyedProvider } from "./config.ts";

/** `isStale` is true if the value would now be stored differently. */
export type Decrypted = { readonly value: Uint8Array; readonly isStale: boolean };
type Maybe<T> = T | Promise<T>;

export type Provider = {
  /** Values of this provider begin with it. */
  readonly prefix: Uint8Array;
  /**
   * `key` is the value's store key. AES-GCM and KMS authenticate it, so a value copied to another key cannot be
   * decrypted.
   */
  encrypt(key: Uint8Array, value: Uint8Array): Maybe<Uint8Array>;
  /** Undefined if none of the provider's keys matches. */
  decrypt(key: Uint8Array, ciphertext: Uint8Array): Maybe<Decrypted | undefined>;
};

/** Every encrypted value begins with it. */
export const encryptedPrefix = utf8("k8s:enc:");

export const identityProvider: Provider = {
  prefix: new Uint8Array(0),
  encrypt: (_key, value) => value,
  decrypt: (_key, value) => (startsWithBytes(value, encryptedPrefix) ? undefined : { value, isStale: false }),
};

const ciphers = { aescbc: "aes-cbc", aesgcm: "aes-gcm", secretbox: "secretbox" } as const;
const nonceBytes: Readonly<Record<CipherName, number>> = { "aes-cbc": 16, "aes-gcm": 12, secretbox: 24 };

type Tools = { readonly ciphers: Ciphers; readonly entropy: Entropy };

/** The format is the prefix with the key name, a nonce, and the ciphertext. */
export function keyedProvider({ kind, keys }: KeyedProvider, tools: Tools): Provider {
  const cipher = ciphers[kind];
  const prefix = utf8(`k8s:enc:${kind}:v1:`);
  const named = keys.map(({ name, key }) => ({ prefix: utf8(`k8s:enc:${kind}:v1:${name}:`), key }));
  return {
    prefix,
    encrypt: (storeKey, value) => {
      const [first] = named;
      if (first === undefined) return value;
      return concatBytes([
        first.prefix,
        encryptWithNonce(tools, { cipher, key: first.key, associated: storeKey }, value),
      ]);
    },
    decrypt: (storeKey, ciphertext) => {
      for (const [index, { prefix: own, key }] of named.entries()) {
        if (!startsWithBytes(ciphertext, own)) continue;
        const value = decryptWithNonce(tools, { cipher, key, associated: storeKey }, ciphertext.subarray(own.length));
        if (value !== undefined) return { value, isStale: index > 0 };
      }
      return undefined;
    },
  };
}

type CipherInput = { readonly cipher: CipherName; readonly key: Uint8Array; readonly associated: Uint8Array };

export function encryptWithNonce({ ciphers: port, entropy }: Tools, how: CipherInput, value: Uint8Array): Uint8Array {
  const nonce = entropy.bytes(nonceBytes[how.cipher]);
  return concatBytes([nonce, port.seal({ ...how, nonce }, value)]);
}

export function decryptWithNonce(
  { ciphers: port }: Tools,
  how: CipherInput,
  ciphertext: Uint8Array,
): Uint8Array | undefined {
  const length = nonceBytes[how.cipher];
  if (ciphertext.length < length) return undefined;
  return port.open({ ...how, nonce: ciphertext.subarray(0, length) }, ciphertext.subarray(length));
}
