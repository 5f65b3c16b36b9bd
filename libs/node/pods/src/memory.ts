// A pod worker's in-memory state, which the runtime does not have: image pulls, backoffs, pending stops and probe
// results. It is plain data with one function per transition. A kubelet restart loses it, which resets the backoffs.
// Its times are monotonic, so that no backoff or deadline changes when the wall clock is set.
import { type Container, isTerminating, type Pod } from "@keelson/api";
import { nextBackoffMs } from "@keelson/base";
import {
  crashBackoffResetMs,
  crashBackoffMaxMs,
  crashBackoffMinMs,
  pullBackoffMaxMs,
  pullBackoffMinMs,
  setupRetryMaxMs,
  setupRetryMinMs,
} from "./limits.ts";
import { initContainers, mainContainers } from "./pod-spec.ts";
import type { RuntimeContainer, RuntimePod } from "./runtime-view.ts";

/** `image` is the name that the container's spec had. */
export type ImageState =
  /** `lastDelayMs` and `failures` carry the backoff over from earlier attempts. */
  | { readonly kind: "pulling"; readonly image: string; readonly failures: number; readonly lastDelayMs: number }
  | { readonly kind: "ready"; readonly image: string; readonly imageRef: string }
  | {
      readonly kind: "failed";
      readonly image: string;
      /** `ErrImagePull`, `ErrImageNeverPull`, `InvalidImageName`. */
      readonly reason: string;
      readonly message: string;
      readonly sinceMs: number;
      readonly delayMs: number;
      readonly failures: number;
    };

export type SetupFailure = {
  /** Waiting reason to show: `CreateContainerError`, `RunContainerError`, `CreateContainerConfigError`. */
  readonly reason: string;
  readonly message: string;
  readonly sinceMs: number;
  readonly delayMs: number;
};

export type RestartBackoff = { readonly delayMs: number; readonly finishedMs: number };

export type ProbeView = {
  /** Undefined until the readiness probe has a result. */
  readonly ready?: boolean | undefined;
  readonly started?: boolean | undefined;
  /** Failure message of the probe that requires a restart. */
  readonly failedLiveness?: string | undefined;
};

/** The kubelet's decision to fail a pod (rejection or eviction), regardless of its containers' state. */
export type Verdict = {
  /** The status reason, such as `Evicted` or `NodePorts`. */
  readonly reason: string;
  readonly message: string;
  /** The Event's message, if it differs from `message`. */
  readonly told?: string;
  /** Overrides the pod's grace period. */
  readonly graceSeconds?: number;
  /** Whether this is a disruption rather than the pod's own failure, so that its controller may replace it. */
  readonly isDisruption?: boolean;
  /** The node is shutting down. A static pod runs again afterwards, so its failure is not reported. */
  readonly isShutdown?: boolean;
  /** The pod is only stopped until the node starts again, so no failure is reported. */
  readonly isUntilRestart?: boolean;
};

export type PostStartState = "running" | "failed";

export type PodMemory = {
  readonly verdict: Verdict | undefined;
  /** When this kubelet accepted the pod. */
  readonly acceptedMs: number;
  /** The same moment on the wall clock. */
  readonly acceptedWallMs: number;
  /** When this kubelet learned that the pod must stop. */
  readonly endingMs: number | undefined;
  /** When containers exited, by container ID. */
  readonly exits: ReadonlyMap<string, number>;
  /** By container name. */
  readonly images: ReadonlyMap<string, ImageState>;
  readonly restarts: ReadonlyMap<string, RestartBackoff>;
  /** The longest restart backoff on this node, if that is not the default. */
  readonly restartDelayMaxMs?: number | undefined;
  readonly setup: ReadonlyMap<string, SetupFailure>;
  readonly sandbox: SetupFailure | undefined;
  /** IDs of sandboxes that this kubelet has stopped. One that died by itself still holds its address and host ports. */
  readonly stoppedSandboxes: ReadonlySet<string>;
  /** Requested stops by container ID, with the pod's grace period in seconds at the time. */
  readonly stopping: ReadonlyMap<string, number>;
  /** Ids of containers that were stopped to be started again. */
  readonly restarting: ReadonlySet<string>;
  /** By container id. */
  readonly probes: ReadonlyMap<string, ProbeView>;
  /** The postStart hook of a container's latest run, by container name, until it has succeeded. */
  readonly postStarts: ReadonlyMap<string, { readonly containerId: string; readonly state: PostStartState }>;
  /** preStop hooks that began before their container's stop, by container ID, with their time limit until they end. */
  readonly preStops: ReadonlyMap<string, { readonly runsForSeconds: number | undefined }>;
  /** Serialized requests and limits of containers resized since their creation, by container ID. */
  readonly resized: ReadonlyMap<string, string>;
};

