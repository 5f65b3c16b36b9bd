// The writes of `helm install`, `upgrade`, `rollback` and `uninstall`, as Helm 3.19 and 4.2 make them (`pkg/action` and
// `pkg/kube`). Where a write fails, Helm stops or skips the deletions; the plan goes on, to show what a retry would do.
import { inParallel } from "@keelson/control";
import type { ManifestObject } from "@keelson/control/manifests";
import type { HelmOperation } from "../../change.ts";
import { lastOfEach, readLive, subjectKey, tryWrite, type Write } from "../dry-runs.ts";
import type { WriteMethod } from "../write-methods.ts";
import { type Hook, HookRunner } from "./hooks.ts";
import {
  annotationItems,
  annotationOf,
  asPruned,
  caveatAbout,
  droppedFrom,
  listedOf,
  placeAll,
  type Placed,
  subjectsOf,
  type ToolCluster,
  type ToolWrites,
  tryRemovals,
  withMetadata,
} from "./tool.ts";

/** Helm marks the objects of a release with these annotations. */
export const releaseAnnotations = {
  name: "meta.helm.sh/release-name",
  namespace: "meta.helm.sh/release-namespace",
} as const;
/** With the value `keep`, this annotation protects an object from Helm's deletions. */
export const policyAnnotation = "helm.sh/resource-policy";

const fieldManager = "helm";
const leftover = { code: 409, message: "exists outside the current revision, so Helm 3 stops the rollback here" };

/** Returns the writes of the operation: definitions, namespace, hooks, the manifest's objects, removals, and hooks again. */
export async function helmWrites(cluster: ToolCluster, operation: HelmOperation): Promise<ToolWrites> {
  const { action, namespace, objects, definitions } = operation;
  const place = (manifests: readonly ManifestObject[], defined: readonly ManifestObject[]) =>
    placeAll(cluster.discovery, manifests, { namespace, definitions: defined });
  const wanted = lastOfEach(place(objects, definitions));
  const runner = new HookRunner(cluster, methodOf(operation, undefined));
  const hooksOf = (event: string, defined: readonly ManifestObject[]) =>
    helmHooks(place(operation.hooks, defined), [event]);
  const prepared = await prepare(cluster, operation, place([...definitions, ...namespaceOf(operation)], []));
  const before = await runner.run(hooksOf(`pre-${action}`, definitions));
  const previous = new Map(place(operation.previous, []).map((one) => [subjectKey(one), one.manifest]));
  const written = await inParallel(wanted, async ({ manifest, ...subject }) => {
    const method = methodOf(operation, previous.get(subjectKey(subject)));
    const read = await readLive(cluster.send, subject);
    const isLeftover = read.live !== undefined && !previous.has(subjectKey(subject));
    if (isLeftover && operation.rejectsLeftovers === true) return { ...read, refusal: leftover };
    return tryWrite(cluster, read, { manifest: ofRelease(manifest, operation), method });
  });
  const removals = await remove(cluster, operation, wanted);
  const after = await runner.run(hooksOf(`post-${action}`, [...definitions, ...operation.hooks, ...objects]));
  return {
    writes: [...prepared, ...before, ...written, ...removals.writes, ...after],
    caveats: [...runner.caveats(), ...caveatAbout(removals.kept, `Because of ${policyAnnotation}, Helm leaves behind`)],
  };
}

function methodOf({ method }: HelmOperation, previous: ManifestObject | undefined): WriteMethod {
  if (method === "patch") return { kind: "helm-patch", previous, fieldManager, isLenient: true };
  if (method === "replace") return { kind: "replace", fieldManager, isLenient: true };
  return { kind: "server-side", isForced: method === "forced-apply", fieldManager };
}

function namespaceOf({ createsNamespace, namespace }: HelmOperation): readonly ManifestObject[] {
  const object = { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } };
  return createsNamespace === true ? [withMetadata(object, "labels", { name: namespace })] : [];
}

/** A client-side install skips the definitions and the namespace if they exist. A server-side one applies them. */
async function prepare(
  cluster: ToolCluster,
  operation: HelmOperation,
  all: readonly Placed[],
): Promise<readonly Write[]> {
  const method = methodOf(operation, undefined);
  const writes = await inParallel(lastOfEach(all), async ({ manifest, ...subject }) => {
    const read = await readLive(cluster.send, subject);
    const isSkipped = read.live !== undefined && (method.kind !== "server-side" || manifest.kind === "Namespace");
    return isSkipped ? [] : [await tryWrite(cluster, read, { manifest, method })];
  });
  return writes.flat();
}

