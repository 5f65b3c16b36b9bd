// Image archives on disk, each named by the SHA-256 of its uncompressed bytes.
import { execFile } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { createWriteStream, existsSync } from "node:fs";
import { mkdir, readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { createGunzip } from "node:zlib";
import { AppError, messageOf } from "@keelson/base";
import { imageNameProblem } from "@keelson/pods";
import type { Layout } from "@keelson/supervisor";
import type { ImageArchive } from "./catalog.ts";
import { unlistedKeptMs } from "./limits.ts";
import { normalizeReference } from "./reference.ts";

export type StoredArchive = Pick<ImageArchive, "digest" | "names" | "sizeBytes">;

export function archivesDirectory(layout: Pick<Layout, "data">): string {
  return layout.data("image-archives");
}

export function archivePath(directory: string, digest: string): string {
  return join(directory, `${digest}.tar`);
}

/** Stores a Docker or OCI archive, which may be gzipped. Throws AppError `images.archive`, and then leaves no file. */
export async function storeArchive(
  directory: string,
  source: AsyncIterable<Uint8Array>,
  expectedDigest?: string,
): Promise<StoredArchive> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const partial = join(directory, `${randomUUID()}.partial`);
  const hash = createHash("sha256");
  async function* hashed(): AsyncGenerator<Uint8Array> {
    for await (const piece of await uncompressed(source)) {
      hash.update(piece);
      yield piece;
    }
  }
  try {
    await pipeline(hashed(), createWriteStream(partial, { mode: 0o600, flush: true }));
    const digest = hash.digest("hex");
    if (digest !== (expectedDigest ?? digest))
      throw new AppError("images.archive", "the archive is damaged: its digest differs");
    const stored = { digest, names: await namesIn(partial), sizeBytes: (await stat(partial)).size };
    await rename(partial, archivePath(directory, digest));
    return stored;
  } catch (error) {
    await rm(partial, { force: true });
    throw error instanceof AppError
      ? error
      : new AppError("images.archive", `cannot store the archive: ${messageOf(error)}`, { cause: error });
  }
}

async function uncompressed(source: AsyncIterable<Uint8Array>): Promise<AsyncIterable<Uint8Array>> {
  const pieces = source[Symbol.asyncIterator]();
  const first = await pieces.next();
  async function* all(): AsyncGenerator<Uint8Array> {
    for (let next = first; next.done !== true; next = await pieces.next()) yield next.value;
  }
  const isGzip = first.done !== true && first.value[0] === 0x1f && first.value[1] === 0x8b;
  return isGzip ? Readable.from(all()).compose(createGunzip()) : all();
}

type OciIndex = { readonly manifests?: readonly { readonly annotations?: Readonly<Record<string, string>> }[] };

/** As containerd will name the images. It prefers the OCI index where an archive has both formats. */
async function namesIn(file: string): Promise<readonly string[]> {
  const tar = async (...words: string[]): Promise<string> =>
    (await promisify(execFile)("tar", ["-f", file, ...words], { maxBuffer: 16 << 20 })).stdout;
  const invalid = (why: string): AppError =>
    new AppError("images.archive", `${why}; create the archive with docker save NAME:TAG or podman save NAME:TAG`);
  const members = await tar("-t").then(
    (list) => list.split("\n"),
    () => Promise.reject(invalid("this is not a complete tar file")),
  );
  const member = (name: string): string | undefined => members.find((one) => one === name || one === `./${name}`);
  const [index, manifest] = [member("oci-layout") && member("index.json"), member("manifest.json")];
  const listing = index ?? manifest;
  if (listing === undefined) throw invalid("the tar file holds no image");
  const document: unknown = JSON.parse(await tar("-xO", listing));
  const names =
    index === undefined
      ? (document as readonly { readonly RepoTags?: string[] | null }[])
          .flatMap(({ RepoTags }) => RepoTags ?? [])
          .map(normalizeReference)
      : ((document as OciIndex).manifests ?? [])
          .flatMap(
            ({ annotations = {} }) =>
              annotations["io.containerd.image.name"] ?? annotations["org.opencontainers.image.ref.name"] ?? [],
          )
          .filter((name) => /[/:@]/.test(name)); // anything else is only a tag
  if (names.length === 0) throw invalid("the image in the archive has no name");
  const wrong = names.find((name) => imageNameProblem(name) !== undefined);
  if (wrong !== undefined) throw invalid(`${JSON.stringify(wrong)} is not a valid image name`);
  return [...new Set(names)];
}

/** Also removes what an interrupted load has left. */
export async function removeUnlistedArchives(directory: string, catalog: readonly ImageArchive[]): Promise<void> {
  const listed = new Set(catalog.map(({ digest }) => archivePath(directory, digest)));
  for (const name of existsSync(directory) ? await readdir(directory) : []) {
    const path = join(directory, name);
    if (!listed.has(path) && Date.now() - (await stat(path)).mtimeMs > unlistedKeptMs) await rm(path, { force: true });
  }
}