export function newMemory(acceptedMs: number, acceptedWallMs: number = acceptedMs): PodMemory {
  return {
    verdict: undefined,
    acceptedMs,
    acceptedWallMs,
    endingMs: undefined,
    exits: new Map(),
    images: new Map(),
    restarts: new Map(),
    setup: new Map(),
    sandbox: undefined,
    stoppedSandboxes: new Set(),
    stopping: new Map(),
    restarting: new Set(),
    probes: new Map(),
    postStarts: new Map(),
    preStops: new Map(),
    resized: new Map(),
  };
}

/** Notes the monotonic time of new exits and of the start of termination, which are reported in wall-clock time. */
export function timesObserved(
  memory: PodMemory,
  seen: { readonly pod: Pod; readonly runtime: RuntimePod; readonly nowMs: number; readonly wallMs: number },
): PodMemory {
  const { pod, runtime, nowMs, wallMs } = seen;
  const exits = runtime.containers
    .filter(({ phase }) => phase === "exited")
    .map(({ id, finishedMs }) => [id, memory.exits.get(id) ?? nowMs - Math.max(0, wallMs - finishedMs)] as const);
  const isEnding = isTerminating(pod) || memory.verdict !== undefined;
  return { ...memory, exits: new Map(exits), endingMs: memory.endingMs ?? (isEnding ? nowMs : undefined) };
}

/** When the container exited. Without `timesObserved`, the two clocks are taken to be the same. */
export function exitMs(memory: PodMemory, { id, finishedMs }: RuntimeContainer): number {
  return memory.exits.get(id) ?? finishedMs;
}

/** Records the decision to fail the pod. The first one wins. */
export function markedFailed(memory: PodMemory, verdict: Verdict): PodMemory {
  return memory.verdict === undefined ? { ...memory, verdict } : memory;
}

/** A container and the image it is to run. */
export type Imaged = { readonly name: string; readonly image?: string | undefined };

/** The pull state of the container's current image; ignores the state of a previous image. */
export function imageState(memory: PodMemory, { name, image = "" }: Imaged): ImageState | undefined {
  const known = memory.images.get(name);
  return known?.image === image ? known : undefined;
}

export function pullStarted(memory: PodMemory, container: Imaged): PodMemory {
  const { name, image = "" } = container;
  const before = imageState(memory, container);
  const { failures = 0, delayMs: lastDelayMs = 0 } = before?.kind === "failed" ? before : {};
  return { ...memory, images: set(memory.images, name, { kind: "pulling", image, failures, lastDelayMs }) };
}

export function pullDone(memory: PodMemory, container: Imaged, imageRef: string): PodMemory {
  const { name, image = "" } = container;
  if (imageState(memory, container) === undefined) return memory; // the container's image has changed since
  return { ...memory, images: set(memory.images, name, { kind: "ready", image, imageRef }) };
}

