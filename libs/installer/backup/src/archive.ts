// The two forms of a backup: a plain etcd snapshot, and an encrypted archive of a manifest and a snapshot. Both are streamed.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { ChunkReader, type Chunks } from "./chunks.ts";
import { decrypt, encrypt, isEncrypted } from "./encryption.ts";
import { damaged, fileError, needsPassphrase } from "./errors.ts";
import { manifestBytesMax, scryptCost } from "./limits.ts";
import { type BackupManifest, parseManifest } from "./manifest.ts";

const lengthBytes = 4;
const digestBytes = 32;

export type ArchiveOptions = {
  readonly passphrase: string;
  readonly manifest: BackupManifest | undefined;
  /** log2 of scrypt's N. */
  readonly cost?: number;
};

export function writeArchive(snapshot: Chunks, options: ArchiveOptions): Chunks {
  async function* contents(): AsyncGenerator<Uint8Array> {
    const manifest = Buffer.from(options.manifest === undefined ? "" : JSON.stringify(options.manifest));
    const length = Buffer.alloc(lengthBytes);
    length.writeUInt32BE(manifest.length);
    yield Buffer.concat([length, manifest]);
    yield* snapshot;
  }
  return encrypt(contents(), options.passphrase, options.cost ?? scryptCost.usual);
}

export type ReadOptions = {
  /** For messages. */
  readonly name: string;
  readonly passphrase: string | undefined;
  /** Accepts a snapshot that does not end with its SHA-256. */
  readonly skipHashCheck?: boolean;
  /** Gets the snapshot piece by piece. The pieces are valid only if `readBackup` resolves. */
  readonly onSnapshot?: (bytes: Uint8Array) => Promise<void>;
};

/** Reads and verifies a whole backup of either form. Throws AppError `backup.encrypted` when it lacks the passphrase. */
export async function readBackup(source: Chunks, options: ReadOptions): Promise<BackupManifest | undefined> {
  const { name, passphrase } = options;
  const stored = new ChunkReader(source);
  try {
    if (!(await isEncrypted(stored))) {
      await readSnapshot(stored.rest(), options);
      return undefined;
    }
    if (passphrase === undefined) throw needsPassphrase(name);
    const contents = new ChunkReader(decrypt(stored, passphrase, name));
    const manifest = await readManifest(contents, name);
    await readSnapshot(contents.rest(), options);
    return manifest;
  } finally {
    await stored.close();
  }
}

/** Looks at the first bytes only. */
export async function isArchiveFile(path: string): Promise<boolean> {
  const reader = new ChunkReader(createReadStream(path));
  try {
    return await isEncrypted(reader);
  } catch (error) {
    throw fileError(`read ${path}`, error);
  } finally {
    await reader.close();
  }
}

async function readManifest(contents: ChunkReader, name: string): Promise<BackupManifest | undefined> {
  const prefix = await contents.read(lengthBytes);
  if (prefix.length < lengthBytes) throw damaged(name, "it has no contents");
  const length = prefix.readUInt32BE();
  if (length > manifestBytesMax) throw damaged(name, `its manifest has ${length} bytes`);
  return length === 0 ? undefined : parseManifest((await contents.read(length)).toString("utf8"), name);
}

/** An etcd snapshot ends with the SHA-256 of all that comes before. */
export async function readSnapshot(snapshot: Chunks, { name, skipHashCheck, onSnapshot }: ReadOptions): Promise<void> {
  const hash = createHash("sha256");
  let tail = Buffer.alloc(0);
  for await (const bytes of snapshot) {
    const unhashed = Buffer.concat([tail, bytes]);
    hash.update(unhashed.subarray(0, -digestBytes));
    tail = unhashed.subarray(-digestBytes);
    await onSnapshot?.(bytes);
  }
  if (skipHashCheck !== true && !hash.digest().equals(tail))
    throw damaged(name, "it does not end with its SHA-256 (a database from a data directory needs --skip-hash-check)");
}
