// The core of the kubelet: computes a pod's next actions from its spec, the runtime's state and the worker's memory.
// Pure and level-triggered: it never assumes that an earlier action was executed, so a restarted kubelet that finds a
// pod's containers running adopts them and does nothing.
import { type Container, isTerminating, type Pod } from "@keelson/api";
import { deadContainersKept, resizeRetryMs } from "../limits.ts";
import { isPermanentlyTerminated } from "../ended.ts";
import { imageState, postStartState, setupRetryAtMs, type PodMemory } from "../memory.ts";
import {
  ephemeralContainers,
  graceSeconds,
  initContainers,
  isSidecar,
  isTerminalPhase,
  mainContainers,
  policyOf,
  pullPolicy,
  restartsAfter,
  specHash,
} from "../pod-spec.ts";
import { resizeOf, type ResizeVerdict } from "../resources/resize.ts";
import { type RestartOfAll, withRestartOfAll } from "../restart-all.ts";
import { countedEndMs, restartAtMs } from "../restart-backoff.ts";
import {
  activeContainers,
  currentSandbox,
  newestContainer,
  type RuntimeContainer,
  type RuntimePod,
  type RuntimeSandbox,
} from "../runtime-view.ts";
import { volumeImages } from "../volumes/used-volumes.ts";
import { endingOf, stopAll } from "./plan-stop.ts";
import type { PodAction } from "./pod-action.ts";
import { holdsLaterContainers } from "./start-order.ts";

export type { PodAction };

export type PodPlan = {
  /** In order. Empty: nothing to do before `wakeAtMs` or a change. */
  readonly actions: readonly PodAction[];
  readonly wakeAtMs: number | undefined;
  /** Nothing of the pod runs any more and nothing will. */
  readonly finished: boolean;
  readonly why: string;
};

export type PlanInput = {
  readonly pod: Pod;
  readonly runtime: RuntimePod;
  readonly memory: PodMemory;
  /** Monotonic, like the times in `memory`. */
  readonly nowMs: number;
  /** Why the requested resize is not possible now; undefined if it is. */
  readonly resizeVerdict?: ResizeVerdict | undefined;
};

/** What to do next for a pod. */
export function planPod(input: PlanInput): PodPlan {
  const { pod, nowMs } = input;
  if (isTerminating(pod)) return planEnd(input, "the pod is being deleted");
  if (isTerminalPhase(pod.status?.phase)) return planEnd(input, `the pod is ${pod.status?.phase}`);
  const { verdict } = input.memory;
  if (verdict !== undefined) return planEnd(input, `the kubelet has failed the pod: ${verdict.reason}`);
  const deadlineMs = activeDeadlineMs(input);
  if (deadlineMs !== undefined && deadlineMs <= nowMs) return planEnd(input, "the pod's active deadline has passed");
  const plan = planRun(withRestartOfAll(input));
  return deadlineMs === undefined ? plan : { ...plan, wakeAtMs: Math.min(plan.wakeAtMs ?? deadlineMs, deadlineMs) };
}

/** Plans the termination and cleanup of a pod that no longer exists in the API. */
export function planRemoval(runtime: RuntimePod, memory: PodMemory, grace: number): PodPlan {
  const ending = stopAll(runtime, memory, { podGraceSeconds: grace });
  if (ending !== undefined)
    return { actions: ending, wakeAtMs: undefined, finished: false, why: "the pod no longer exists in the API" };
  const sandboxes = runtime.sandboxes.flatMap(({ id, ready }): PodAction[] => [
    ...(ready ? [{ kind: "stop-sandbox" as const, sandboxId: id }] : []),
    { kind: "remove-sandbox", sandboxId: id },
  ]);
  const containers = runtime.containers.map(({ id }): PodAction => ({ kind: "remove-container", containerId: id }));
  return {
    actions: [...containers, ...sandboxes],
    wakeAtMs: undefined,
    finished: sandboxes.length + containers.length === 0,
    why: "removing the pod's remaining containers and sandboxes",
  };
}

/** When activeDeadlineSeconds expires. */
export function activeDeadlineMs({ pod, memory }: Pick<PlanInput, "pod" | "memory">): number | undefined {
  const seconds = pod.spec?.activeDeadlineSeconds;
  if (seconds === undefined) return undefined;
  const ageWhenAcceptedMs = Math.max(0, memory.acceptedWallMs - startMs(pod, memory));
  return memory.acceptedMs - ageWhenAcceptedMs + Number(seconds) * 1000;
}

