// Generated identifiers: UIDs and the suffixes of generated names.
import { toHex } from "@keelson/base";
import type { Entropy } from "@keelson/ports";

/** A version 4 UUID from 16 random bytes. */
export function uuid(bytes: Uint8Array): string {
  const hex = toHex(bytes);
  const variant = "89ab".charAt((bytes[8] ?? 0) & 3);
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

const suffixAlphabet = "bcdfghjklmnpqrstvwxz2456789";

/** Five characters that make a generated name unlikely to be taken. */
export function generateSuffix(entropy: Entropy): string {
  return [...entropy.bytes(5)].map((byte) => suffixAlphabet.charAt(byte % suffixAlphabet.length)).join("");
}
