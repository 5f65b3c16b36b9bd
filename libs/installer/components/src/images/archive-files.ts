// The files inside an image archive, read in place.
import { createHash } from "node:crypto";
import type { FileHandle } from "node:fs/promises";
import { AppError } from "@keelson/base";
import { decompressed } from "./decompress.ts";
import { documentBytesMax, readPieceBytes } from "./limits.ts";
import { type TarMember, tarMembers } from "./tar-members.ts";

export function invalidArchive(why: string): AppError {
  return new AppError("images.archive", `${why}; create the archive with docker save NAME:TAG or podman save NAME:TAG`);
}

/** Every method throws AppError `images.archive`. */
export class ArchiveFiles {
  readonly #handle: FileHandle;
  readonly #members: ReadonlyMap<string, TarMember>;
  /** Images share layers. */
  readonly #digests = new Map<string, string>();

  private constructor(handle: FileHandle, members: ReadonlyMap<string, TarMember>) {
    this.#handle = handle;
    this.#members = members;
  }

  static async of(handle: FileHandle): Promise<ArchiveFiles> {
    const { size } = await handle.stat();
    const members = await tarMembers({ size, read: (offset, length) => readAt(handle, offset, length) });
    if (members === undefined) throw invalidArchive("this is not a complete tar file");
    return new ArchiveFiles(handle, members);
  }

  has(path: string): boolean {
    return this.#find(path) !== undefined;
  }

  async json(path: string): Promise<unknown> {
    const { offset, size } = this.#require(path);
    if (size > documentBytesMax) throw invalidArchive(`${path} in the archive is too large`);
    try {
      return JSON.parse((await readAt(this.#handle, offset, size)).toString());
    } catch {
      throw invalidArchive(`${path} in the archive is not JSON`);
    }
  }

  /** As `sha256:…`, of the file's bytes or of what they decompress to. */
  async digest(path: string, of: "stored" | "decompressed"): Promise<string> {
    const { offset, size } = this.#require(path);
    const known = this.#digests.get(`${of} ${offset}`);
    if (known !== undefined) return known;
    const stored = this.#pieces(offset, offset + size);
    const hash = createHash("sha256");
    for await (const piece of of === "stored" ? stored : decompressed(stored)) hash.update(piece);
    const digest = `sha256:${hash.digest("hex")}`;
    this.#digests.set(`${of} ${offset}`, digest);
    return digest;
  }

  async *#pieces(from: number, to: number): AsyncGenerator<Uint8Array> {
    for (let at = from; at < to; at += readPieceBytes)
      yield await readAt(this.#handle, at, Math.min(readPieceBytes, to - at));
  }

  /** Like containerd, it follows one symbolic link. */
  #find(path: string): (TarMember & { readonly kind: "file" }) | undefined {
    const member = this.#members.get(path);
    const file = member?.kind === "symlink" ? this.#members.get(member.target) : member;
    return file?.kind === "file" ? file : undefined;
  }

  #require(path: string): TarMember & { readonly kind: "file" } {
    const file = this.#find(path);
    if (file === undefined) throw invalidArchive(`the archive lacks ${JSON.stringify(path)}`);
    return file;
  }
}

/** The bytes at an offset of a file. They are fewer than `length` at its end. */
export async function readAt(handle: FileHandle, offset: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, offset);
  return buffer.subarray(0, bytesRead);
}
