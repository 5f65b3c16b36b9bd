// Builds the images that a cluster or test starts with. Archives are cached in a directory by content digest.
import { access, mkdir, open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { renameDurably } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import { layoutArchive, pack, type Architecture, type Image, type PackedImage } from "./archive/oci-archive.ts";
import { pauseImage } from "./recipes/pause.ts";
import { webImage } from "./recipes/web.ts";

export type ImageName = "pause" | "web";

export type EnsuredImage = {
  readonly name: ImageName;
  /** The image name for pod specs. The tag is not `latest`, so the default pull policy uses the local image. */
  readonly reference: string;
  /** Path of the archive, for `ctr -n k8s.io images import`. */
  readonly archive: string;
};

const recipes: Readonly<Record<ImageName, (architecture: Architecture) => Image>> = {
  pause: pauseImage,
  web: webImage,
};

export const imageNames = Object.keys(recipes) as readonly ImageName[];

/**
 * Returns archives of these images (default: all) for this machine's architecture, in `cacheDirectory`. Throws AppError
 * `images.no-busybox` or `images.processor` if they cannot be built here.
 */
export async function ensureImages(
  cacheDirectory: string,
  names: readonly ImageName[] = imageNames,
): Promise<readonly EnsuredImage[]> {
  await mkdir(cacheDirectory, { recursive: true });
  const architecture = architectureHere();
  const ensured: EnsuredImage[] = [];
  for (const name of names) {
    const image = recipes[name](architecture);
    ensured.push({ name, reference: image.reference, archive: await ensureArchive(cacheDirectory, name, image) });
  }
  return ensured;
}

/** The image's blobs, for a registry. Throws as `ensureImages` does. */
export function packImage(name: ImageName): PackedImage {
  return pack(recipes[name](architectureHere()));
}

/** Writes the image's archive into the folder, unless it is there. Returns its path. */
export async function ensureArchive(directory: string, name: string, image: Image): Promise<string> {
  const packed = pack(image);
  const file = `${name}-${packed.manifest.digest.slice("sha256:".length, "sha256:".length + 12)}.tar`;
  const path = join(directory, file);
  if (await exists(path)) return path;
  // Written to a temporary file and renamed, so that concurrent builds never expose a partial archive.
  const part = `${path}.${process.pid}.part`;
  const handle = await open(part, "w");
  try {
    for (const piece of layoutArchive(image, packed)) await handle.writeFile(piece);
  } finally {
    await handle.close();
  }
  renameDurably(part, path);
  await removeOlder(directory, name, file);
  return path;
}

/** Removes the image's archives that were built with another busybox or another version of this package. */
async function removeOlder(directory: string, name: string, current: string): Promise<void> {
  const archives = new RegExp(`^${name}-[0-9a-f]+\\.tar$`);
  const older = (await readdir(directory)).filter((file) => archives.test(file) && file !== current);
  for (const file of older) await rm(join(directory, file), { force: true });
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

/** This machine's architecture. Throws AppError `images.processor` if it is not supported. */
export function architectureHere(): Architecture {
  if (process.arch === "x64") return "amd64";
  if (process.arch === "arm64") return "arm64";
  throw new AppError("images.processor", `no image can be built for ${process.arch}, only for x64 and arm64`);
}
