// Fetches the ConfigMaps and Secrets that a container's environment references, when the container starts.
import type { ConfigMap, Container, FileKeySelector, Pod, Secret } from "@keelson/api";
import type { References } from "@keelson/pods";
import type { ExecutorWorld } from "../executor-world.ts";

type World = Pick<ExecutorWorld, "objects" | "volumes">;

/** Throws AppError if the API is unavailable, so that an optional object is not mistaken for a missing one. */
export async function fetchReferences({ objects }: World, pod: Pod, container: Container): Promise<References> {
  const { namespace = "", uid = "" } = pod.metadata ?? {};
  const maps = new Map<string, ConfigMap>();
  const secrets = new Map<string, Secret>();
  const sources = [...(container.env ?? []).map(({ valueFrom }) => ({ map: valueFrom?.configMapKeyRef?.name, secret: valueFrom?.secretKeyRef?.name })),
    ...(container.envFrom ?? []).map((from) => ({ map: from.configMapRef?.name, secret: from.secretRef?.name }))]; // prettier-ignore
  for (const name of new Set(sources.flatMap(({ map }) => map ?? []))) {
    const found = await objects.read(uid, "configmaps", `${namespace}/${name}`);
    if (found !== undefined) maps.set(name, found);
  }
  for (const name of new Set(sources.flatMap(({ secret }) => secret ?? []))) {
    const found = await objects.read(uid, "secrets", `${namespace}/${name}`);
    if (found !== undefined) secrets.set(name, found);
  }
  return { configMap: (name) => maps.get(name), secret: (name) => secrets.get(name) };
}

/** Reads the files that the container's variables come from. Throws AppError if one cannot be used. */
export async function fetchEnvFiles(
  { volumes }: World,
  pod: Pod,
  { env = [] }: Container,
): Promise<(selector: FileKeySelector) => string | undefined> {
  const texts = new Map<string, string | undefined>();
  const keyOf = ({ volumeName, path }: FileKeySelector): string => `${volumeName}/${path}`;
  for (const selector of env.flatMap(({ valueFrom }) => valueFrom?.fileKeyRef ?? []))
    if (!texts.has(keyOf(selector))) texts.set(keyOf(selector), await volumes.envFile(pod, selector));
  return (selector) => texts.get(keyOf(selector));
}

/** Fetches the pod's image pull secrets. `missing` has the names of those that do not exist. */
export async function fetchPullSecrets(
  world: World,
  pod: Pod,
): Promise<{ readonly found: readonly Secret[]; readonly missing: readonly string[] }> {
  const { metadata, spec } = pod;
  const found: Secret[] = [];
  const missing: string[] = [];
  for (const { name = "" } of spec?.imagePullSecrets ?? []) {
    if (name === "") continue;
    const secret = await world.objects.read(metadata?.uid ?? "", "secrets", `${metadata?.namespace}/${name}`);
    if (secret === undefined) missing.push(name);
    else found.push(secret);
  }
  return { found, missing };
}
