// Simulates a pod on a fleet node: its containers start immediately, and exit when their program would. Pure. The
// status is computed by the kubelet's own code (libs/node/pods).
import type { Container, Pod, PodStatus } from "@keelson/api";
import {
  initContainers,
  isSidecar,
  mainContainers,
  runsToCompletion,
  newMemory,
  podStatus,
  restartsAfter,
  type ProbeView,
  type RuntimeContainer,
  type RuntimePod,
} from "@keelson/pods";
import { programStepsPerInstantMax } from "../limits.ts";
import { configuredBehaviour, programOf, type ContainerStart } from "../program/behaviour.ts";
import { digestOf, normalizeImage } from "../runtime/images.ts";

/** How a container ends by itself. */
type End = { readonly afterMs: number; readonly exitCode: number };

export type PodRun = {
  readonly pod: Pod;
  readonly ip: string;
  readonly startedMs: number;
  /** By container; those that run until they are stopped are not in it. */
  readonly ends: ReadonlyMap<string, End>;
};

export function startPod(pod: Pod, ip: string, nowMs: number): PodRun {
  const ends = new Map<string, End>();
  for (const container of mainContainers(pod)) {
    const end = endOf(pod, container);
    // A container that would be restarted is simulated as running continuously.
    if (end !== undefined && !restartsAfter(pod, container, end.exitCode)) ends.set(container.name, end);
  }
  return { pod, ip, startedMs: nowMs, ends };
}

/** When the last container has ended; undefined: never. */
export function podEndMs({ pod, startedMs, ends }: PodRun): number | undefined {
  if (ends.size < mainContainers(pod).length) return undefined;
  return startedMs + Math.max(...[...ends.values()].map(({ afterMs }) => afterMs));
}

/** The status that its kubelet reports. */
export function statusOfRun(run: PodRun, nowMs: number, hostIp: string): PodStatus {
  const { pod } = run;
  const runtime = runtimeOf(run, nowMs);
  const probes = new Map(allContainers(pod).map((one) => [idOf(pod, one), probeOf(pod, one)]));
  const memory = { ...newMemory(run.startedMs), probes };
  return podStatus({ pod, runtime, memory, nowMs, runtimeName: "hollow", hostIps: [hostIp] });
}

function allContainers(pod: Pod): readonly Container[] {
  return [...initContainers(pod), ...mainContainers(pod)];
}

function idOf({ metadata }: Pod, { name }: Container): string {
  return `${metadata?.uid ?? ""}-${name}`;
}

function probeOf(pod: Pod, container: Container): ProbeView {
  return { started: true, ready: (configuredBehaviour(startOf(pod, container))?.probeCode ?? 0) === 0 };
}

function runtimeOf({ pod, ip, startedMs, ends }: PodRun, nowMs: number): RuntimePod {
  const { uid = "", namespace = "", name = "" } = pod.metadata ?? {};
  const sandbox = {
    id: uid,
    attempt: 0,
    ready: true,
    createdMs: startedMs,
    ips: pod.spec?.hostNetwork === true ? [] : [ip],
  };
  const containers = allContainers(pod).map((container): RuntimeContainer => {
    const isDone = initContainers(pod).includes(container) && !isSidecar(container);
    const end = isDone ? { afterMs: 0, exitCode: 0 } : ends.get(container.name);
    const hasEnded = end !== undefined && startedMs + end.afterMs <= nowMs;
    const image = container.image ?? "";
    return {
      id: idOf(pod, container),
      sandboxId: uid,
      name: container.name,
      attempt: 0,
      phase: hasEnded ? "exited" : "running",
      createdMs: startedMs,
      startedMs,
      finishedMs: hasEnded ? startedMs + end.afterMs : 0,
      exitCode: hasEnded ? end.exitCode : 0,
      reason: "",
      message: "",
      image: normalizeImage(image),
      imageId: digestOf(image),
      specHash: "",
    };
  });
  return { uid, namespace, name, sandboxes: [sandbox], containers };
}

function startOf({ metadata }: Pod, container: Container): ContainerStart {
  return {
    name: container.name,
    image: container.image ?? "",
    command: container.command ?? [],
    args: container.args ?? [],
    stdin: container.stdin === true,
    annotations: metadata?.annotations ?? {},
  };
}

/** Runs the program in virtual time to find how it exits. */
function endOf(pod: Pod, container: Container): End | undefined {
  const program = programOf(startOf(pod, container), {
    files: new Map(),
    variables: new Map(),
    hostname: pod.metadata?.name ?? "",
    ignoresTerm: false,
    endsByItself: runsToCompletion(pod, container),
    lastCode: 0,
  });
  let afterMs = 0;
  for (let steps = 0; steps < programStepsPerInstantMax; steps++) {
    const next = program.next();
    if (next.done === true) return { afterMs, exitCode: next.value };
    if (next.value.kind === "forever") return undefined;
    if (next.value.kind === "sleep") afterMs += next.value.ms;
  }
  return undefined;
}
