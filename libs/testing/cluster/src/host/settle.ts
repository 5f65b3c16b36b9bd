// Waits until a new cluster has the objects that tests take for granted, so that the tag `start` has them too.
import { setTimeout as sleep } from "node:timers/promises";
import { childAt, objectsAt } from "@keelson/api";
import { emptyBytes, utf8 } from "@keelson/base";
import type { WatchCache } from "@keelson/service-apiserver";
import { quietMs, quietRoundsMax } from "./limits.ts";
import { waitFor } from "./wait.ts";

export async function settle(cache: WatchCache, nodes: number | undefined): Promise<void> {
  await waitFor(() => [
    ...missing(cache, "services/endpoints", ["default/kubernetes"]),
    ...missing(cache, "endpointslices", ["default/kubernetes"]),
    ...(nodes === undefined ? [] : missingOfControllers(cache, nodes)),
  ]);
  for (let round = 0, seen = 0; round < quietRoundsMax && seen !== cache.revision; round++) {
    seen = cache.revision;
    await sleep(quietMs);
  }
}

function missingOfControllers(cache: WatchCache, nodes: number): string[] {
  const all = (resource: string) =>
    [...cache.collection(resource).objects.range(emptyBytes, undefined)].map(([, { object }]) => object);
  const inEach = (name: string): string[] => all("namespaces").map(({ metadata }) => `${metadata.name}/${name}`);
  const usable = all("minions").filter((node) => objectsAt(childAt(node, "spec"), "taints").length === 0);
  const emptyRoles = all("clusterroles").filter(
    (role) => role["aggregationRule"] !== undefined && objectsAt(role, "rules").length === 0,
  );
  return [
    ...missing(cache, "serviceaccounts", inEach("default")),
    ...missing(cache, "configmaps", inEach("kube-root-ca.crt")),
    ...(usable.length < nodes ? [`${nodes - usable.length} nodes are not ready`] : []),
    ...emptyRoles.map(({ metadata }) => `the ClusterRole ${metadata.name} has no rules`),
  ];
}

function missing(cache: WatchCache, resource: string, names: readonly string[]): string[] {
  const { objects } = cache.collection(resource);
  return names
    .filter((name) => objects.get(utf8(`/registry/${resource}/${name}`)) === undefined)
    .map((name) => `${resource}/${name} does not exist`);
}
