// Reads and writes the files of a continuous backup at one location. The format is in this package's README.
import { pipeline, Readable, type Transform } from "node:stream";
import { createZstdCompress, createZstdDecompress } from "node:zlib";
import { AppError } from "@keelson/base";
import { readSnapshot } from "../archive.ts";
import { ChunkReader, type Chunks } from "../chunks.ts";
import { damaged } from "../errors.ts";
import type { BackupStorage, NameRange } from "../storage.ts";
import { baseMetaOf, type Meta, metaOf, parseHeader, type SegmentHeader, segmentHeaderOf } from "./headers.ts";
import { assertWholeSegment } from "./invariants.ts";
import type { Keyring } from "./keyring.ts";
import { cachedMetasMax, headerBytesMax, objectBytesMax, passphraseTriesMax, removalsAtOnce } from "./limits.ts";
import { type ListedFile, namePrefix, parseFileName } from "./names.ts";
import type { Part } from "./parts.ts";

export type Segment = Omit<SegmentHeader, "parts"> & { readonly parts: readonly Part[] };
export type ReadSegment = Segment & { readonly listed: ListedFile };

type Fields = ReturnType<typeof parseHeader>;

const lengthBytes = 4;

/** The files of continuous backups in `storage`. It needs no passphrase. */
export async function listFiles(
  storage: BackupStorage,
  range: NameRange = { prefix: namePrefix },
): Promise<readonly ListedFile[]> {
  return (await storage.list(range)).flatMap(({ file, bytes }) => {
    const name = parseFileName(file);
    return name === undefined ? [] : [{ ...name, bytes }];
  });
}

/** The file is there, but is not what its name says. Any other error is the location's, and may pass. */
export function isUnusable(error: unknown): error is AppError {
  const codes = ["backup.damaged", "backup.foreign", "backup.wrong-passphrase"];
  return error instanceof AppError && codes.includes(error.code);
}

export function isGone(error: unknown): boolean {
  if (!(error instanceof AppError)) return false;
  return error.code === "backup.not-found" || (error.cause as NodeJS.ErrnoException | undefined)?.code === "ENOENT";
}

/** For `catch`: a file that is unusable or gone gives undefined, and an error of the location is thrown again. */
export function unlessAbsent(error: unknown): undefined {
  if (isUnusable(error) || isGone(error)) return undefined;
  throw error;
}

/** Every read checks the whole file, and throws an error that names it: see `isUnusable` and `isGone`. */
export class Repository {
  readonly storage: BackupStorage;
  readonly #keyring: Keyring;
  readonly #metas = new Map<string, Meta | undefined>();

  constructor(storage: BackupStorage, keyring: Keyring) {
    this.storage = storage;
    this.#keyring = keyring;
  }

  list(range?: NameRange): Promise<readonly ListedFile[]> {
    return listFiles(this.storage, range);
  }

  /** The path or URL. */
  locate({ file }: ListedFile): string {
    return this.storage.locate(file);
  }

  /**
   * Throws AppError `backup.wrong-passphrase` if it opens none of the newest meta files or bases among `files`. Reading one also
   * makes the keyring adopt the location's salt.
   */
  async checkPassphrase(files: readonly ListedFile[]): Promise<void> {
    const newestOf = (wanted: ListedFile["kind"]): readonly ListedFile[] =>
      files.filter(({ kind }) => kind === wanted).sort((a, b) => b.timeMs - a.timeMs);
    const metas = [...newestOf("meta"), ...newestOf("base")];
    let isWrong = false;
    for (const meta of metas.slice(0, passphraseTriesMax)) {
      try {
        await this.cachedMeta(meta);
        return;
      } catch (error) {
        if (!isUnusable(error) && !isGone(error)) throw error;
        isWrong ||= isUnusable(error) && error.code === "backup.wrong-passphrase";
      }
    }
    const text = `wrong passphrase for ${this.storage.locate("")}; give the one it was written with`;
    if (isWrong) throw new AppError("backup.wrong-passphrase", text);
  }

  async putSegment(listed: ListedFile, { parts, ...fields }: Segment): Promise<void> {
    const { file } = listed;
    const header: SegmentHeader = {
      ...fields,
      parts: parts.map(({ first, last, contents }) => ({ first, last, bytes: contents.length })),
    };
    assertWholeSegment(listed, header);
    const body = parts.map(({ contents }) => contents);
    await this.storage.put(file, await whole(this.#seal({ file, ...header }, body)));
  }

  readSegment(listed: ListedFile): Promise<Segment> {
    return this.#open(listed, async (fields, body) => {
      const name = this.locate(listed);
      const header = segmentHeaderOf(fields, listed, name);
      if (header.parts.reduce((sum, { bytes }) => sum + bytes, 0) > objectBytesMax)
        throw damaged(name, `it is larger than ${objectBytesMax} bytes`);
      const parts: Part[] = [];
      for (const { first, last, bytes } of header.parts) parts.push({ first, last, contents: await body.read(bytes) });
      return { ...header, parts };
    });
  }

