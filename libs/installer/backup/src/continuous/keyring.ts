// Encryption of the many small files of a continuous backup. Every file carries the scrypt salt, so none depends on
// another, but they share it, so scrypt runs once. HKDF derives each file's own key from a second, random salt.
import { hkdfSync, randomBytes } from "node:crypto";
import type { ChunkReader, Chunks } from "../chunks.ts";
import { decryptChunks, type DerivedKey, encryptChunks, headerBytes, keyOfHeader, newKey } from "../encryption.ts";
import { damaged } from "../errors.ts";
import { scryptCost } from "../limits.ts";
import { keysMax } from "./limits.ts";

const marker = Buffer.from("KEELSON-STREAM");
const fileSaltBytes = 32;

export class Keyring {
  readonly #passphrase: string;
  readonly #cost: number;
  /** By header. */
  readonly #keys = new Map<string, Buffer>();
  #writing: Promise<DerivedKey> | undefined;

  /** `cost` is log2 of scrypt's N, for a location that has no files yet. */
  constructor(passphrase: string, cost: number = scryptCost.usual) {
    this.#passphrase = passphrase;
    this.#cost = cost;
  }

  /** Uses the salt of the first file that was decrypted, if there was one. */
  async *encrypt(plain: Chunks): AsyncGenerator<Uint8Array> {
    this.#writing ??= newKey(marker, this.#passphrase, this.#cost).then((shared) => this.#remember(shared));
    yield* encryptChunks(plain, fileKey(await this.#writing, randomBytes(fileSaltBytes)));
  }

  /** Throws AppError `backup.wrong-passphrase`, `backup.damaged` or `backup.newer-format`. */
  async *decrypt(reader: ChunkReader, name: string): AsyncGenerator<Uint8Array> {
    const header = Buffer.from(await reader.read(headerBytes));
    const salt = await reader.read(fileSaltBytes);
    if (salt.length < fileSaltBytes) throw damaged(name, "it is truncated");
    if (!marker.equals(header.subarray(0, marker.length))) throw damaged(name, "it does not start as a backup does");
    const key = this.#keys.get(header.toString("hex")) ?? (await keyOfHeader(header, this.#passphrase, name));
    const shared = this.#remember({ header, key });
    this.#writing ??= Promise.resolve(shared);
    yield* decryptChunks(reader, fileKey(shared, salt), name);
  }

  #remember(shared: DerivedKey): DerivedKey {
    if (this.#keys.size >= keysMax) this.#keys.clear();
    this.#keys.set(shared.header.toString("hex"), shared.key);
    return shared;
  }
}

function fileKey({ header, key }: DerivedKey, salt: Buffer): DerivedKey {
  return {
    header: Buffer.concat([header, salt]),
    key: Buffer.from(hkdfSync("sha256", key, salt, "keelson continuous backup", 32)),
  };
}
