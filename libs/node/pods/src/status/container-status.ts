// One container's entry in the pod's status.
import {
  formatTime,
  type Container,
  type ContainerState,
  type ContainerStateTerminated,
  type ContainerStatus,
  type Pod,
} from "@keelson/api";
import { pullErrorShownMs } from "../limits.ts";
import { isPermanentlyTerminated } from "../ended.ts";
import { exitMs, imageState, postStartState, setupRetryAtMs, type PodMemory } from "../memory.ts";
import type { NodeFeatures } from "../node/node-features.ts";
import { initContainers, isSidecar, podLabel } from "../pod-spec.ts";
import { actualResources, type ResizeVerdict } from "../resources/resize.ts";
import { restartAtMs } from "../restart-backoff.ts";
import { currentSandbox, type RuntimeContainer, type RuntimePod } from "../runtime-view.ts";
import { volumeImages } from "../volumes/used-volumes.ts";
import { shortened } from "./termination-message.ts";

export type StatusInput = {
  readonly pod: Pod;
  readonly runtime: RuntimePod;
  readonly memory: PodMemory;
  readonly nowMs: number;
  /** Scheme of container ids, e.g. `containerd`. */
  readonly runtimeName: string;
  /** The pod will start nothing more. */
  readonly ending: boolean;
  readonly resizeVerdict?: ResizeVerdict | undefined;
  readonly features?: NodeFeatures | undefined;
};

export function containerStatus(input: StatusInput, container: Container): ContainerStatus {
  const own = input.runtime.containers.filter((item) => item.name === container.name);
  const [newest, before] = own;
  const lost = newest === undefined ? lastReport(input.pod, container) : undefined;
  const waiting = input.ending ? undefined : waitingState(input, container, newest);
  const known = newest === undefined ? absentState(input.pod, lost) : stateOf(input, newest);
  const state: ContainerState = waiting === undefined ? known : { waiting };
  const last = waiting !== undefined && newest?.phase === "exited" ? newest : before;
  const running = newest?.phase === "running" && waiting === undefined;
  const probe = newest === undefined ? undefined : input.memory.probes.get(newest.id);
  // An ordinary init container is ready when it is done, never while it runs.
  const runsToCompletion = isInit(input.pod, container) && !isSidecar(container);
  const started = running && (container.startupProbe === undefined || probe?.started === true);
  const isEphemeral = input.pod.spec?.ephemeralContainers?.some(({ name }) => name === container.name) === true;
  const isServing = started && !runsToCompletion && !isEphemeral && !input.ending;
  const done = runsToCompletion && newest?.phase === "exited" && newest.exitCode === 0;
  return {
    name: container.name,
    image:
      newest === undefined || newest.image === "" || newest.image.startsWith("sha256:")
        ? (container.image ?? "")
        : newest.image,
    imageID: newest?.imageId ?? "",
    ...containerId(input, newest, lost),
    state,
    lastState: last === undefined || last.phase !== "exited" ? {} : { terminated: terminated(input, last) },
    ready: done || (isServing && (container.readinessProbe === undefined || probe?.ready === true)),
    ...(isEphemeral ? {} : { started }),
    restartCount: newest?.attempt ?? lost?.restartCount ?? 0,
    ...resourcesOf(input, container, running ? newest : undefined),
    ...mountsOf(input, container),
    ...userOf(newest),
  };
}

function userOf(container: RuntimeContainer | undefined): Pick<ContainerStatus, "user"> {
  if (container?.user === undefined) return {};
  const { uid, gid, supplementalGroups } = container.user;
  return { user: { linux: { uid, gid, ...(supplementalGroups.length > 0 && { supplementalGroups }) } } };
}

function mountsOf({ features }: StatusInput, { volumeMounts = [] }: Container): Pick<ContainerStatus, "volumeMounts"> {
  const mounts = volumeMounts.map(({ name, mountPath, readOnly = false, recursiveReadOnly = "Disabled" }) => {
    const isRecursive = recursiveReadOnly !== "Disabled" && features?.recursiveReadOnlyMounts === true;
    return { name, mountPath, ...(readOnly && { readOnly, recursiveReadOnly: isRecursive ? "Enabled" : "Disabled" }) };
  });
  return mounts.length === 0 ? {} : { volumeMounts: mounts };
}

/** The container's actual and allocated resources. */
function resourcesOf(
  { memory, resizeVerdict }: StatusInput,
  { resources: wanted }: Container,
  running: RuntimeContainer | undefined,
): Pick<ContainerStatus, "allocatedResources" | "resources"> {
  const actual = (running === undefined ? undefined : actualResources(memory, running)) ?? wanted;
  const { limits = {}, requests = {} } = actual ?? {};
  const isEmpty = (list: object): boolean => Object.keys(list).length === 0;
  if (isEmpty(limits) && isEmpty(requests)) return running === undefined ? {} : { resources: {} };
  const allocatedResources = resizeVerdict === undefined ? (wanted?.requests ?? {}) : requests;
  return {
    ...(isEmpty(allocatedResources) ? {} : { allocatedResources }),
    resources: { ...(isEmpty(limits) ? {} : { limits }), ...(isEmpty(requests) ? {} : { requests }) },
  };
}

/** The last reported status of a container that the runtime does not have. */
function lastReport({ status }: Pod, { name }: Container): ContainerStatus | undefined {
  const { containerStatuses = [], initContainerStatuses = [], ephemeralContainerStatuses = [] } = status ?? {};
  return [...containerStatuses, ...initContainerStatuses, ...ephemeralContainerStatuses].find(
    (item) => item.name === name,
  );
}

