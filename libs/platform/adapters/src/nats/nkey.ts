// NKEY users of the event log: one Ed25519 seed per kind of component, which the caller keeps in a file of mode 0600.
// Signing and deriving the public key use Node's Ed25519. That of `nats` is in JavaScript, and would block the process
// for about 100 ms at every connection.
import { createPrivateKey, createPublicKey, type KeyObject, sign } from "node:crypto";
import { type Authenticator, nkeys } from "nats";
import { AppError, text, utf8 } from "@keelson/base";

export interface NatsUserKey {
  /** `SU…`; secret. */
  readonly seed: string;
  /** `U…`; goes into the servers' configuration. */
  readonly publicKey: string;
}

type KeyPair = { getSeed(): Uint8Array; getRawSeed(): Uint8Array };

/** `nats` exports its NKEY functions without types. */
const keys = nkeys as { createUser(): KeyPair; fromSeed(seed: Uint8Array): KeyPair };

/** A new key pair. */
export function createNatsUserKey(): NatsUserKey {
  return describe(keys.createUser());
}

/** The key pair of a seed read from a file. Throws AppError `local.bad-seed` for anything that is not a user seed. */
export function natsUserKeyOf(content: string): NatsUserKey {
  return describe(parseSeed(content));
}

/** Signs the server's nonce. Throws like `natsUserKeyOf`. */
export function natsAuthenticator(content: string): Authenticator {
  const privateKey = privateKeyOf(parseSeed(content));
  const nkey = publicKeyOf(privateKey);
  return (nonce = "") => ({ nkey, sig: nonce === "" ? "" : sign(null, utf8(nonce), privateKey).toString("base64") });
}

function parseSeed(content: string): KeyPair {
  const seed = content.trim();
  const problem = "this is not the seed of an NKEY user";
  if (!seed.startsWith("SU")) throw new AppError("local.bad-seed", problem);
  try {
    const pair = keys.fromSeed(utf8(seed));
    if (pair.getRawSeed().length !== keyBytes) throw new RangeError(`a seed has ${keyBytes} bytes`);
    return pair;
  } catch (cause) {
    throw new AppError("local.bad-seed", problem, { cause });
  }
}

function describe(pair: KeyPair): NatsUserKey {
  return { seed: text(pair.getSeed()), publicKey: publicKeyOf(privateKeyOf(pair)) };
}

const keyBytes = 32;
/** What precedes the seed in the PKCS #8 encoding of an Ed25519 key (RFC 8410). */
const pkcs8Head = Buffer.from("302e020100300506032b657004220420", "hex");
/** Its base32 encoding begins with `U`. */
const userPrefix = 20 << 3;

function privateKeyOf(pair: KeyPair): KeyObject {
  return createPrivateKey({ key: Buffer.concat([pkcs8Head, pair.getRawSeed()]), format: "der", type: "pkcs8" });
}

/** The base32 of a prefix, the key, and the checksum of both in little-endian order. */
function publicKeyOf(privateKey: KeyObject): string {
  const key = createPublicKey(privateKey).export({ format: "der", type: "spki" }).subarray(-keyBytes);
  const checksum = crc16([userPrefix, ...key]);
  return base32([userPrefix, ...key, checksum & 0xff, checksum >> 8]);
}

/** CRC-16/XMODEM. */
function crc16(bytes: readonly number[]): number {
  let crc = 0;
  for (const byte of bytes) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++) crc = ((crc << 1) ^ (crc >= 0x8000 ? 0x1021 : 0)) & 0xffff;
  }
  return crc;
}

/** RFC 4648, for a multiple of five bytes. */
function base32(bytes: readonly number[]): string {
  const bits = bytes.map((byte) => byte.toString(2).padStart(8, "0")).join("");
  return bits.replaceAll(/.{5}/g, (group) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".charAt(Number.parseInt(group, 2)));
}