export function pullFailed(
  memory: PodMemory,
  container: Imaged,
  failure: { readonly reason: string; readonly message: string; readonly nowMs: number },
): PodMemory {
  const { name, image = "" } = container;
  const before = imageState(memory, container);
  if (before === undefined) return memory;
  const pulling = before?.kind === "pulling" ? before : undefined;
  const delayMs = nextBackoffMs(pulling?.lastDelayMs ?? 0, pullBackoffMinMs, pullBackoffMaxMs);
  const failures = (pulling?.failures ?? 0) + 1;
  const { reason, message, nowMs } = failure;
  return {
    ...memory,
    images: set(memory.images, name, { kind: "failed", image, reason, message, sinceMs: nowMs, delayMs, failures }),
  };
}

/** Records a container start; `replacedFinishedMs` is when its predecessor exited. */
export function containerStarted(
  memory: PodMemory,
  container: string,
  replacedFinishedMs: number | undefined,
): PodMemory {
  const next: PodMemory = {
    ...memory,
    images: without(memory.images, container),
    setup: without(memory.setup, container),
  };
  if (replacedFinishedMs === undefined) return next;
  const before = memory.restarts.get(container);
  const forgotten = before === undefined || replacedFinishedMs - before.finishedMs > crashBackoffResetMs;
  const maxMs = memory.restartDelayMaxMs ?? crashBackoffMaxMs;
  const delayMs = nextBackoffMs(forgotten ? 0 : before.delayMs, Math.min(crashBackoffMinMs, maxMs), maxMs);
  return { ...next, restarts: set(memory.restarts, container, { delayMs, finishedMs: replacedFinishedMs }) };
}

/** Drops the backoffs of containers whose image has changed, since the new image has not failed yet. */
export function specUpdated(memory: PodMemory, before: Pod, after: Pod): PodMemory {
  const all = (pod: Pod): readonly Container[] => [...initContainers(pod), ...mainContainers(pod)];
  const earlier = all(before);
  return all(after)
    .filter(({ image }, i) => image !== earlier[i]?.image)
    .reduce(
      (known, { name }) => ({ ...known, restarts: without(known.restarts, name), setup: without(known.setup, name) }),
      memory,
    );
}

type Run = { readonly id: string; readonly name: string };

/** Undefined if the run has no postStart hook, or the hook has succeeded. */
export function postStartState(memory: PodMemory, { id, name }: Run): PostStartState | undefined {
  const hook = memory.postStarts.get(name);
  return hook?.containerId === id ? hook.state : undefined;
}

export function postStartBegan(memory: PodMemory, { id, name }: Run): PodMemory {
  return { ...memory, postStarts: set(memory.postStarts, name, { containerId: id, state: "running" }) };
}

export function postStartEnded(memory: PodMemory, run: Run, outcome: "succeeded" | "failed"): PodMemory {
  if (postStartState(memory, run) === undefined) return memory; // the container has been restarted since
  if (outcome === "succeeded") return { ...memory, postStarts: without(memory.postStarts, run.name) };
  return { ...memory, postStarts: set(memory.postStarts, run.name, { containerId: run.id, state: "failed" }) };
}

/** `runsForSeconds` is undefined once the hook has ended. */
export function preStopChanged(memory: PodMemory, containerId: string, runsForSeconds: number | undefined): PodMemory {
  return { ...memory, preStops: set(memory.preStops, containerId, { runsForSeconds }) };
}

export function containerFailed(
  memory: PodMemory,
  container: string,
  failure: { readonly reason: string; readonly message: string; readonly nowMs: number },
): PodMemory {
  return { ...memory, setup: set(memory.setup, container, setupFailure(memory.setup.get(container), failure)) };
}

/** The container was created but failed to start. This counts as an exit for the restart backoff. */
export function startFailed(
  memory: PodMemory,
  container: string,
  failure: {
    readonly reason: string;
    readonly message: string;
    readonly nowMs: number;
    readonly replacedFinishedMs: number | undefined;
  },
): PodMemory {
  const { setup } = containerFailed(memory, container, failure);
  return { ...containerStarted(memory, container, failure.replacedFinishedMs), setup };
}

export function sandboxStarted(memory: PodMemory): PodMemory {
  return { ...memory, sandbox: undefined };
}

