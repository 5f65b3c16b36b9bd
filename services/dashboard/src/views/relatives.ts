// The objects around one object: its owners, what it owns, and what it uses or selects.
import {
  controllerReference,
  type JsonObject,
  type Labels,
  listAt,
  objectAt,
  selectorMatches,
  selectorOfSet,
  textAt,
} from "@keelson/api";
import { hasStatus } from "@keelson/control";
import { orElse } from "../cluster/api.ts";
import { type Health, stateOf } from "../cluster/health.ts";
import { kindOfOwner, type Target } from "../cluster/kinds.ts";
import type { Row, Table } from "../cluster/table.ts";
import type { User } from "../cluster/user.ts";
import { relativesMax } from "../limits.ts";
import { type Operation, poll } from "../operation.ts";
import { lastVersion, type ObjectParameters, podSpecOf } from "./object.ts";

export type Relative = { readonly target: Target; readonly health: Health; readonly depth: number };

export type Relatives = {
  /** The owner tree in reading order: the owners, the object itself, and what it owns. */
  readonly tree: readonly Relative[];
  /** What it refers to, the pods that it selects, or the pods on it. */
  readonly linked: readonly Relative[];
  readonly isTruncated: boolean;
  /** The kinds that the user may not list. */
  readonly forbidden: readonly string[];
};

/** What built-in controllers create, by the owner's kind. An operator can create any of them. */
const ownedKinds: Readonly<Record<string, readonly string[]>> = {
  "deployments.apps": ["replicasets.apps", "pods"],
  "replicasets.apps": ["pods"],
  replicationcontrollers: ["pods"],
  "statefulsets.apps": ["pods", "persistentvolumeclaims"],
  "daemonsets.apps": ["pods"],
  "cronjobs.batch": ["jobs.batch", "pods"],
  "jobs.batch": ["pods"],
  services: ["endpointslices.discovery.k8s.io", "pods"],
  nodes: ["pods"],
};
const ownedByOperators = [
  ...["deployments.apps", "statefulsets.apps", "daemonsets.apps", "replicasets.apps", "jobs.batch"],
  ...["pods", "services", "configmaps", "secrets", "persistentvolumeclaims"],
];
const depthMax = 6;

export const relatives: Operation<ObjectParameters, Relatives> = async (context, parameters) => {
  const { user, signal } = context;
  const { target } = parameters;
  const { at } = await lastVersion(user, parameters);
  const isCustom = /\..+\./.test(target.resource) && !target.resource.endsWith(".k8s.io");
  const tables = new Map<string, Table>();
  for (const id of isCustom ? ownedByOperators : (ownedKinds[target.resource] ?? []))
    tables.set(id, user.table(await user.kind(id), target.namespace, at, signal));
  await Promise.all(tables.values().map((table) => table.settled()));
  await poll(context, { at: parameters.at, intervalMs: 2_000 }, async () => {
    const failed = [...tables].filter(([, { error }]) => error !== undefined);
    for (const [, { error }] of failed) if (!hasStatus(error, 403)) throw error;
    const forbidden = failed.map(([id]) => id);
    const { object } = await lastVersion(user, parameters);
    const owners = await ownersOf(user, target, object, at);
    const own = { target, health: stateOf(target.resource, object).health, depth: owners.length };
    const tree = [...owners, own, ...descendantsOf(tables, textAt(object, "metadata", "uid"), own.depth + 1)];
    const linked = [...referencesOf(target, object), ...podsOf(tables.get("pods"), target, object)];
    const isTruncated = Math.max(tree.length, linked.length) > relativesMax;
    return { tree: tree.slice(0, relativesMax), linked: linked.slice(0, relativesMax), isTruncated, forbidden };
  });
};

