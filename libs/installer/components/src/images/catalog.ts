// What the cluster holds about images: a ConfigMap that lists the loaded archives, a Secret with the registries file, and an
// annotation with which each node reports what it has applied.
import { type ConfigMap, type Node, resources } from "@keelson/api";
import { AppError, tryParseJson } from "@keelson/base";
import type { ApiClient, ApiFailure } from "@keelson/control";
import { archivesMax } from "./limits.ts";
import { normalizeReference } from "./reference.ts";
import type { Registries } from "./registries-file.ts";

export type ImageArchive = {
  /** SHA-256, in hex. */
  readonly digest: string;
  /** Of its images, as the archive spells them. */
  readonly names: readonly string[];
  /** The normalized names that it provides: those that were not removed or loaded again since. */
  readonly references: readonly string[];
  readonly sizeBytes: number;
  /** Of the nodes that can run its images. Absent in an entry of an earlier release. */
  readonly architectures?: readonly string[];
  readonly loadedAt: string;
};

/** An empty text means success, and any other is the error. */
export type NodeImageReport = {
  /** By the first 12 digits of the digest. */
  readonly archives?: Readonly<Record<string, string>>;
  readonly registries?: { readonly version: string; readonly problem: string };
};

/** `version` is the Secret's resourceVersion. */
export type StoredRegistries = Registries & { readonly version: string };

/** What a node reports of an archive that it does not import. It is no failure. */
export const otherArchitecture = "the images are for another architecture";

export const reportAnnotation = "keelson.dev/images";
const namespace = "kube-system";
const [catalogName, registriesName] = ["keelson-images", "keelson-registries"];
const conflictsMax = 10;

export function reportOf(node: Node): NodeImageReport {
  return parseJson<NodeImageReport>(node.metadata?.annotations?.[reportAnnotation]) ?? {};
}

/** Oldest first. */
export async function readCatalog(client: ApiClient): Promise<readonly ImageArchive[]> {
  return archivesIn(await getCatalog(client));
}

/** Throws what `change` throws, or AppError `images.refused`. */
export async function changeCatalog(
  client: ApiClient,
  change: (archives: readonly ImageArchive[]) => readonly ImageArchive[],
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const stored = await getCatalog(client);
    const archives = change(archivesIn(stored)).filter(({ references }) => references.length > 0);
    if (archives.length > archivesMax)
      throw new AppError("images.refused", `at most ${archivesMax} archives can be loaded; see keelson image remove`);
    const object = {
      metadata: { name: catalogName, namespace },
      ...stored,
      data: { archives: JSON.stringify(archives, undefined, 1) },
    };
    const written = await (stored === undefined
      ? client.create(resources.configmaps, object)
      : client.update(resources.configmaps, object));
    if (written.ok) return;
    if (written.status.code !== 409 || attempt === conflictsMax) throw refused(written.status);
  }
}

/** The new archive takes its names over from earlier ones. */
export function withArchive(
  archives: readonly ImageArchive[],
  added: Omit<ImageArchive, "references">,
): readonly ImageArchive[] {
  const references = [...new Set(added.names.map(normalizeReference))];
  const earlier = archives.map((one) => ({
    ...one,
    references: one.references.filter((name) => !references.includes(name)),
  }));
  return [...earlier, { ...added, references }];
}

export async function readRegistries(client: ApiClient): Promise<StoredRegistries | undefined> {
  const found = await client.get(resources.secrets, `${namespace}/${registriesName}`);
  if (!found.ok && found.status.code !== 404) throw refused(found.status);
  if (!found.ok) return undefined;
  const registries = parseJson<Registries>(
    Buffer.from(found.object.data?.["registries.json"] ?? "", "base64").toString(),
  );
  if (registries?.mirrors !== undefined && registries.configs !== undefined)
    return { ...registries, version: found.object.metadata.resourceVersion ?? "" };
  throw new AppError(
    "images.registries",
    `the Secret ${namespace}/${registriesName} is damaged; run keelson image registries FILE`,
  );
}

/** Undefined removes the file. */
export async function writeRegistries(client: ApiClient, registries: Registries | undefined): Promise<void> {
  const key = `${namespace}/${registriesName}`;
  if (registries === undefined) {
    const deleted = await client.delete(resources.secrets, key);
    if (!deleted.ok && deleted.status.code !== 404) throw refused(deleted.status);
    return;
  }
  const secret = {
    metadata: { name: registriesName, namespace },
    data: { "registries.json": Buffer.from(JSON.stringify(registries)).toString("base64") },
  };
  const created = await client.create(resources.secrets, secret);
  const written = !created.ok && created.status.code === 409 ? await client.update(resources.secrets, secret) : created;
  if (!written.ok) throw refused(written.status);
}

export function refused({ code, message }: ApiFailure): AppError {
  return new AppError(code === 403 ? "images.forbidden" : "images.refused", message);
}

async function getCatalog(client: ApiClient): Promise<ConfigMap | undefined> {
  const found = await client.get(resources.configmaps, `${namespace}/${catalogName}`);
  if (!found.ok && found.status.code !== 404) throw refused(found.status);
  return found.ok ? found.object : undefined;
}

/** A digest becomes a file name, and names become arguments of `ctr`. */
function archivesIn(catalog: ConfigMap | undefined): readonly ImageArchive[] {
  if (catalog === undefined) return [];
  const archives = parseJson<readonly (Partial<ImageArchive> | null)[]>(catalog.data?.["archives"]);
  const areNames = (names: unknown): boolean =>
    Array.isArray(names) && names.every((name) => typeof name === "string" && /^\w\S*$/.test(name));
  const isValid = (one: Partial<ImageArchive> | null): one is ImageArchive =>
    /^[0-9a-f]{64}$/.test(one?.digest ?? "") && areNames(one?.names) && areNames(one?.references);
  if (Array.isArray(archives) && archives.every(isValid))
    return archives.map((one) => ({ ...one, references: one.references.map(normalizeReference) }));
  throw new AppError(
    "images.refused",
    `the ConfigMap ${namespace}/${catalogName} is damaged; undo its last change, or delete it`,
  );
}

function parseJson<T>(text: string | undefined): T | undefined {
  return (tryParseJson(text) ?? undefined) as T | undefined;
}
