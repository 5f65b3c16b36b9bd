// The workloads and volumes that were on an incident's machines, read from the history with the caller's own rights.
import { controllerReference, isMirrorPod, type JsonObject, numberAt, objectsAt, type Pod, textAt } from "@keelson/api";
import { inParallel, withQuery } from "@keelson/control";
import {
  builtinRef,
  displayName,
  hostOfVolume,
  isReady,
  type ObjectRef,
  refKey,
  referencesOf,
} from "@keelson/findings";
import type { ClusterProblem, Incident } from "@keelson/findings/problems";
import type { HistoryClient } from "@keelson/history/client";
import { type Downtime, downtimeOf, type ReplicaSample } from "./downtime.ts";
import * as limits from "./limits.ts";

/** A workload that had ready pods on a machine when that failed. */
export type AffectedWorkload = Downtime & {
  readonly ref: ObjectRef;
  /** As kubectl accepts it. */
  readonly object: string;
  readonly startMs: number;
  /** The names of those pods. */
  readonly pods: readonly string[];
  /** The number of its ready pods on all machines. */
  readonly readyPods: number;
};

/** A claim of such a pod, whose data were on the machine's own disk. */
export type AffectedVolume = {
  readonly ref: ObjectRef;
  readonly object: string;
  /** The workload that used it. */
  readonly user: ObjectRef;
  readonly machine: string;
  /** Whether the claim has since been deleted, or has got another volume. */
  readonly isLost: boolean;
};

export type Affected = {
  readonly workloads: readonly AffectedWorkload[];
  readonly volumes: readonly AffectedVolume[];
  /** How many further workloads had pods there. */
  readonly moreWorkloads: number;
};

type Reading = { readonly history: HistoryClient; readonly revision: number };
type Group = { readonly ref: ObjectRef; readonly pods: readonly JsonObject[] };

const workloadResources: Readonly<Record<string, string>> = {
  StatefulSet: "statefulsets.apps",
  ReplicaSet: "replicasets.apps",
  ReplicationController: "replicationcontrollers",
};

/** `namespace` is empty for all. Throws ApiError if the history does not answer. */
export async function readAffected(history: HistoryClient, incident: Incident, namespace: string): Promise<Affected> {
  const outages = incident.problems.filter(({ check }) => ["MachineDown", "NodeNotReady", "Quorum"].includes(check));
  const machines = [...new Set(outages.flatMap((problem) => problem.machines))].slice(0, limits.machinesReadMax);
  if (machines.length === 0) return { workloads: [], volumes: [], moreWorkloads: 0 };
  const when = new Date(incident.startMs - limits.beforeIncidentMs).toISOString();
  const { revision } = await history.get<{ revision: number }>(`revisions/${when}`, { start: true });
  const reading = { history, revision };
  const path = namespace === "" ? "/api/v1/pods" : `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods`;
  const pods = await mapInParallel(machines, (name) => listAt(reading, path, `spec.nodeName=${name}`));
  const groups = groupsOf(pods.flat().filter((pod) => isReady(pod) && !isMirrorPod(pod as Pod)));
  const read = groups.slice(0, limits.workloadsReadMax);
  const workloads = await mapInParallel(read, (group) => workloadOf(reading, group, outages));
  const volumes = await mapInParallel(read, (group) => volumesOf(reading, group));
  return { workloads: workloads.flat(), volumes: volumes.flat(), moreWorkloads: groups.length - read.length };
}

/** By workload. A DaemonSet's pod serves only its own node, and a Job has no downtime. */
function groupsOf(pods: readonly JsonObject[]): readonly Group[] {
  const owned = pods.flatMap((pod) => {
    const owner = controllerReference(pod);
    const [kind, name] = [textAt(owner, "kind"), textAt(owner, "name")];
    if (kind === "DaemonSet" || kind === "Job") return [];
    const namespace = textAt(pod, "metadata", "namespace");
    const suffix = `-${textAt(pod, "metadata", "labels", "pod-template-hash")}`;
    if (kind === "ReplicaSet" && name.endsWith(suffix))
      return { pod, ref: builtinRef("deployments.apps", namespace, name.slice(0, -suffix.length)) };
    const resource = textAt(owner, "apiVersion").includes(".") ? undefined : workloadResources[kind];
    const own = builtinRef("pods", namespace, textAt(pod, "metadata", "name"));
    return { pod, ref: resource === undefined ? own : builtinRef(resource, namespace, name) };
  });
  return [...Map.groupBy(owned, ({ ref }) => refKey(ref)).values()].flatMap(([first, ...others]) =>
    first === undefined ? [] : { ref: first.ref, pods: [first, ...others].map(({ pod }) => pod) },
  );
}