async function ownersOf(
  user: User,
  { namespace }: Target,
  object: JsonObject,
  at: number | undefined,
): Promise<readonly Relative[]> {
  const owners: Omit<Relative, "depth">[] = [];
  for (let owned: JsonObject | undefined = object; owned !== undefined && owners.length < depthMax;) {
    const reference = controllerReference(owned) ?? listAt(owned, "metadata", "ownerReferences")[0];
    const kind = kindOfOwner(await user.kinds(), reference);
    if (kind === undefined) break;
    const target: Target = {
      resource: kind.id,
      namespace: kind.isNamespaced ? namespace : "",
      name: textAt(reference, "name"),
    };
    owned = await orElse(user.object(target, at), undefined);
    owners.unshift({ target, health: owned === undefined ? "none" : stateOf(kind.id, owned).health });
  }
  return owners.map((owner, depth) => ({ ...owner, depth }));
}

function descendantsOf(tables: ReadonlyMap<string, Table>, root: string, firstDepth: number): readonly Relative[] {
  const all = tables.entries().flatMap(([resource, { rows }]) => rows.values().map((row) => ({ resource, row })));
  const byOwner = Map.groupBy(all, ({ row }) => textAt(row.owner, "uid"));
  const below = (uid: string, depth: number): Relative[] =>
    (depth > firstDepth + depthMax ? [] : (byOwner.get(uid) ?? []))
      .toSorted((a, b) => b.row.createdMs - a.row.createdMs)
      .flatMap(({ resource, row }) => [relativeOf(resource, row, depth), ...below(row.uid, depth + 1)]);
  return below(root, firstDepth);
}

function relativeOf(resource: string, { namespace, name, health }: Row, depth: number): Relative {
  return { target: { resource, namespace, name }, health, depth };
}

function podsOf(pods: Table | undefined, { resource, name }: Target, object: JsonObject): readonly Relative[] {
  const selector = selectorOfSet(
    resource === "services" ? (objectAt(object, "spec", "selector") as Labels) : undefined,
  );
  const isLinked = (row: Row): boolean =>
    resource === "nodes" ? pods?.cell(row, "Node") === name : selectorMatches(selector, row.labels);
  return [...(pods?.rows.values() ?? [])].filter(isLinked).map((row) => relativeOf("pods", row, 0));
}

function referencesOf({ namespace }: Target, object: JsonObject): readonly Relative[] {
  const spec = podSpecOf(object);
  const volumes = listAt(spec, "volumes");
  const containers = ["containers", "initContainers"].flatMap((list) => listAt(spec, list));
  const sources = containers.flatMap((one) => [
    ...listAt(one, "envFrom"),
    ...listAt(one, "env").map((env) => objectAt(env, "valueFrom")),
  ]);
  const fromSources = (kind: string): string[] =>
    sources.map((source) => textAt(source, `${kind}Ref`, "name") || textAt(source, `${kind}KeyRef`, "name"));
  const paths = listAt(object, "spec", "rules").flatMap((rule) => listAt(rule, "http", "paths"));
  const names: Readonly<Record<string, readonly string[]>> = {
    nodes: [textAt(spec, "nodeName")],
    persistentvolumes: [textAt(object, "spec", "volumeName")],
    serviceaccounts: [textAt(spec, "serviceAccountName")],
    configmaps: [...volumes.map((one) => textAt(one, "configMap", "name")), ...fromSources("configMap")],
    secrets: [...volumes.map((one) => textAt(one, "secret", "secretName")), ...fromSources("secret")],
    persistentvolumeclaims: volumes.map((one) => textAt(one, "persistentVolumeClaim", "claimName")),
    services: paths.map((path) => textAt(path, "backend", "service", "name")),
  };
  return Object.entries(names).flatMap(([resource, all]) =>
    [...new Set(all)]
      .filter((name) => name !== "")
      .map((name): Relative => {
        const isClusterScoped = resource === "nodes" || resource === "persistentvolumes";
        return { target: { resource, namespace: isClusterScoped ? "" : namespace, name }, health: "none", depth: 0 };
      }),
  );
}
