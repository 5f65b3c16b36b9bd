// Finds the images of a Docker or OCI archive as containerd will, and checks that they are whole, so that no archive is
// stored on which every node would fail. containerd prefers the OCI layout where an archive has both formats.
import { isJsonObject, type JsonObject } from "@keelson/api";
import { type ArchiveFiles, invalidArchive } from "./archive-files.ts";
import { indexDepthMax } from "./limits.ts";
import { normalizeReference } from "./reference.ts";

export type ArchivedImage = {
  readonly names: readonly string[];
  /** Those for which all of its content is there, such as `linux/amd64`. */
  readonly platforms: readonly string[];
};

export type Inspection = {
  readonly images: readonly ArchivedImage[];
  /** The file that lists the images, with its contents if all of them had this name. */
  readonly renamed: (name: string) => { readonly path: string; readonly document: unknown };
};

const nameAnnotation = "io.containerd.image.name";

/** Throws AppError `images.archive`. */
export function inspectArchive(files: ArchiveFiles): Promise<Inspection> {
  if (files.has("oci-layout")) return inspectLayout(files);
  if (files.has("manifest.json")) return inspectDockerArchive(files);
  throw invalidArchive("the tar file holds no image");
}

async function inspectDockerArchive(files: ArchiveFiles): Promise<Inspection> {
  const entries = listOf(await files.json("manifest.json")).map(objectOf);
  const images: ArchivedImage[] = [];
  for (const entry of entries) {
    const config = objectOf(await files.json(textOf(entry["Config"])));
    const layers = listOf(entry["Layers"]).map(textOf);
    const expected = diffIdsOf(config, layers.length);
    for (const [i, layer] of layers.entries())
      if ((await files.digest(layer, "decompressed")) !== expected[i]) throw damaged(layer);
    images.push({
      names: listOf(entry["RepoTags"]).map(textOf).map(normalizeReference),
      platforms: [platformOf(config)],
    });
  }
  const named = (name: string) => entries.map((entry) => ({ ...entry, RepoTags: [name] }));
  return { images, renamed: (name) => ({ path: "manifest.json", document: named(name) }) };
}

async function inspectLayout(files: ArchiveFiles): Promise<Inspection> {
  if (objectOf(await files.json("oci-layout"))["imageLayoutVersion"] !== "1.0.0")
    throw invalidArchive("the archive is not an OCI layout of version 1.0.0");
  const index = objectOf(await files.json("index.json"));
  const descriptors = listOf(index["manifests"]).map(objectOf);
  const images: ArchivedImage[] = [];
  for (const descriptor of descriptors) {
    const annotations = objectOf(descriptor["annotations"]);
    const name = textOf(annotations[nameAnnotation] ?? annotations["org.opencontainers.image.ref.name"]);
    const names = /[/:@]/.test(name) ? [name] : []; // anything else is only a tag
    images.push({ names, platforms: await platformsIn(files, descriptor, indexDepthMax) });
  }
  const named = (name: string) => descriptors.map((one) => ({ ...one, annotations: { [nameAnnotation]: name } }));
  return { images, renamed: (name) => ({ path: "index.json", document: { ...index, manifests: named(name) } }) };
}

/** Docker saves the index of all platforms with the content of only some. */
async function platformsIn(files: ArchiveFiles, descriptor: JsonObject, depth: number): Promise<readonly string[]> {
  const manifest = objectOf(await files.json(await verified(files, descriptor)));
  if (manifest["manifests"] !== undefined && depth > 0) {
    const platforms = new Set<string>();
    const children = new Map(listOf(manifest["manifests"]).map((child) => [pathOf(child), objectOf(child)]));
    for (const [path, child] of children)
      for (const platform of files.has(path) ? await platformsIn(files, child, depth - 1) : []) platforms.add(platform);
    return [...platforms];
  }
  const layers = listOf(manifest["layers"]).map(objectOf);
  const isRunnable = layers.every(({ mediaType }) =>
    /\.image\.(layer|rootfs)\..*tar([.+](gzip|zstd))?$/.test(textOf(mediaType)),
  );
  if (!isRunnable || ![manifest["config"], ...layers].every((blob) => files.has(pathOf(blob)))) return [];
  const config = objectOf(await files.json(await verified(files, manifest["config"])));
  diffIdsOf(config, layers.length);
  for (const layer of layers) await verified(files, layer);
  return [platformOf(config)];
}

/** The path of a blob, whose bytes match its digest. */
async function verified(files: ArchiveFiles, descriptor: unknown): Promise<string> {
  const path = pathOf(descriptor);
  if ((await files.digest(path, "stored")) !== objectOf(descriptor)["digest"]) throw damaged(path);
  return path;
}

function pathOf(descriptor: unknown): string {
  return `blobs/${textOf(objectOf(descriptor)["digest"]).replace(":", "/")}`;
}

function diffIdsOf(config: JsonObject, layers: number): readonly unknown[] {
  const diffIds = listOf(objectOf(config["rootfs"])["diff_ids"]);
  if (diffIds.length !== layers)
    throw invalidArchive("an image in the archive has other layers than its configuration lists");
  return diffIds;
}

/** containerd takes an image that names no platform for its own. */
function platformOf(config: JsonObject): string {
  return `${textOf(config["os"]) || "linux"}/${textOf(config["architecture"])}`;
}

function damaged(path: string): Error {
  return invalidArchive(`${JSON.stringify(path)} in the archive is damaged: its digest differs`);
}

function objectOf(value: unknown): JsonObject {
  return isJsonObject(value) ? value : {};
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}
