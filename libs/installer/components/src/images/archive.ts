// Image archives on disk, each named by the SHA-256 of its uncompressed bytes.
import { execFile } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { createReadStream, createWriteStream, existsSync } from "node:fs";
import { mkdir, open, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { AppError, messageOf } from "@keelson/base";
import { imageNameProblem } from "@keelson/pods";
import type { Layout } from "@keelson/supervisor";
import { ArchiveFiles, invalidArchive } from "./archive-files.ts";
import type { ImageArchive } from "./catalog.ts";
import { decompressed } from "./decompress.ts";
import { type ArchivedImage, inspectArchive } from "./inspect-archive.ts";
import { unlistedKeptMs } from "./limits.ts";
import { architecturesFor } from "./platforms.ts";
import { normalizeReference } from "./reference.ts";

export type StoredArchive = Pick<ImageArchive, "digest" | "names" | "sizeBytes" | "architectures">;

export type LoadOptions = {
  /** For the image, if the archive has only one and does not name it. */
  readonly name?: string | undefined;
  /** Those of the nodes. One of them must be able to run every image of the archive. */
  readonly architectures?: readonly string[];
};

export function archivesDirectory(layout: Pick<Layout, "data">): string {
  return layout.data("image-archives");
}

export function archivePath(directory: string, digest: string): string {
  return join(directory, `${digest}.tar`);
}

/** Stores a Docker or OCI archive, which may be compressed. Throws AppError `images.archive`, and then leaves no file. */
export function loadArchive(
  directory: string,
  source: AsyncIterable<Uint8Array>,
  options: LoadOptions = {},
): Promise<StoredArchive> {
  return store(directory, decompressed(source), async (path) => {
    const images = (await imagesIn(path, options.name)).filter(({ names }) => names.length > 0);
    return {
      names: namesOf(images),
      architectures: architecturesOf(images, options),
      sizeBytes: (await stat(path)).size,
    };
  });
}

/** Stores a copy of an archive that another machine has stored. Throws as `loadArchive`. */
export async function storeCopy(directory: string, source: AsyncIterable<Uint8Array>, digest: string): Promise<void> {
  await store(directory, source, async () => ({}), digest);
}

async function store<T>(
  directory: string,
  source: AsyncIterable<Uint8Array>,
  describe: (path: string) => Promise<T>,
  expectedDigest?: string,
): Promise<T & { readonly digest: string }> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const partial = join(directory, `${randomUUID()}.partial`);
  try {
    await pipeline(source, createWriteStream(partial, { mode: 0o600, flush: true }));
    const description = await describe(partial);
    const hash = createHash("sha256");
    for await (const piece of createReadStream(partial)) hash.update(piece as Buffer);
    const digest = hash.digest("hex");
    if (digest !== (expectedDigest ?? digest))
      throw new AppError("images.archive", "the archive is damaged: its digest differs");
    await rename(partial, archivePath(directory, digest));
    return { ...description, digest };
  } catch (error) {
    await rm(partial, { force: true });
    throw error instanceof AppError
      ? error
      : new AppError("images.archive", `cannot store the archive: ${messageOf(error)}`, { cause: error });
  }
}

async function imagesIn(path: string, name: string | undefined): Promise<readonly ArchivedImage[]> {
  const handle = await open(path, "r+");
  try {
    const { images, renamed } = await inspectArchive(await ArchiveFiles.of(handle));
    const [only, ...others] = images;
    if (name === undefined || only === undefined || others.length > 0 || only.names.length > 0) return images;
    const reference = normalizeReference(name);
    await appendMember(path, renamed(reference));
    await handle.sync();
    return [{ ...only, names: [reference] }];
  } finally {
    await handle.close();
  }
}

/** The last member of a name is the one that counts. */
async function appendMember(
  archive: string,
  member: { readonly path: string; readonly document: unknown },
): Promise<void> {
  const folder = `${archive}.members`;
  await mkdir(folder);
  try {
    await writeFile(join(folder, member.path), JSON.stringify(member.document));
    await promisify(execFile)("tar", ["-r", "-f", archive, "-C", folder, member.path]);
  } finally {
    await rm(folder, { recursive: true });
  }
}

function namesOf(images: readonly ArchivedImage[]): readonly string[] {
  const names = [...new Set(images.flatMap((image) => image.names))];
  if (names.length === 0) throw invalidArchive("the image in the archive has no name");
  const wrong = names.find((name) => imageNameProblem(name) !== undefined);
  if (wrong !== undefined) throw invalidArchive(`${JSON.stringify(wrong)} is not a valid image name`);
  return names;
}

function architecturesOf(images: readonly ArchivedImage[], { architectures: ofNodes }: LoadOptions): readonly string[] {
  const empty = images.find(({ platforms }) => platforms.length === 0);
  if (empty !== undefined)
    throw invalidArchive(`${empty.names[0]} is not a container image, or its layers are missing`);
  const architectures = architecturesFor(images);
  if (architectures.some((one) => ofNodes?.includes(one) ?? true)) return architectures;
  const platforms = JSON.stringify([...new Set(images.flatMap((image) => image.platforms))]);
  const nodes = ofNodes === undefined ? "" : `, and the nodes are ${ofNodes.join(" and ")}`;
  throw new AppError("images.archive", `no node can run all images of the archive: they are for ${platforms}${nodes}`);
}

/** Also removes what an interrupted load has left. */
export async function removeUnlistedArchives(directory: string, catalog: readonly ImageArchive[]): Promise<void> {
  const listed = new Set(catalog.map(({ digest }) => archivePath(directory, digest)));
  for (const name of existsSync(directory) ? await readdir(directory) : []) {
    const path = join(directory, name);
    if (!listed.has(path) && Date.now() - (await stat(path)).mtimeMs > unlistedKeptMs)
      await rm(path, { force: true, recursive: true });
  }
}