/** `status.startTime`, or when this kubelet accepted the pod, on the wall clock. */
export function startMs(pod: Pod, memory: PodMemory): number {
  const stated = Date.parse(pod.status?.startTime ?? "");
  return Number.isNaN(stated) ? memory.acceptedWallMs : stated;
}

function planEnd(input: PlanInput, why: string): PodPlan {
  const { runtime, memory } = input;
  const ending = stopAll(runtime, memory, endingOf(input));
  if (ending !== undefined) return { actions: ending, wakeAtMs: undefined, finished: false, why };
  const actions = stopSandboxes(input);
  return { actions, wakeAtMs: undefined, finished: actions.length === 0, why };
}

/** Includes dead sandboxes, whose network is released only by a stop. */
function stopSandboxes({ runtime, memory }: PlanInput): readonly PodAction[] {
  return runtime.sandboxes
    .filter(({ id, ready }) => ready || !memory.stoppedSandboxes.has(id))
    .map(({ id }) => ({ kind: "stop-sandbox", sandboxId: id }));
}

type Step = { readonly actions: readonly PodAction[]; readonly wakeAtMs?: number | undefined; readonly why?: string };

function planRun(input: PlanInput & { readonly restartOfAll?: RestartOfAll }): PodPlan {
  const { pod, runtime, memory, nowMs, restartOfAll } = input;
  const sandbox = currentSandbox(runtime);
  if (sandbox === undefined) return planSandbox(input);
  const superseded = activeContainers(runtime).filter(({ id }) => restartOfAll?.superseded.has(id));
  // As upstream, they get no grace period, and their preStop hooks do not run.
  const kills = stopAll({ ...runtime, containers: superseded }, memory, { podGraceSeconds: 0, restarts: () => true });
  if (kills !== undefined)
    return { actions: kills, wakeAtMs: undefined, finished: false, why: "a restart rule restarts all containers" };
  if (isFinished(input, sandbox)) {
    // Only sidecars can remain. They are not restarted, and the pod finishes once they have stopped.
    const ending = stopAll(runtime, memory, endingOf(input));
    const why = "all containers have ended";
    return {
      actions: [...removeDeadContainers(runtime, restartOfAll?.evidence), ...(ending ?? [])],
      wakeAtMs: undefined,
      finished: ending === undefined,
      why,
    };
  }
  const steps: Step[] = [{ actions: removeDeadContainers(runtime, restartOfAll?.evidence) }];
  const initialized = planInit(input, sandbox, steps);
  let isHeld = false;
  for (const container of initialized ? mainContainers(pod) : []) {
    const step = planContainer(input, sandbox, container);
    steps.push(isHeld ? { ...step, actions: step.actions.filter(({ kind }) => kind !== "start") } : step);
    isHeld ||= holdsLaterContainers(input, container, step.actions);
  }
  for (const container of ephemeralContainers(pod)) steps.push(planContainer(input, sandbox, container));
  const wakes = steps.flatMap((step) => step.wakeAtMs ?? []).filter((at) => at > nowMs);
  return {
    actions: steps.flatMap((step) => step.actions),
    wakeAtMs: wakes.length === 0 ? undefined : Math.min(...wakes),
    finished: false,
    why: steps.flatMap((step) => step.why ?? []).join("; "),
  };
}

function planSandbox(input: PlanInput): PodPlan {
  const { pod, runtime, memory, nowMs } = input;
  const nothing = { actions: [], wakeAtMs: undefined, finished: true };
  const isToRun = (name: string): boolean =>
    [...initContainers(pod), ...mainContainers(pod)].some(
      (container) => container.name === name && policyOf(pod, container) !== "Never",
    );
  const living = stopAll(runtime, memory, { podGraceSeconds: graceSeconds(pod), restarts: isToRun });
  if (living !== undefined)
    return {
      actions: living,
      wakeAtMs: undefined,
      finished: false,
      why: "the sandbox is gone: its containers are stopped",
    };
  const done = mainContainers(pod).every((container) =>
    isPermanentlyTerminated(input, container, newestContainer(runtime, container.name)),
  );
  if (done || hasFailedInit(input, runtime.sandboxes[0]?.id)) return { ...nothing, why: "all containers have ended" };
  const retryAtMs = setupRetryAtMs(memory.sandbox);
  if (retryAtMs > nowMs)
    return { actions: [], wakeAtMs: retryAtMs, finished: false, why: "the sandbox could not be set up; waiting" };
  const attempt = (runtime.sandboxes[0]?.attempt ?? -1) + 1;
  return {
    actions: [...stopSandboxes(input), { kind: "run-sandbox", attempt }],
    wakeAtMs: undefined,
    finished: false,
    why: "the pod has no sandbox",
  };
}

