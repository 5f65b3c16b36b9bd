// The ConfigMaps and Secrets that a volume is made of, read before its files are.
import type { ConfigMap, Pod, Secret } from "@keelson/api";
import type { FilesSource, References } from "@keelson/pods";
import type { UsedObjects } from "./objects.ts";

/** Throws AppError if the API is unavailable, so that it is unknown whether an object exists. */
export async function sourceObjects(
  objects: UsedObjects,
  { metadata }: Pod,
  { sources }: FilesSource,
): Promise<References> {
  const { namespace = "", uid = "" } = metadata ?? {};
  const maps = new Map<string, ConfigMap | undefined>();
  const secrets = new Map<string, Secret | undefined>();
  for (const { configMap, secret } of sources) {
    const [map, key] = [configMap?.name, secret?.name];
    if (map !== undefined) maps.set(map, await objects.read(uid, "configmaps", `${namespace}/${map}`));
    if (key !== undefined) secrets.set(key, await objects.read(uid, "secrets", `${namespace}/${key}`));
  }
  return { configMap: (name) => maps.get(name), secret: (name) => secrets.get(name) };
}
