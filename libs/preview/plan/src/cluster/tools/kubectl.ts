// The writes of `kubectl apply`, with `--prune`, and of `kubectl delete`.
import { lastAppliedAnnotation, resourceId, type ResourceType } from "@keelson/api";
import { AppError } from "@keelson/base";
import { inParallel } from "@keelson/control";
import type { Apply, Change, Prune } from "../../change.ts";
import {
  lastOfEach,
  readLive,
  type Subject,
  subjectKey,
  subjectOfManifest,
  subjectOfTarget,
  tryDelete,
  tryWrite,
} from "../dry-runs.ts";
import type { WriteMethod } from "../write-methods.ts";
import type { Existing } from "./lists.ts";
import { annotationOf, asPruned, type ToolCluster, type ToolWrites } from "./tool.ts";

/** What `--prune` looks at without `--prune-allowlist`. kubectl prunes the cluster-scoped ones even with `-n`. */
const prunedByDefault: NonNullable<Prune["kinds"]> = Object.entries({
  "": "ConfigMap Endpoints PersistentVolumeClaim Pod ReplicationController Secret Service Namespace PersistentVolume",
  batch: "Job CronJob",
  "networking.k8s.io": "Ingress",
  apps: "DaemonSet Deployment ReplicaSet StatefulSet",
}).flatMap(([group, kinds]) => kinds.split(" ").map((kind) => ({ group, kind })));

/** Returns the writes of an apply: its objects in their order, and then the pruned ones. */
export async function applyWrites(cluster: ToolCluster, change: Apply): Promise<ToolWrites> {
  const { serverSide, fieldManager = serverSide ? "kubectl" : "kubectl-client-side-apply" } = change;
  const method: WriteMethod = serverSide
    ? { kind: "server-side", fieldManager, isForced: serverSide.isForced }
    : { kind: "client-side", fieldManager };
  const all = change.objects.map((manifest) => ({
    ...subjectOfManifest(cluster.discovery, change, manifest),
    manifest,
  }));
  const applied = await inParallel(lastOfEach(all), async ({ manifest, ...subject }) =>
    tryWrite(cluster, await readLive(cluster.send, subject), { manifest, method }),
  );
  const pruned = change.prune === undefined ? [] : await prunedObjects(cluster, change.prune, applied);
  return { writes: [...applied, ...asPruned(await inParallel(pruned, (one) => tryDelete(cluster, one)))], caveats: [] };
}

/** kubectl prunes what an earlier client-side apply wrote, and looks only into the namespaces of this apply's objects. */
async function prunedObjects(
  cluster: ToolCluster,
  prune: Prune,
  applied: readonly Subject[],
): Promise<readonly Subject[]> {
  const namespaces = [...new Set(applied.map(({ namespace }) => namespace))].filter((name) => name !== "");
  const lists = (prune.kinds ?? prunedByDefault).flatMap(({ group, kind }) => {
    const type = cluster.discovery.resources.find((one) => one.group === group && one.kind === kind);
    if (type === undefined && prune.kinds !== undefined)
      throw new AppError("plan.invalid", `the cluster has no kind "${kind}" in the group "${group || "core"}"`);
    if (type === undefined) return [];
    return (type.namespaced ? namespaces : [""]).map((namespace) => ({ type, namespace, selector: prune.selector }));
  });
  const named = new Set(applied.map(subjectKey));
  const selected = (await inParallel(lists, (list) => selectObjects(cluster, list))).flat();
  return selected
    .filter((one) => annotationOf(one.live, lastAppliedAnnotation) !== "" && !named.has(subjectKey(one)))
    .map(({ type, namespace, name }) => ({ type, namespace, name }));
}

type Deletion = Extract<Change, { kind: "delete" | "delete-manifests" | "delete-selected" }>;

/** Returns the writes of a deletion. An object that does not exist is a rejection, as it is an error of kubectl. */
export async function deleteWrites(cluster: ToolCluster, change: Deletion): Promise<ToolWrites> {
  const subjects = lastOfEach(await deletedObjects(cluster, change));
  return { writes: await inParallel(subjects, (subject) => tryDelete(cluster, subject)), caveats: [] };
}

async function deletedObjects(cluster: ToolCluster, change: Deletion): Promise<readonly Subject[]> {
  const { discovery } = cluster;
  if (change.kind === "delete") return change.targets.map((target) => subjectOfTarget(discovery, target));
  if (change.kind === "delete-manifests")
    return change.objects.map((object) => subjectOfManifest(discovery, change, object));
  const lists = change.resources.map((resource) =>
    subjectOfTarget(discovery, { resource, namespace: change.namespace, name: "" }),
  );
  const selected = await inParallel(lists, (list) => selectObjects(cluster, { ...list, selector: change.selector }));
  return selected.flat().map(({ type, namespace, name }) => ({ type, namespace, name }));
}

/** Lists only metadata. Throws AppError `plan.unlisted`, because a plan that missed a deletion would look harmless. */
async function selectObjects(
  { list }: ToolCluster,
  { type, namespace, selector }: { readonly type: ResourceType; readonly namespace: string; readonly selector: string },
): Promise<readonly Existing[]> {
  const objects = await list(type, { namespace, selector });
  if (objects === undefined)
    throw new AppError("plan.unlisted", `this plan needs the list of ${resourceId(type)}, which the cluster refuses`);
  return objects;
}
