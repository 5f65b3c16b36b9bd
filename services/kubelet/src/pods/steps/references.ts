// Fetches the ConfigMaps and Secrets that a container's environment references, when the container starts.
import type { ConfigMap, Container, Pod, Secret } from "@keelson/api";
import type { References } from "@keelson/pods";
import type { ExecutorWorld } from "../executor-world.ts";

type World = Pick<ExecutorWorld, "objects">;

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

/** Fetches the pod's image pull secrets, skipping missing ones. */
export async function fetchPullSecrets({ objects }: World, { metadata, spec }: Pod): Promise<readonly Secret[]> {
  const found: Secret[] = [];
  for (const { name = "" } of spec?.imagePullSecrets ?? []) {
    const secret = await objects.read(metadata?.uid ?? "", "secrets", `${metadata?.namespace}/${name}`);
    if (secret !== undefined) found.push(secret);
  }
  return found;
}