/** Returns the manifest with the marks of its release. */
export function ofRelease(
  manifest: ManifestObject,
  { release, namespace }: Pick<HelmOperation, "release" | "namespace">,
): ManifestObject {
  const labelled = withMetadata(manifest, "labels", { "app.kubernetes.io/managed-by": "Helm" });
  return withMetadata(labelled, "annotations", {
    [releaseAnnotations.name]: release,
    [releaseAnnotations.namespace]: namespace,
  });
}

/** Returns the hooks of these events by weight and name. Helm deletes no definition that is a hook. */
export function helmHooks(all: readonly Placed[], events: readonly string[]): readonly Hook[] {
  const itemsOf = ({ manifest }: Placed, name: string) =>
    annotationItems(manifest, name).map((item) => item.toLowerCase());
  const weightOf = ({ manifest }: Placed): number =>
    Number(/^[+-]?\d+$/.exec(annotationOf(manifest, "helm.sh/hook-weight"))?.[0] ?? 0);
  return all
    .filter((hook) => itemsOf(hook, "helm.sh/hook").some((event) => events.includes(event)))
    .toSorted((a, b) => weightOf(a) - weightOf(b) || Number(a.name > b.name) - Number(a.name < b.name))
    .map((hook) => {
      const policies = itemsOf(hook, "helm.sh/hook-delete-policy");
      const isDeletable = hook.type.kind !== "CustomResourceDefinition";
      return {
        ...hook,
        isDeletedBefore: isDeletable && (policies.length === 0 || policies.includes("before-hook-creation")),
        isDeletedAfter: isDeletable && policies.includes("hook-succeeded"),
      };
    });
}

/** The order of kinds in which an uninstall deletes. All others come last. */
const uninstallOrder =
  `ValidatingWebhookConfiguration MutatingWebhookConfiguration APIService Ingress IngressClass Service
  CronJob Job StatefulSet HorizontalPodAutoscaler Deployment ReplicaSet ReplicationController Pod DaemonSet RoleBinding Role
  ClusterRoleBinding ClusterRole CustomResourceDefinition PersistentVolumeClaim PersistentVolume StorageClass ConfigMap Secret
  ServiceAccount PodDisruptionBudget LimitRange ResourceQuota NetworkPolicy Namespace PriorityClass`.split(/\s+/);

/**
 * An upgrade and a rollback look for the resource policy on the live object. An uninstall looks only in the stored manifest,
 * so `kubectl annotate` does not protect from it, and it leaves an object with any value of the annotation.
 */
async function remove(cluster: ToolCluster, operation: HelmOperation, wanted: readonly Placed[]) {
  const { action, previous, namespace, propagation } = operation;
  const subjects = (manifests: readonly ManifestObject[]) =>
    lastOfEach(
      subjectsOf(
        cluster.discovery,
        manifests.map((one) => listedOf(one, namespace)),
      ),
    );
  if (action !== "delete") {
    const versions = new Map(
      previous.flatMap((one) => subjects([one]).map((subject) => [subjectKey(subject), one.apiVersion])),
    );
    const matched = wanted.filter(
      (one) => operation.matchesByVersion !== true || versions.get(subjectKey(one)) === one.manifest.apiVersion,
    );
    const dropped = droppedFrom(subjects(previous), matched);
    const { writes, kept } = await tryRemovals(
      cluster,
      dropped,
      (live) => annotationOf(live, policyAnnotation) === "keep",
    );
    return { writes: asPruned(writes), kept };
  }
  const hasPolicy = (one: ManifestObject): boolean => annotationOf(one, policyAnnotation) !== "";
  const rankOf = ({ kind }: ManifestObject): number =>
    uninstallOrder.includes(kind) ? uninstallOrder.indexOf(kind) : uninstallOrder.length;
  const deleted = previous.filter((one) => !hasPolicy(one)).toSorted((a, b) => rankOf(a) - rankOf(b));
  const { writes } = await tryRemovals(cluster, subjects(deleted));
  return { writes: writes.map((one) => ({ ...one, propagation })), kept: subjects(previous.filter(hasPolicy)) };
}
