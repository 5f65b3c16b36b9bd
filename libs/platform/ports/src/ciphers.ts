// Synchronous symmetric encryption. The authentication tag follows the ciphertext, except in a secretbox, where it
// comes first.

export type CipherName =
  /** Keys of 16, 24 or 32 bytes, a nonce of 12. */
  | "aes-gcm"
  /** NaCl secretbox: a 32-byte key and a 24-byte nonce; no associated data. */
  | "secretbox"
  /** PKCS #7 padding and a 16-byte IV; not authenticated. */
  | "aes-cbc";

export type CipherKey = {
  readonly cipher: CipherName;
  readonly key: Uint8Array;
  readonly nonce: Uint8Array;
  /** Associated data, which must be the same for decryption. */
  readonly associated?: Uint8Array;
};

export interface Ciphers {
  seal(how: CipherKey, bytes: Uint8Array): Uint8Array;
  /** Decrypts; undefined if the tag or the padding is invalid. */
  open(how: CipherKey, sealed: Uint8Array): Uint8Array | undefined;
  hmacSha256(key: Uint8Array, bytes: Uint8Array): Uint8Array;
}