async function workloadOf(
  reading: Reading,
  { ref, pods }: Group,
  outages: readonly ClusterProblem[],
): Promise<readonly AffectedWorkload[]> {
  const nodes = pods.map((pod) => textAt(pod, "spec", "nodeName"));
  const own = outages.filter(({ machines }) => machines.some((name) => nodes.includes(name)));
  const startMs = Math.min(...own.map((problem) => problem.startMs));
  const endMs = Math.max(...own.map((problem) => problem.endMs ?? Infinity));
  const [before] = await listAt(reading, collectionOf(ref), `metadata.name=${ref.name}`);
  const readyPods = Math.max(pods.length, sampleOf(ref, before, startMs).ready);
  const failure = { startMs, endMs: Number.isFinite(endMs) ? endMs : undefined, lostPods: pods.length, readyPods };
  const samples = await samplesOf(reading, ref, (read) => {
    const { isConfirmed, wholeMs } = downtimeOf(failure, read, limits.afterIncidentMs);
    return isConfirmed ? wholeMs !== undefined : (read.at(-1)?.atMs ?? 0) > endMs + limits.afterIncidentMs;
  });
  const downtime = downtimeOf(failure, samples, limits.afterIncidentMs);
  // Pods outlive a lost quorum, so a member that was silent proves nothing about them.
  if (!downtime.isConfirmed && own.every(({ check }) => check === "Quorum")) return [];
  const names = pods.map((pod) => textAt(pod, "metadata", "name"));
  return [{ ref, object: displayName(ref), startMs, pods: names, readyPods, ...downtime }];
}

/** Reads a page at a time, until `isEnough`. */
async function samplesOf(
  { history, revision }: Reading,
  ref: ObjectRef,
  isEnough: (samples: readonly ReplicaSample[]) => boolean,
): Promise<readonly ReplicaSample[]> {
  type Change = { readonly cause: { readonly at?: number }; readonly object?: JsonObject };
  const { revision: until } = await history.get<{ revision: number }>("revisions/now");
  const query = { object: displayName(ref), namespace: ref.namespace, since: revision, until, limit: 50 };
  const samples: ReplicaSample[] = [];
  for await (const { items } of history.pages<Change>("records", query)) {
    for (const { cause, object } of items) samples.push(sampleOf(ref, object, cause.at ?? samples.at(-1)?.atMs ?? 0));
    if (samples.length >= limits.recordsPerWorkloadMax || isEnough(samples)) break;
  }
  return samples;
}

/** What was deleted wants no pods. */
function sampleOf({ resource }: ObjectRef, object: JsonObject | undefined, atMs: number): ReplicaSample {
  if (object === undefined) return { atMs, ready: 0, wanted: 0 };
  if (resource === "pods") return { atMs, ready: Number(isReady(object)), wanted: 1 };
  const ready = numberAt(object, "status", "readyReplicas") ?? 0;
  return { atMs, ready, wanted: numberAt(object, "spec", "replicas") ?? 1 };
}

async function volumesOf(reading: Reading, { ref: user, pods }: Group): Promise<readonly AffectedVolume[]> {
  const volumes: AffectedVolume[] = [];
  for (const pod of pods) {
    for (const { ref } of referencesOf(pod).filter((one) => one.ref.resource === "persistentvolumeclaims")) {
      const selector = `metadata.name=${ref.name}`;
      const [claim] = await listAt(reading, collectionOf(ref), selector);
      const name = textAt(claim, "spec", "volumeName");
      const [volume] = await listAt(reading, "/api/v1/persistentvolumes", `metadata.name=${name}`);
      const machine = textAt(pod, "spec", "nodeName");
      if (volume === undefined || hostOfVolume(volume) !== machine) continue;
      const [now] = objectsAt(
        await reading.history.api.call("GET", withQuery(collectionOf(ref), { fieldSelector: selector })),
        "items",
      );
      volumes.push({
        ref,
        object: displayName(ref),
        user,
        machine,
        isLost: textAt(now, "spec", "volumeName") !== name,
      });
    }
  }
  return volumes;
}

function collectionOf({ group, resource, namespace }: ObjectRef): string {
  return `${group === "" ? "/api/v1" : `/apis/${group}/v1`}/namespaces/${encodeURIComponent(namespace)}/${resource}`;
}

async function listAt(
  { history, revision }: Reading,
  path: string,
  fieldSelector: string,
): Promise<readonly JsonObject[]> {
  const query = { fieldSelector, resourceVersion: revision, resourceVersionMatch: "Exact" };
  return objectsAt(await history.api.call("GET", withQuery(path, query)), "items");
}

async function mapInParallel<Item, Result>(
  items: readonly Item[],
  read: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results = new Map<Item, Result>();
  await inParallel(items, async (item) => void results.set(item, await read(item)), limits.readsAtOnce);
  return items.flatMap((item) => (results.has(item) ? [results.get(item) as Result] : []));
}
