// Finds a workload's last healthy pod, among its current and its deleted ones, and the beginning of its failure.
import { isTerminating, type JsonObject, textAt } from "@keelson/api";
import { isReady } from "@keelson/findings";
import {
  builtinRef,
  type Found,
  keyOfRef,
  type ObjectRef,
  type Reader,
  relatedObjectsMax,
  type Row,
  uidOf,
} from "@keelson/history";
import { dependencyRowsMax, pastPodsMax, podNamesMax, podRowsMax, settledMs, stableMs } from "./limits.ts";
import { type Failure, lifeOf, type PodLife, tellingRows } from "./pod-life.ts";
import type { HealthyMoment } from "./verdict.ts";
import { nowOf } from "./what-if.ts";
import { belongsTo, createdMs, type Subject } from "./workload.ts";

export type Timeline = {
  /** The last pod that stayed ready for longer than the failing one. */
  readonly healthy: PodLife | undefined;
  /** The last pod that worked for a while, even if it failed later. */
  readonly worked: PodLife | undefined;
  /** The last pod that became ready at all: nothing kept it from being created, scheduled and started. */
  readonly started: PodLife | undefined;
  /** The first failure of a running container since the healthy pod. */
  readonly onset: Failure | undefined;
  /** The pods that have failed since the healthy pod, and have not recovered. */
  readonly failed: readonly PodLife[];
  readonly hasReadyPod: boolean;
};

/** A generated name keeps this much of its owner's name. */
const keptNameLength = 58;
const currentPodsOfEachState = 3;

export async function timelineOf(reader: Reader, subject: Subject): Promise<Timeline> {
  const { workload } = subject;
  const prefix = prefixOf(workload);
  const nowMs = nowOf(reader);
  const current = await podsOf(reader, workload);
  const read = async (rows: readonly Row[], object?: JsonObject): Promise<PodLife> =>
    lifeOf(await reader.load(tellingRows(rows)), object, nowMs);
  const lives = await Promise.all(
    sampleOf(current, subject).map(({ ref, object }) => read(namesakesOf(reader, keyOfRef(ref))[0] ?? [], object)),
  );
  const own = lives.find(({ pod }) => uidOf(pod) === uidOf(subject.pod));
  const neededMs = Math.min(stableMs, Math.max(settledMs, own?.readyMs ?? 0));
  const isHealthy = ({ readyMs = 0, failure }: PodLife): boolean =>
    readyMs >= (failure === undefined ? neededMs : stableMs);
  for (const rows of await deletedPods(reader, prefix)) {
    const [first] = rows;
    if (first === undefined || lives.some((life) => isHealthy(life) && life.createdRevision > first.revision)) break;
    const life = await read(rows);
    if (belongsTo({ ref: first.ref, object: life.pod }, workload)) lives.push(life);
  }
  lives.sort((a, b) => b.createdRevision - a.createdRevision);
  const healthy = lives.find(isHealthy);
  const worked = lives.find(({ readyMs, failure }) => readyMs !== undefined && (readyMs >= settledMs || !failure));
  const since = (healthy ?? worked)?.createdRevision ?? 0;
  const failed = lives.filter(({ failure }) => failure !== undefined && (failure.revision > since || since === 0));
  const failures = failed.flatMap(({ failure }) => failure ?? []);
  return {
    healthy,
    worked,
    started: lives.find(({ readyMs }) => readyMs !== undefined),
    onset: [own?.failure ?? [], failures].flat().toSorted((a, b) => a.revision - b.revision)[0],
    failed,
    hasReadyPod: current.some(({ object }) => isReady(object)),
  };
}

/**
 * The newest ready pod of a workload, for a failure that its status does not show. Being ready then proves nothing, so no
 * pod counts as healthy. Undefined if none is ready.
 */
export async function readyTimelineOf(
  reader: Reader,
  { workload }: Subject,
): Promise<{ readonly subject: Subject; readonly timeline: Timeline } | undefined> {
  const ready = (await podsOf(reader, workload)).filter(({ object }) => isReady(object) && !isTerminating(object));
  const pod = ready.toSorted((a, b) => createdMs(a) - createdMs(b)).at(-1)?.object;
  const unknown = { healthy: undefined, worked: undefined, started: undefined, onset: undefined };
  return pod && { subject: { pod, workload }, timeline: { ...unknown, failed: [], hasReadyPod: false } };
}

function prefixOf(workload: ObjectRef): ObjectRef {
  return builtinRef("pods", workload.namespace, workload.name.slice(0, keptNameLength));
}

async function podsOf(reader: Reader, workload: ObjectRef): Promise<readonly Found[]> {
  return (await reader.list(prefixOf(workload), relatedObjectsMax)).filter((pod) => belongsTo(pod, workload));
}

export function momentOf(life: PodLife | undefined): HealthyMoment | undefined {
  if (life === undefined) return undefined;
  const atMs = Date.parse(textAt(life.pod, "metadata", "creationTimestamp")) || 0;
  return { pod: `pod/${textAt(life.pod, "metadata", "name")}`, revision: life.createdRevision, atMs };
}

/** The subject, the newest of the pods that work, and the oldest of those that do not. */
function sampleOf(pods: readonly Found[], { pod }: Subject): readonly Found[] {
  const oldestFirst = pods.toSorted((a, b) => createdMs(a) - createdMs(b));
  const works = ({ object }: Found): boolean =>
    isReady(object) || isTerminating(object) || textAt(object, "status", "phase") === "Succeeded";
  return [
    ...new Set([
      ...pods.filter(({ object }) => uidOf(object) === uidOf(pod)),
      ...oldestFirst.filter(works).slice(-currentPodsOfEachState),
      ...oldestFirst.filter((one) => !works(one)).slice(0, currentPodsOfEachState),
    ]),
  ];
}

/** The rows of the pods that were created last and are gone, the newest pod first. */
async function deletedPods(reader: Reader, prefix: ObjectRef): Promise<readonly (readonly Row[])[]> {
  if (!(await reader.mayRead({ ...prefix, name: "" }))) return [];
  // A controller adds at most a hash and a suffix to its own name.
  const isGenerated = ({ ref }: Row): boolean =>
    /^(?:-?[a-z0-9]+)?(?:-[a-z0-9]+)?$/.test(ref.name.slice(prefix.name.length));
  const names = reader.index.lastChangesOf(prefix).take(dependencyRowsMax).filter(isGenerated).toArray();
  // In a view of the past, the pods that matter ended before it, or first after it.
  const distance = ({ revision }: Row): number => Math.abs(reader.revision - revision);
  return names
    .sort((a, b) => distance(a) - distance(b))
    .slice(0, podNamesMax)
    .flatMap(({ key }) => namesakesOf(reader, key).filter((rows) => rows.at(-1)?.type === "delete"))
    .sort((a, b) => (b[0]?.id ?? 0) - (a[0]?.id ?? 0))
    .slice(0, pastPodsMax);
}

/** The rows of each pod that had this name, the newest pod first and its rows oldest first. */
function namesakesOf(reader: Reader, key: string): readonly (readonly Row[])[] {
  const pods: Row[][] = [[]];
  for (const row of reader.changesOf(key).take(podRowsMax)) {
    pods.at(-1)?.push(row);
    if (row.type === "create") pods.push([]);
  }
  return pods.map((rows) => rows.reverse());
}
