// Simulates a pod on a fleet node: its init containers run in order, and then its other containers. Pure. The status is
// computed by the kubelet's own code (libs/node/pods).
import type { Container, Pod, PodStatus } from "@keelson/api";
import {
  initContainers,
  isSidecar,
  mainContainers,
  newMemory,
  type PodMemory,
  podStatus,
  type ProbeView,
  type RuntimeContainer,
  waitsChangeMs,
} from "@keelson/pods";
import { instantInitMsMax } from "../limits.ts";
import { isMissingImage } from "../runtime/images.ts";
import { containerAt, type End, endOf, passesProbes, withMissingImage } from "./container-run.ts";

/** What decides a pod's status at any time. The maps and sets are by container name. */
export type PodRun = {
  readonly pod: Pod;
  readonly ip: string;
  readonly startedMs: number;
  /** A container without an entry runs until it is stopped. An ordinary init container without one succeeds at once. */
  readonly ends: ReadonlyMap<string, End>;
  /** The containers whose image cannot be pulled. */
  readonly missingImages?: ReadonlySet<string>;
  /** The containers that got another image: when, and their restart count from then on. */
  readonly replaced?: ReadonlyMap<string, { readonly atMs: number; readonly attempt: number }>;
};

/** A pod's status, and when it changes next; infinite if it never does. */
export type PodMoment = { readonly status: PodStatus; readonly changesMs: number };

type Containers = {
  readonly containers: readonly RuntimeContainer[];
  readonly memory: PodMemory;
  readonly changesMs: number;
};

const never = Number.POSITIVE_INFINITY;
const atOnce: End = { afterMs: 0, exitCode: 0 };

/** Finds out what each of the pod's containers will do. */
export function startPod(pod: Pod, ip: string, nowMs: number): PodRun {
  const ends = new Map<string, End>();
  for (const container of allContainers(pod)) {
    const end = endOf(pod, container);
    if (!isOrdinaryInit(pod, container)) {
      if (end !== undefined) ends.set(container.name, end);
    } else if (end === undefined) ends.set(container.name, { afterMs: never, exitCode: 0 });
    else if (end.exitCode !== 0 || end.afterMs > instantInitMsMax) ends.set(container.name, end);
  }
  const missing = allContainers(pod).filter(({ image = "" }) => isMissingImage(image));
  return { pod, ip, startedMs: nowMs, ends, missingImages: new Set(missing.map(({ name }) => name)) };
}

/** Follows a change of the pod. A container whose image has changed starts over at `nowMs`. */
export function updateRun(run: PodRun, pod: Pod, nowMs: number): PodRun {
  const earlier = allContainers(run.pod);
  const changed = allContainers(pod).filter(({ image }, index) => image !== earlier[index]?.image);
  const { containers } = containersAt(run, nowMs);
  const fresh = startPod(pod, run.ip, run.startedMs);
  const ends = new Map(run.ends);
  const missingImages = new Set(run.missingImages);
  const replaced = new Map(run.replaced);
  for (const container of changed) {
    const { name } = container;
    const newest = containers.find((one) => one.name === name);
    const hasSucceeded = newest?.phase === "exited" && newest.exitCode === 0;
    if (hasSucceeded && isOrdinaryInit(pod, container)) continue;
    const end = fresh.ends.get(name);
    if (end === undefined) ends.delete(name);
    else ends.set(name, end);
    if (fresh.missingImages?.has(name) === true) missingImages.add(name);
    else missingImages.delete(name);
    const attempt = newest === undefined ? (replaced.get(name)?.attempt ?? 0) : newest.attempt + 1;
    replaced.set(name, { atMs: nowMs, attempt });
  }
  return { ...run, pod, ends, missingImages, replaced };
}

/** Whether the pod's containers, once they run, do so until they are stopped. */
export function runsForEver(pod: Pod): boolean {
  const lasting = allContainers(pod).filter((container) => !isOrdinaryInit(pod, container));
  return lasting.every((container) => endOf(pod, container) === undefined && !isMissingImage(container.image ?? ""));
}

/** The status that its kubelet reports. */
export function statusOfRun(run: PodRun, nowMs: number, hostIp: string): PodStatus {
  return podAt(run, nowMs, hostIp).status;
}

/** Computes the pod's status at `nowMs`. */
export function podAt(run: PodRun, nowMs: number, hostIp: string): PodMoment {
  const { pod, ip, startedMs } = run;
  const { uid = "", namespace = "", name = "" } = pod.metadata ?? {};
  const { containers, memory, changesMs } = containersAt(run, nowMs);
  const ips = pod.spec?.hostNetwork === true ? [] : [ip];
  const sandboxes = [{ id: uid, attempt: 0, ready: true, createdMs: startedMs, ips }];
  const runtime = { uid, namespace, name, sandboxes, containers };
  const status = podStatus({ pod, runtime, memory, nowMs, runtimeName: "hollow", hostIps: [hostIp] });
  return { status, changesMs: Math.min(changesMs, waitsChangeMs(memory, nowMs)) };
}

function containersAt(run: PodRun, nowMs: number): Containers {
  const { pod } = run;
  const containers: RuntimeContainer[] = [];
  const probes = new Map<string, ProbeView>();
  let memory = newMemory(run.startedMs);
  let changesMs = never;
  /** When the init containers so far let the next container start. */
  let turnMs = run.startedMs;
  /** Whether an init container has failed for good, and how many main containers have ended for good. */
  let hasInitFailed = false;
  let ended = 0;
  for (const container of allContainers(pod)) {
    const isInit = initContainers(pod).includes(container);
    const isAwaited = isOrdinaryInit(pod, container);
    const replaced = run.replaced?.get(container.name);
    const startedMs = Math.max(turnMs, replaced?.atMs ?? 0);
    if (run.missingImages?.has(container.name) === true) {
      memory = withMissingImage(memory, container, startedMs);
      if (isInit) break;
      continue;
    }
    const end = run.ends.get(container.name) ?? (isAwaited ? atOnce : undefined);
    const firstAttempt = replaced?.attempt ?? 0;
    const moment = containerAt(pod, { container, startedMs, firstAttempt, end }, { memory, nowMs });
    const [newest] = moment.attempts;
    const isPassing = passesProbes(pod, container);
    containers.push(...moment.attempts);
    probes.set(newest.id, { started: isPassing, ready: isPassing });
    memory = moment.memory;
    changesMs = Math.min(changesMs, moment.changesMs);
    const isOver = newest.phase === "exited" && moment.changesMs === never;
    if (isOver && !isInit) ended++;
    if (!isAwaited) continue;
    hasInitFailed = isOver && newest.exitCode !== 0;
    if (!isOver || hasInitFailed) break;
    turnMs = newest.finishedMs;
  }
  memory = { ...memory, probes };
  if (!hasInitFailed && ended < mainContainers(pod).length) return { containers, memory, changesMs };
  // Only sidecars can still run. The kubelet stops them, and the pod then ends.
  const stopped = containers.map((one): RuntimeContainer =>
    one.phase === "running" ? { ...one, phase: "exited", finishedMs: nowMs } : one,
  );
  return { containers: stopped, memory, changesMs: never };
}

function allContainers(pod: Pod): readonly Container[] {
  return [...initContainers(pod), ...mainContainers(pod)];
}

function isOrdinaryInit(pod: Pod, container: Container): boolean {
  return initContainers(pod).includes(container) && !isSidecar(container);
}