  async putMeta({ file }: ListedFile, meta: Meta): Promise<void> {
    await this.storage.put(file, await whole(this.#seal({ file, ...meta }, [])));
  }

  readMeta(listed: ListedFile): Promise<Meta> {
    return this.#open(listed, (fields) => Promise.resolve(metaOf(fields, this.locate(listed))));
  }

  /**
   * The header of a meta file or a base, without reading the base's snapshot; undefined for a legacy base. Files never
   * change, so it is read only once.
   */
  async cachedMeta(listed: ListedFile): Promise<Meta | undefined> {
    if (this.#metas.has(listed.file)) return this.#metas.get(listed.file);
    const meta = listed.kind === "base" ? await this.#readBaseHeader(listed) : await this.readMeta(listed);
    if (this.#metas.size >= cachedMetasMax) this.#metas.clear();
    this.#metas.set(listed.file, meta);
    return meta;
  }

  /** Resolves after the file was read back. */
  writeBase(listed: ListedFile, meta: Meta, snapshot: Chunks): Promise<void> {
    const { file } = listed;
    const contents = this.#seal({ file, ...meta }, through(snapshot, createZstdCompress));
    return this.storage.write(file, contents, (stored) => this.#readBase(listed, stored, undefined));
  }

  /**
   * `onSnapshot` gets the etcd snapshot piece by piece. The pieces are valid only if this resolves, with the base's header
   * unless it is a legacy base.
   */
  readBase(listed: ListedFile, onSnapshot?: (bytes: Uint8Array) => Promise<void>): Promise<Meta | undefined> {
    return this.#readBase(listed, this.storage.read(listed.file), onSnapshot);
  }

  async remove(files: readonly ListedFile[]): Promise<void> {
    for (let at = 0; at < files.length; at += removalsAtOnce)
      await Promise.all(files.slice(at, at + removalsAtOnce).map(({ file }) => this.storage.remove(file)));
  }

  #readBase(
    listed: ListedFile,
    stored: Chunks,
    onSnapshot: ((bytes: Uint8Array) => Promise<void>) | undefined,
  ): Promise<Meta | undefined> {
    const options = { name: this.locate(listed), passphrase: undefined, ...(onSnapshot && { onSnapshot }) };
    const read = async (fields: Fields, body: ChunkReader): Promise<Meta | undefined> => {
      await readSnapshot(through(body.rest(), createZstdDecompress), options);
      return baseMetaOf(fields, options.name);
    };
    return this.#open(listed, read, stored);
  }

  async #readBaseHeader(listed: ListedFile): Promise<Meta | undefined> {
    const name = this.locate(listed);
    const stored = new ChunkReader(this.storage.read(listed.file));
    try {
      return baseMetaOf(await readHeader(new ChunkReader(this.#keyring.decrypt(stored, name)), listed, name), name);
    } finally {
      await stored.close();
    }
  }

  #seal(header: object, body: Chunks | Iterable<Uint8Array>): Chunks {
    async function* plain(): AsyncGenerator<Uint8Array> {
      const text = Buffer.from(JSON.stringify(header));
      const length = Buffer.alloc(lengthBytes);
      length.writeUInt32BE(text.length);
      yield Buffer.concat([length, text]);
      yield* body;
    }
    return this.#keyring.encrypt(plain());
  }

  async #open<T>(
    listed: ListedFile,
    read: (fields: Fields, body: ChunkReader) => Promise<T>,
    source: Chunks = this.storage.read(listed.file),
  ): Promise<T> {
    const name = this.locate(listed);
    const stored = new ChunkReader(source);
    try {
      const plain = new ChunkReader(this.#keyring.decrypt(stored, name));
      const result = await read(await readHeader(plain, listed, name), plain);
      if (!(await plain.isAtEnd())) throw damaged(name, "it has more bytes than its header says");
      return result;
    } finally {
      await stored.close();
    }
  }
}

async function readHeader(plain: ChunkReader, { file }: ListedFile, name: string): Promise<Fields> {
  const prefix = await plain.read(lengthBytes);
  if (prefix.length < lengthBytes || prefix.readUInt32BE() > headerBytesMax) throw damaged(name, "it has no header");
  return parseHeader((await plain.read(prefix.readUInt32BE())).toString("utf8"), { file, name });
}

async function whole(chunks: Chunks): Promise<Uint8Array> {
  return Buffer.concat(await Array.fromAsync(chunks));
}

/** An error of the source ends the transform with that error, which is how it reaches the reader. */
async function* through(source: Chunks, createTransform: () => Transform): AsyncGenerator<Uint8Array> {
  yield* pipeline(Readable.from(source), createTransform(), () => undefined);
}