/** Plans init containers; true when the main containers may start. */
function planInit(input: PlanInput, sandbox: RuntimeSandbox, steps: Step[]): boolean {
  const { pod, runtime, memory } = input;
  const mainBegan = mainContainers(pod).some(
    (container) => newestContainer(runtime, container.name, sandbox.id) !== undefined,
  );
  for (const container of initContainers(pod)) {
    const newest = newestContainer(runtime, container.name, sandbox.id);
    if (isSidecar(container)) {
      steps.push(planContainer(input, sandbox, container));
      const started =
        newest?.phase === "running" &&
        postStartState(memory, newest) === undefined &&
        (container.startupProbe === undefined || memory.probes.get(newest.id)?.started === true);
      if (!started && !mainBegan) return false;
      continue;
    }
    if (mainBegan || (newest?.phase === "exited" && newest.exitCode === 0)) continue;
    if (newest?.phase === "exited" && !restartsAfter(pod, container, newest.exitCode)) return false;
    steps.push(planContainer(input, sandbox, container));
    return false;
  }
  return true;
}

function planContainer(input: PlanInput, sandbox: RuntimeSandbox, container: Container): Step {
  const { pod, runtime, memory } = input;
  const newest = newestContainer(runtime, container.name, sandbox.id);
  const lastRun = newestContainer(runtime, container.name);
  switch (newest?.phase) {
    case undefined:
      // The container had already finished before the sandbox was lost.
      if (!initContainers(pod).includes(container) && isPermanentlyTerminated(input, container, lastRun))
        return { actions: [] };
      return startNext(input, sandbox, container, lastRun);
    case "created": {
      // Created but never started: recreate it.
      const again = start(input, sandbox, container, { attempt: newest.attempt, finishedMs: undefined });
      const leaves = again.actions.some((action) => action.kind === "start");
      return leaves
        ? { ...again, actions: [{ kind: "remove-container", containerId: newest.id }, ...again.actions] }
        : again;
    }
    case "running":
      return planRunning(input, container, newest);
    case "unknown":
      return memory.stopping.has(newest.id)
        ? { actions: [] }
        : {
            actions: [
              {
                kind: "stop",
                container: newest,
                graceSeconds: 0,
                podGraceSeconds: 0,
                restarts: false,
                message: `Container ${container.name} is in an unknown state`,
              },
            ],
          };
    case "exited":
      return isPermanentlyTerminated(input, container, newest)
        ? { actions: [] }
        : startNext(input, sandbox, container, newest);
  }
}

/** Starts the container's next run, even if the previous one was in another sandbox. */
function startNext(
  input: PlanInput,
  sandbox: RuntimeSandbox,
  container: Container,
  before: RuntimeContainer | undefined,
): Step {
  const atMs = restartAtMs(input, container.name);
  if (atMs > input.nowMs) return { actions: [], wakeAtMs: atMs, why: `${container.name} is in restart backoff` };
  const attempt = before === undefined ? attemptAfterLoss(input.pod, container) : before.attempt + 1;
  return start(input, sandbox, container, { attempt, finishedMs: countedEndMs(input, container.name) });
}

function planRunning(input: PlanInput, container: Container, running: RuntimeContainer): Step {
  const { pod, memory } = input;
  if (memory.stopping.has(running.id)) return { actions: [] };
  const podGraceSeconds = graceSeconds(pod);
  const stop = (message: string, grace: number, isRestart: boolean): Step => {
    const how = { graceSeconds: grace, podGraceSeconds, restarts: isRestart };
    return { actions: [{ kind: "stop", container: running, ...how, message }] };
  };
  const restarted = (why: string): string => `Container ${container.name} ${why}, will be restarted`;
  // Restart regardless of the restart policy, since the new definition has not run yet.
  if (running.specHash !== "" && running.specHash !== specHash(container))
    return stop(restarted("definition changed"), podGraceSeconds, true);
  if (postStartState(memory, running) === "failed") return stop("FailedPostStartHook", podGraceSeconds, false);
  const failed = memory.probes.get(running.id)?.failedLiveness;
  if (failed === undefined) {
    const resize = resizeOf(input, container, running);
    if (resize === undefined) return { actions: [] };
    if (resize === "restart" && input.resizeVerdict === undefined)
      return stop(restarted("resize requires restart"), podGraceSeconds, true);
    return planResize(input, container, running);
  }
  const probe = failed === "startup" ? container.startupProbe : container.livenessProbe;
  const grace = Number(probe?.terminationGracePeriodSeconds ?? podGraceSeconds);
  const why = `failed ${failed} probe`;
  if (initContainers(pod).includes(container)) return stop(`Init container ${container.name} ${why}`, grace, true);
  const isRestart = policyOf(pod, container) !== "Never";
  return stop(isRestart ? restarted(why) : `Container ${container.name} ${why}`, grace, isRestart);
}

