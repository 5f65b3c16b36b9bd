// The pod as seen by Pod Security controls, and message fragments that they share.
import type { Container, ObjectMeta, PodSpec, SecurityContext } from "@keelson/api";

/** The metadata and spec of a pod or of a pod template. */
export type SecuredPod = { readonly metadata: ObjectMeta; readonly spec: PodSpec };

/** `reason` is a short name; `detail` lists the containers and values. */
export type Violation = { readonly reason: string; readonly detail: string };

/** Init containers first, ephemeral ones last. */
export function containersOf({ spec }: SecuredPod): readonly Container[] {
  const ephemeral = (spec.ephemeralContainers ?? []) as readonly Container[];
  return [...(spec.initContainers ?? []), ...spec.containers, ...ephemeral];
}

export function plural(count: number, singular: string, many = `${singular}s`): string {
  return count === 1 ? singular : many;
}

export function quoted(names: Iterable<string>): string {
  return [...names].map((name) => `"${name}"`).join(", ");
}

/** `container "a"`, `containers "a", "b"`. */
export function nameContainers(containers: readonly Container[]): string {
  return `${plural(containers.length, "container")} ${quoted(containers.map(({ name }) => name))}`;
}

/** Deduplicates and sorts. */
export function sorted(values: Iterable<string>): readonly string[] {
  return [...new Set(values)].sort();
}

type Shared = Pick<
  SecurityContext,
  "appArmorProfile" | "runAsNonRoot" | "runAsUser" | "seLinuxOptions" | "seccompProfile" | "windowsOptions"
>;

/** Names where a pod-level or container-level field has a bad value, e.g. `pod and container "a"`. */
export function setters(
  pod: SecuredPod,
  isBad: (context: Shared) => boolean,
): { readonly text: string; readonly contexts: readonly Shared[] } {
  const own = pod.spec.securityContext as Shared | undefined;
  const podIsBad = own !== undefined && isBad(own);
  const bad = containersOf(pod).filter(
    ({ securityContext }) => securityContext !== undefined && isBad(securityContext),
  );
  const parts = [...(podIsBad ? ["pod"] : []), ...(bad.length === 0 ? [] : [nameContainers(bad)])];
  const contexts = [...(podIsBad ? [own] : []), ...bad.map(({ securityContext }) => securityContext as Shared)];
  return { text: parts.join(" and "), contexts };
}