/** Keeps a lost container's ID until it is replaced, which marks the next start as a restart. */
function containerId(
  input: StatusInput,
  newest: RuntimeContainer | undefined,
  lost: ContainerStatus | undefined,
): { readonly containerID?: string } {
  if (newest !== undefined) return { containerID: idOf(input, newest) };
  return lost?.containerID === undefined ? {} : { containerID: lost.containerID };
}

function isInit(pod: Pod, container: Container): boolean {
  return (pod.spec?.initContainers ?? []).includes(container);
}

/** When a waiting reason next changes: an error is shown briefly, then as a backoff. */
export function waitsChangeMs(memory: PodMemory, nowMs: number): number {
  const pulls = [...memory.images.values()].flatMap((image) =>
    image.kind === "failed" ? image.sinceMs + pullErrorShownMs : [],
  );
  const changes = [...pulls, ...[...memory.setup.values()].map(setupRetryAtMs)].filter((atMs) => atMs > nowMs);
  return Math.min(...changes, Number.POSITIVE_INFINITY);
}

type Waiting = { readonly reason: string; readonly message?: string };

/** The container's waiting state; undefined if it is running or has terminated permanently. */
function waitingState(
  input: StatusInput,
  container: Container,
  newest: RuntimeContainer | undefined,
): Waiting | undefined {
  const { memory, nowMs, pod, runtime } = input;
  if (newest?.phase === "unknown") return undefined;
  // A container counts as running only once its postStart hook has succeeded.
  if (newest?.phase === "running")
    return postStartState(memory, newest) === undefined ? undefined : { reason: firstReason(pod) };
  const sandbox = currentSandbox(runtime);
  // Init containers run again in a new sandbox; other finished containers stay finished.
  const isThere = !isInit(pod, container) || sandbox === undefined || newest?.sandboxId === sandbox.id;
  if (isThere && isPermanentlyTerminated(input, container, newest)) return undefined;
  const pulls = [container, ...volumeImages(pod, container)].map((one) => imageState(memory, one));
  const image = pulls.find((pull) => pull?.kind === "failed");
  if (image?.kind === "failed") {
    const shown = nowMs < image.sinceMs + pullErrorShownMs || image.reason !== "ErrImagePull";
    if (shown) return { reason: image.reason, message: image.message };
    return {
      reason: "ImagePullBackOff",
      message: `Back-off pulling image "${image.image}": ${image.reason}: ${image.message}`,
    };
  }
  const failure = memory.setup.get(container.name);
  if (failure !== undefined && setupRetryAtMs(failure) > nowMs)
    return { reason: failure.reason, message: failure.message };
  if (newest?.phase === "exited") {
    const wait = memory.restarts.get(container.name);
    // Also while the next start is under way.
    if (wait === undefined || restartAtMs(input, container.name) <= Math.max(0, exitMs(memory, newest)))
      return memory.restarting.has(newest.id) ? { reason: "ContainerCreating" } : undefined;
    return {
      reason: "CrashLoopBackOff",
      message: `back-off ${goSeconds(wait.delayMs)} restarting failed container=${container.name} pod=${podLabel(pod)}`,
    };
  }
  return { reason: firstReason(pod) };
}

/** The waiting reason of a container that has never run. */
function firstReason(pod: Pod): string {
  return (pod.spec?.initContainers ?? []).length > 0 ? "PodInitializing" : "ContainerCreating";
}

/** `10s`, `2m40s`, `5m0s`: a duration as Go prints it. */
function goSeconds(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`;
}

/** In a pod that has ended, a container that never ran or was lost counts as killed, unless it was still waiting for init containers. */
function absentState(pod: Pod, lost: ContainerStatus | undefined): ContainerState {
  if (lost?.state?.terminated !== undefined) return lost.state;
  if (initContainers(pod).length > 0 && lost?.containerID === undefined)
    return { waiting: { reason: firstReason(pod) } };
  const message = "The container could not be located when the pod was terminated";
  return { terminated: { exitCode: 137, reason: "ContainerStatusUnknown", message } };
}

function stateOf(input: StatusInput, newest: RuntimeContainer): ContainerState {
  switch (newest.phase) {
    case "running":
      return { running: { startedAt: formatTime(newest.startedMs) } };
    case "exited":
      return { terminated: terminated(input, newest) };
    case "created":
      return { waiting: { reason: "ContainerCreating" } };
    case "unknown":
      return { terminated: { ...terminated(input, newest), reason: "ContainerStatusUnknown", exitCode: 137 } };
  }
}

function terminated(input: StatusInput, container: RuntimeContainer): ContainerStateTerminated {
  return {
    exitCode: container.exitCode,
    reason: container.reason === "" ? (container.exitCode === 0 ? "Completed" : "Error") : container.reason,
    ...(container.message === "" ? {} : { message: shortened(container.message, containersOf(input.pod)) }),
    startedAt: formatTime(container.startedMs),
    finishedAt: formatTime(container.finishedMs),
    containerID: idOf(input, container),
  };
}

function containersOf({ spec }: Pod): number {
  return [spec?.initContainers, spec?.containers, spec?.ephemeralContainers].flatMap((list) => list ?? []).length;
}

function idOf({ runtimeName }: StatusInput, container: RuntimeContainer): string {
  return `${runtimeName}://${container.id}`;
}
