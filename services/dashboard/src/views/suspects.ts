// Picks the objects that look unhealthy in the tables, with each pod counted under its workload. Pure.
import { textAt } from "@keelson/api";
import { type KindInfo, kindOfOwner, type Target } from "../cluster/kinds.ts";
import type { Row, Table } from "../cluster/table.ts";

export type Suspect = {
  readonly target: Target;
  /** Its unhealthy pods. */
  readonly pods: number;
  /** The oldest of those, or the object itself. */
  readonly sample: Target;
  /** Changes when the explanation may. */
  readonly signature: string;
};

export type Survey = {
  readonly tables: ReadonlyMap<string, Pick<Table, "rows" | "cell"> & Partial<Pick<Table, "remaining">>>;
  readonly kinds: readonly KindInfo[];
  readonly namespace: string;
  readonly nowMs: number;
};

/** An object may take this long to start or to stop. */
const patienceMs = 30_000;
/** A pod may wait this long for a node. */
const schedulingPatienceMs = 5_000;

/** Nodes first, then by the number of unhealthy pods. */
export function findSuspects({ tables, kinds, namespace, nowMs }: Survey): readonly Suspect[] {
  const found = new Map<string, Suspect & { readonly createdMs: number }>();
  for (const [resource, table] of tables) {
    for (const row of table.rows.values()) {
      if (row.health !== "failed" && row.health !== "pending") continue;
      const isPod = resource === "pods";
      const isElsewhere = resource === "namespaces" && namespace !== "" && row.name !== namespace;
      const isCordoned = resource === "nodes" && row.health === "pending";
      const waitMs = isPod && table.cell(row, "Node") === "<none>" ? schedulingPatienceMs : patienceMs;
      const isPassing = row.health === "pending" || row.deletionMs !== undefined;
      const isRecent = isPassing && nowMs - (row.deletionMs ?? row.createdMs) < waitMs;
      if (isElsewhere || isCordoned || isRecent) continue;
      const own = { resource, namespace: row.namespace, name: row.name };
      const target = (isPod ? workloadOf(row, kinds, tables) : undefined) ?? own;
      const key = `${target.resource}/${target.namespace}/${target.name}`;
      const earlier = found.get(key);
      const isSample = earlier === undefined || (isPod && (earlier.pods === 0 || row.createdMs < earlier.createdMs));
      found.set(key, {
        ...(isSample ? { sample: own, createdMs: row.createdMs, signature: `${row.uid} ${row.health}` } : earlier),
        target,
        pods: (earlier?.pods ?? 0) + (isPod ? 1 : 0),
      });
    }
  }
  const rank = ({ target, pods }: Suspect): number => (target.resource === "nodes" ? Number.MAX_SAFE_INTEGER : pods);
  return [...found.values(), ...servicesWithoutPods(tables, nowMs)].sort((a, b) => rank(b) - rank(a));
}

function servicesWithoutPods(tables: Survey["tables"], nowMs: number): readonly Suspect[] {
  const [services, pods] = [tables.get("services"), tables.get("pods")];
  if (services === undefined || pods?.remaining !== 0) return [];
  // The pods of one workload have the same labels, which keeps these sets small.
  const labelsByNamespace = new Map<string, Set<string>>();
  for (const { namespace, labels, health, deletionMs } of pods.rows.values())
    if (health !== "done" && deletionMs === undefined)
      labelsByNamespace.set(namespace, (labelsByNamespace.get(namespace) ?? new Set()).add(labels));
  return [...services.rows.values()].flatMap((row) => {
    const selector = services.cell(row, "Selector");
    if (!selector.includes("=") || nowMs - row.createdMs < patienceMs) return [];
    const wanted = selector.split(",").map((label) => ` ${label} `);
    const all = labelsByNamespace.get(row.namespace) ?? new Set();
    if (all.values().some((labels) => wanted.every((label) => ` ${labels} `.includes(label)))) return [];
    const target = { resource: "services", namespace: row.namespace, name: row.name };
    return { target, pods: 0, sample: target, signature: `${row.uid} ${selector}` };
  });
}

/** A Deployment names its ReplicaSets after itself and the hash that their pods have as a label. */
function workloadOf(pod: Row, kinds: readonly KindInfo[], tables: Survey["tables"]): Target | undefined {
  const kind = kindOfOwner(kinds, pod.owner);
  if (kind?.isNamespaced !== true || pod.deletionMs !== undefined) return undefined;
  const { namespace } = pod;
  const name = textAt(pod.owner, "name");
  const hash = /(?:^| )pod-template-hash=(\S+)/.exec(pod.labels)?.[1];
  const deployment =
    kind.id === "replicasets.apps" && name.endsWith(`-${hash}`) ? name.slice(0, name.lastIndexOf("-")) : "";
  return tables.get("deployments.apps")?.rows.has(`${namespace}/${deployment}`) === true
    ? { resource: "deployments.apps", namespace, name: deployment }
    : { resource: kind.id, namespace, name };
}