/** Also forgets the sandboxes that have been removed. */
export function sandboxStopped(memory: PodMemory, sandboxId: string, runtime: RuntimePod): PodMemory {
  const earlier = runtime.sandboxes.map(({ id }) => id).filter((id) => memory.stoppedSandboxes.has(id));
  return { ...memory, stoppedSandboxes: new Set([...earlier, sandboxId]) };
}

export function sandboxFailed(
  memory: PodMemory,
  failure: { readonly reason: string; readonly message: string; readonly nowMs: number },
): PodMemory {
  return { ...memory, sandbox: setupFailure(memory.sandbox, failure) };
}

/** The pod cannot run on this node as specified; every container reports the reason. */
export function podRejected(
  memory: PodMemory,
  containers: readonly { readonly name: string }[],
  failure: { readonly reason: string; readonly message: string; readonly nowMs: number },
): PodMemory {
  return containers.reduce((known, { name }) => containerFailed(known, name, failure), sandboxFailed(memory, failure));
}

export function stopRequested(
  memory: PodMemory,
  containerId: string,
  how: { readonly podGraceSeconds: number; readonly restarts: boolean },
): PodMemory {
  return {
    ...memory,
    stopping: set(memory.stopping, containerId, how.podGraceSeconds),
    restarting: how.restarts ? new Set([...memory.restarting, containerId]) : memory.restarting,
  };
}

/** The stop failed and must be requested again. */
export function stopFailed(memory: PodMemory, containerId: string): PodMemory {
  return { ...memory, stopping: without(memory.stopping, containerId) };
}

/** Records an in-place resize of a running container. */
export function containerResized(
  memory: PodMemory,
  container: { readonly id: string; readonly name: string },
  resources: string,
): PodMemory {
  return {
    ...memory,
    setup: without(memory.setup, container.name),
    resized: set(memory.resized, container.id, resources),
  };
}

/** Drops the state of containers that have exited or been removed. */
export function settled(memory: PodMemory, runtime: RuntimePod): PodMemory {
  if (memory.stopping.size + memory.probes.size + memory.restarting.size + memory.resized.size === 0) return memory;
  const isKnown = (id: string): boolean => runtime.containers.some((container) => container.id === id);
  const lives = (id: string): boolean =>
    runtime.containers.some((container) => container.id === id && container.phase !== "exited");
  const living = [...memory.stopping.keys(), ...memory.probes.keys(), ...memory.resized.keys()];
  if (living.every(lives) && [...memory.restarting].every(isKnown)) return memory;
  return {
    ...memory,
    stopping: new Map([...memory.stopping].filter(([id]) => lives(id))),
    restarting: new Set([...memory.restarting].filter(isKnown)),
    probes: new Map([...memory.probes].filter(([id]) => lives(id))),
    resized: new Map([...memory.resized].filter(([id]) => lives(id))),
  };
}

export function probed(memory: PodMemory, containerId: string, view: ProbeView): PodMemory {
  return { ...memory, probes: set(memory.probes, containerId, { ...memory.probes.get(containerId), ...view }) };
}

/** When a failed setup may be tried again. */
export function setupRetryAtMs(failure: SetupFailure | undefined): number {
  return failure === undefined ? 0 : failure.sinceMs + failure.delayMs;
}

function setupFailure(
  before: SetupFailure | undefined,
  failure: { readonly reason: string; readonly message: string; readonly nowMs: number },
): SetupFailure {
  const delayMs = nextBackoffMs(before?.delayMs ?? 0, setupRetryMinMs, setupRetryMaxMs);
  return { reason: failure.reason, message: failure.message, sinceMs: failure.nowMs, delayMs };
}

function set<V>(map: ReadonlyMap<string, V>, key: string, value: V): ReadonlyMap<string, V> {
  return new Map(map).set(key, value);
}

function without<V>(map: ReadonlyMap<string, V>, key: string): ReadonlyMap<string, V> {
  if (!map.has(key)) return map;
  const copy = new Map(map);
  copy.delete(key);
  return copy;
}
