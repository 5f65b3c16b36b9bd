// What an operation of Helm did to a cluster, and what a plan said that it would do, as comparable lines.
import { createNodeClock } from "@keelson/adapters/node";
import { type JsonObject, type KubeObject, resourceId, textAt } from "@keelson/api";
import { type ApiClient, listCluster } from "@keelson/control";
import { withoutBookkeeping } from "@keelson/history";
import type { Report } from "@keelson/plan/report";

/** Objects by `KIND NAMESPACE/NAME`. */
export type State = ReadonlyMap<string, KubeObject>;

/** Controllers write these on their own. */
const bookkeeping =
  /^(?:events|endpoints|endpointslices|leases|ipaddresses|controllerrevisions|persistentvolumes|nodes)(?:\.|$)/;

/** Lists the whole cluster. */
export async function observe(client: ApiClient): Promise<State> {
  const state = new Map<string, KubeObject>();
  await listCluster(client, {
    clock: createNodeClock(),
    select: (type) => (bookkeeping.test(resourceId(type)) ? undefined : type),
    onPage: ({ kind }, objects) => {
      for (const one of objects as readonly KubeObject[])
        state.set(`${kind} ${one.metadata.namespace ?? ""}/${one.metadata.name}`, one);
    },
  });
  return state;
}

/** Returns a line for each object that was created, updated or deleted, and for each workload whose pods came or went. */
export function differences(before: State, after: State): readonly string[] {
  const facts = [...new Set([...before.keys(), ...after.keys()])].flatMap((key) => {
    const [old, now] = [before.get(key), after.get(key)];
    const object = now ?? old;
    const isGone = now === undefined || now.metadata.deletionTimestamp !== undefined;
    const isNew = now !== undefined && now.metadata.uid !== old?.metadata.uid;
    if (object === undefined || isIgnored(object)) return [];
    if (object.kind === "Pod") return isGone || isNew ? podFacts(object, now === undefined ? before : after) : [];
    if (old === undefined || now === undefined || isGone) return `${key} ${old === undefined ? "created" : "deleted"}`;
    return contentOf(old) === contentOf(now) ? [] : `${key} updated`;
  });
  return [...new Set(facts)];
}

function isIgnored(object: KubeObject): boolean {
  const { kind, metadata } = object;
  const isHook = metadata.annotations?.["helm.sh/hook"] !== undefined && /^(?:Job|Pod)$/.test(kind ?? "");
  const isAutomatic = metadata.labels?.["kube-aggregator.kubernetes.io/automanaged"] !== undefined;
  const isOfNamespace = /^(?:ServiceAccount\/default|ConfigMap\/kube-root-ca\.crt)$/.test(`${kind}/${metadata.name}`);
  // The controller manager copies the rules of other roles into an aggregated one.
  const isAggregated = "aggregationRule" in object && metadata.labels?.["kubernetes.io/bootstrapping"] !== undefined;
  return (
    isHook ||
    isAutomatic ||
    isOfNamespace ||
    isAggregated ||
    kind === "ReplicaSet" ||
    textAt(object as JsonObject, "type") === "helm.sh/release.v1"
  );
}

function podFacts(pod: KubeObject, state: State): readonly string[] {
  const keyOfOwner = ({ metadata }: KubeObject): string =>
    `${metadata.ownerReferences?.[0]?.kind} ${metadata.namespace}/${metadata.ownerReferences?.[0]?.name}`;
  const owner = state.get(keyOfOwner(pod));
  if (keyOfOwner(pod).startsWith("Job ") && (owner === undefined || isIgnored(owner))) return [];
  return [`${keyOfOwner(owner?.kind === "ReplicaSet" ? owner : pod)} has other pods`];
}

function contentOf(object: KubeObject): string {
  const { metadata, ...rest } = withoutBookkeeping(object as JsonObject, { hasStatus: false }) as KubeObject;
  const { "deployment.kubernetes.io/revision": _, ...annotations } = metadata.annotations ?? {};
  return JSON.stringify([rest, metadata.labels, annotations]);
}

/**
 * Returns the harm that an operation was seen to do. `interrupted` has the Services that lost their last endpoint. One that the
 * operation itself removes does not count.
 */
export function harmsOf(before: State, after: State, interrupted: readonly string[]): readonly string[] {
  const isGone = (key: string): boolean => after.get(key)?.metadata.deletionTimestamp !== undefined || !after.has(key);
  const keysOf = (state: State, kind: string): readonly string[] =>
    [...state.keys()].filter((key) => key.startsWith(`${kind} `));
  const hasLostClass = (key: string): boolean => {
    const classKey = `IngressClass /${textAt(after.get(key) as JsonObject, "spec", "ingressClassName")}`;
    return before.has(classKey) && isGone(classKey);
  };
  return [
    ...interrupted.flatMap((name) => (isGone(`Service ${name}`) ? [] : `Service ${name} had no ready endpoint`)),
    ...keysOf(before, "PersistentVolumeClaim").flatMap((key) => (isGone(key) ? `${key} is deleted` : [])),
    ...keysOf(after, "Ingress").flatMap((key) => (hasLostClass(key) ? `${key} has lost its class` : [])),
  ];
}

/** Returns the same lines as `differences`, from a plan. */
export function predicted({ objects, pods }: Report): readonly string[] {
  const keyOf = ({ object }: { readonly object: Report["objects"][number]["object"] }): string =>
    `${object.kind} ${object.namespace}/${object.name}`;
  return [...objects.map((one) => `${keyOf(one)} ${one.action}`), ...pods.map((one) => `${keyOf(one)} has other pods`)];
}
