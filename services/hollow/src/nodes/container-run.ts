// Simulates one container of a fleet node. Its program does the same on each attempt, so its state at any time follows
// from when it first started. Pure. The backoffs are computed by the kubelet's own code (libs/node/pods).
import type { Container, Pod } from "@keelson/api";
import {
  containerStarted,
  type PodMemory,
  pullFailed,
  pullStarted,
  restartAtMs,
  restartsAfter,
  runsToCompletion,
  type RuntimeContainer,
} from "@keelson/pods";
import { programStepsPerInstantMax } from "../limits.ts";
import { configuredBehaviour, type ContainerStart, programOf } from "../program/behaviour.ts";
import { digestOf, missingImageMessage, normalizeImage } from "../runtime/images.ts";

/** How a container ends by itself. With `startError`, its program never began. */
export type End = { readonly afterMs: number; readonly exitCode: number; readonly startError?: string };

/** When a container first starts, with which restart count, and how each attempt ends (undefined: never). */
export type ContainerRun = {
  readonly container: Container;
  readonly startedMs: number;
  readonly firstAttempt: number;
  readonly end: End | undefined;
};

/** A container at one moment. */
export type ContainerMoment = {
  /** Its newest attempt, and the one before if there is one. */
  readonly attempts: readonly [RuntimeContainer, ...RuntimeContainer[]];
  /** The pod's memory with this container's backoff. */
  readonly memory: PodMemory;
  /** When it next exits or restarts; infinite if it never does. */
  readonly changesMs: number;
};

/** The exit code of a container that containerd could not start. */
const startErrorCode = 128;

/** Follows the container through its exits and restarts until `nowMs`. */
export function containerAt(
  pod: Pod,
  run: ContainerRun,
  { memory: initial, nowMs }: { readonly memory: PodMemory; readonly nowMs: number },
): ContainerMoment {
  const { container, end } = run;
  let memory = initial;
  let newest = runningAttempt(pod, container, { attempt: run.firstAttempt, startedMs: run.startedMs });
  let before: readonly RuntimeContainer[] = [];
  // The backoff moves each round but the first towards `nowMs`.
  for (;;) {
    const finishedMs = newest.startedMs + (end?.afterMs ?? Number.POSITIVE_INFINITY);
    if (end === undefined || finishedMs > nowMs)
      return { attempts: [newest, ...before], memory, changesMs: finishedMs };
    const failure = end.startError === undefined ? {} : { reason: "StartError", message: end.startError };
    const exited: RuntimeContainer = { ...newest, phase: "exited", finishedMs, exitCode: end.exitCode, ...failure };
    const restartMs = restartsAfter(pod, container, end.exitCode)
      ? Math.max(finishedMs, restartAtMs({ memory, runtime: { containers: [exited] } }, container.name))
      : Number.POSITIVE_INFINITY;
    if (restartMs > nowMs) return { attempts: [exited, ...before], memory, changesMs: restartMs };
    memory = containerStarted(memory, container.name, finishedMs);
    before = [exited];
    newest = runningAttempt(pod, container, { attempt: exited.attempt + 1, startedMs: restartMs });
  }
}

/** Returns the memory of a kubelet that has not found the container's image at `atMs`. */
export function withMissingImage(memory: PodMemory, container: Container, atMs: number): PodMemory {
  const failure = { reason: "ErrImagePull", message: missingImageMessage(container.image ?? ""), nowMs: atMs };
  return pullFailed(pullStarted(memory, container), container, failure);
}

/** Runs the container's program in virtual time to find how it exits. Undefined: it runs until it is stopped. */
export function endOf(pod: Pod, container: Container): End | undefined {
  const start = startOf(pod, container);
  const startError = configuredBehaviour(start)?.startError;
  if (startError !== undefined) return { afterMs: 0, exitCode: startErrorCode, startError };
  const program = programOf(start, {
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
    if (next.value.kind === "forever" || (next.value.kind === "input" && start.stdin)) return undefined;
    if (next.value.kind === "sleep") afterMs += next.value.ms;
  }
  return undefined;
}

/** Whether the container passes its probes. */
export function passesProbes(pod: Pod, container: Container): boolean {
  return (configuredBehaviour(startOf(pod, container))?.probeCode ?? 0) === 0;
}

function runningAttempt(
  { metadata }: Pod,
  { name, image = "" }: Container,
  { attempt, startedMs }: { readonly attempt: number; readonly startedMs: number },
): RuntimeContainer {
  const uid = metadata?.uid ?? "";
  return {
    id: attempt === 0 ? `${uid}-${name}` : `${uid}-${name}.${attempt}`,
    sandboxId: uid,
    name,
    attempt,
    phase: "running",
    createdMs: startedMs,
    startedMs,
    finishedMs: 0,
    exitCode: 0,
    reason: "",
    message: "",
    image: normalizeImage(image),
    imageId: digestOf(image),
    specHash: "",
  };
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
