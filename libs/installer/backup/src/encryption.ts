// Authenticated encryption of a stream with a passphrase: scrypt, then AES-256-GCM in the STREAM construction (Hoang,
// Reyhanitabar, Rogaway and Vizár, 2015). A chunk's nonce holds its position and whether it is the last, so chunks cannot
// be dropped, added or reordered. The layout is in this package's README.
import { createCipheriv, createDecipheriv, createHash, randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { AppError } from "@keelson/base";
import { ChunkReader, type Chunks } from "./chunks.ts";
import { damaged, passphraseHint } from "./errors.ts";
import { chunkBytes, scryptCost } from "./limits.ts";

const magic = Buffer.from("KEELSON-BACKUP");
const formatVersion = 1;
const offsets = { version: 14, cost: 15, salt: 16, keyCheck: 48, checksum: 64 } as const;
export const headerBytes = 80;
export const tagBytes = 16;

/** Looks at the first bytes and leaves them unread. */
export async function isEncrypted(reader: ChunkReader): Promise<boolean> {
  return isArchiveHead(await reader.peek(magic.length));
}

/** Whether a file that begins with these bytes is an encrypted single backup. */
export function isArchiveHead(head: Uint8Array): boolean {
  return magic.equals(head.subarray(0, magic.length));
}

/** A passphrase's key, and the header from which the passphrase gives it again. */
export type DerivedKey = { readonly header: Buffer; readonly key: Buffer };

/** `cost` is log2 of scrypt's N. */
export async function* encrypt(plain: Chunks, passphrase: string, cost: number): AsyncGenerator<Uint8Array> {
  yield* encryptChunks(plain, await newKey(magic, passphrase, cost));
}

/**
 * Yields authenticated bytes only; they are complete once the generator ends. Throws AppError `backup.wrong-passphrase`,
 * `backup.damaged` or `backup.newer-format`.
 */
export async function* decrypt(reader: ChunkReader, passphrase: string, name: string): AsyncGenerator<Uint8Array> {
  const header = await reader.read(headerBytes);
  yield* decryptChunks(reader, { header, key: await keyOfHeader(header, passphrase, name) }, name);
}

/** With a new salt. `marker` has 14 bytes. */
export async function newKey(marker: Buffer, passphrase: string, cost: number): Promise<DerivedKey> {
  const salt = randomBytes(offsets.keyCheck - offsets.salt);
  const { key, keyCheck } = await deriveKey(passphrase, salt, cost);
  const fields = Buffer.concat([marker, Buffer.of(formatVersion, cost), salt, keyCheck]);
  return { header: Buffer.concat([fields, checksumOf(fields)]), key };
}

/** The header, then the chunks. A key must encrypt only one stream, since the nonces are positions. */
export async function* encryptChunks(plain: Chunks, { header, key }: DerivedKey): AsyncGenerator<Uint8Array> {
  const reader = new ChunkReader(plain);
  try {
    yield header;
    for (let index = 0, isLast = false; !isLast; index++) {
      const chunk = await reader.read(chunkBytes);
      isLast = await reader.isAtEnd();
      const cipher = createCipheriv("aes-256-gcm", key, nonceOf(index, isLast)).setAAD(header);
      yield Buffer.concat([cipher.update(chunk), cipher.final(), cipher.getAuthTag()]);
    }
  } finally {
    await reader.close();
  }
}

/** The chunks that follow the header. */
export async function* decryptChunks(
  reader: ChunkReader,
  { header, key }: DerivedKey,
  name: string,
): AsyncGenerator<Uint8Array> {
  for (let index = 0, isLast = false; !isLast; index++) {
    const chunk = await reader.read(chunkBytes + tagBytes);
    isLast = await reader.isAtEnd();
    if (chunk.length < tagBytes) throw damaged(name, "it is truncated");
    const decipher = createDecipheriv("aes-256-gcm", key, nonceOf(index, isLast)).setAAD(header);
    const plain = decipher.setAuthTag(chunk.subarray(-tagBytes)).update(chunk.subarray(0, -tagBytes));
    try {
      decipher.final();
    } catch {
      const offset = header.length + index * (chunkBytes + tagBytes);
      throw damaged(name, `it is ${isLast ? "truncated or " : ""}altered after byte ${offset}`);
    }
    yield plain;
  }
}

/** The checksum needs no key: where it holds and the key check fails, the passphrase is wrong. */
export async function keyOfHeader(header: Buffer, passphrase: string, name: string): Promise<Buffer> {
  if (header.length < headerBytes) throw damaged(name, "it is truncated");
  if (!checksumOf(header.subarray(0, offsets.checksum)).equals(header.subarray(offsets.checksum)))
    throw damaged(name, "its header is altered");
  const version = header.readUInt8(offsets.version);
  if (version !== formatVersion)
    throw new AppError("backup.newer-format", `${name} has format version ${version}; read it with a later keelson`);
  const cost = header.readUInt8(offsets.cost);
  if (cost < scryptCost.min || cost > scryptCost.max) throw damaged(name, `its scrypt cost ${cost} is out of range`);
  const { key, keyCheck } = await deriveKey(passphrase, header.subarray(offsets.salt, offsets.keyCheck), cost);
  if (timingSafeEqual(keyCheck, header.subarray(offsets.keyCheck, offsets.checksum))) return key;
  throw new AppError("backup.wrong-passphrase", `wrong passphrase for ${name}; ${passphraseHint}`);
}

function deriveKey(passphrase: string, salt: Buffer, cost: number): Promise<{ key: Buffer; keyCheck: Buffer }> {
  const N = 2 ** cost;
  return new Promise((resolve, reject) => {
    scrypt(passphrase, salt, 48, { N, r: 8, p: 1, maxmem: 2048 * N }, (error, bytes) => {
      if (error === null) resolve({ key: bytes.subarray(0, 32), keyCheck: bytes.subarray(32) });
      else reject(error);
    });
  });
}

function checksumOf(fields: Buffer): Buffer {
  return createHash("sha256").update(fields).digest().subarray(0, 16);
}

function nonceOf(index: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(index, 5, 6);
  nonce.writeUInt8(isLast ? 1 : 0, 11);
  return nonce;
}