function planResize({ memory, nowMs, resizeVerdict }: PlanInput, container: Container, { id }: RuntimeContainer): Step {
  const why = `${container.name} needs to be resized`;
  if (resizeVerdict !== undefined) return { actions: [], wakeAtMs: nowMs + resizeRetryMs, why };
  const retryAtMs = setupRetryAtMs(memory.setup.get(container.name));
  if (retryAtMs > nowMs) return { actions: [], wakeAtMs: retryAtMs, why };
  return { actions: [{ kind: "resize", container, containerId: id }], why };
}

function start(
  input: PlanInput,
  sandbox: RuntimeSandbox,
  container: Container,
  before: { readonly attempt: number; readonly finishedMs: number | undefined },
): Step {
  const { pod, memory, nowMs } = input;
  const retryAtMs = setupRetryAtMs(memory.setup.get(container.name));
  if (retryAtMs > nowMs)
    return { actions: [], wakeAtMs: retryAtMs, why: `${container.name} could not be started; waiting` };
  const image = imageState(memory, container);
  if (image?.kind !== "ready") return planPull(input, container);
  const missing = volumeImages(pod, container).find((volume) => imageState(memory, volume)?.kind !== "ready");
  if (missing !== undefined) return planPull(input, missing);
  const { attempt, finishedMs: replacesFinishedMs } = before;
  return {
    actions: [
      { kind: "start", container, attempt, sandboxId: sandbox.id, imageRef: image.imageRef, replacesFinishedMs },
    ],
    why: `${container.name} needs to be started`,
  };
}

function planPull({ memory, nowMs }: PlanInput, container: Container): Step {
  const image = imageState(memory, container);
  if (image?.kind === "pulling") return { actions: [], why: `${container.name} waits for its image` };
  const pullAtMs = image?.kind === "failed" ? image.sinceMs + image.delayMs : nowMs;
  if (pullAtMs > nowMs) return { actions: [], wakeAtMs: pullAtMs, why: `${container.name} has no image; waiting` };
  return {
    actions: [{ kind: "pull", container, policy: pullPolicy(container) }],
    why: `${container.name} needs its image`,
  };
}

/** If the runtime has lost its containers, the restart count continues from the last reported status. */
function attemptAfterLoss({ status }: Pod, { name }: Container): number {
  const reported = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  const before = reported.find((item) => item.name === name);
  return before?.containerID === undefined || before.containerID === "" ? 0 : before.restartCount + 1;
}

/** Whether all main containers have terminated permanently, or an init container has failed permanently. */
function isFinished(input: PlanInput, sandbox: RuntimeSandbox): boolean {
  const { pod, runtime } = input;
  const ended = (container: Container): boolean =>
    isPermanentlyTerminated(input, container, newestContainer(runtime, container.name));
  return hasFailedInit(input, sandbox.id) || (mainContainers(pod).length > 0 && mainContainers(pod).every(ended));
}

function hasFailedInit({ pod, runtime }: PlanInput, sandboxId: string | undefined): boolean {
  return initContainers(pod).some((container) => {
    const newest = newestContainer(runtime, container.name, sandboxId);
    const hasFailed = !isSidecar(container) && newest?.phase === "exited" && newest.exitCode !== 0;
    return hasFailed && !restartsAfter(pod, container, newest.exitCode);
  });
}

/** Removes exited containers that are no longer needed for the status. */
function removeDeadContainers(runtime: RuntimePod, kept: readonly RuntimeContainer[] = []): readonly PodAction[] {
  const seen = new Map<string, number>();
  const actions: PodAction[] = [];
  for (const { name, id, phase } of runtime.containers) {
    const rank = seen.get(name) ?? 0;
    seen.set(name, rank + 1);
    if (rank > deadContainersKept && phase === "exited" && !kept.some((run) => run.id === id))
      actions.push({ kind: "remove-container", containerId: id });
  }
  const old = runtime.sandboxes
    .slice(1)
    .filter(({ id }) => !runtime.containers.some((container) => container.sandboxId === id));
  return [...actions, ...old.map(({ id }): PodAction => ({ kind: "remove-sandbox", sandboxId: id }))];
}
