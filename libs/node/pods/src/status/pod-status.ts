// The status a kubelet reports: phase, conditions, addresses, one entry per container. Pure: previous transition
// times are kept as long as a condition does not change.
import {
  type Container,
  type ContainerStatus,
  formatTime,
  isTerminating,
  type Pod,
  type PodCondition,
  type PodStatus,
  qosClassOf,
} from "@keelson/api";
import { activeDeadlineMs, startMs } from "../plan/plan-pod.ts";
import type { PodMemory, Verdict } from "../memory.ts";
import type { NodeFeatures } from "../node/node-features.ts";
import {
  ephemeralContainers,
  initContainers,
  isSidecar,
  isTerminalPhase,
  mainContainers,
  restartsAfter,
} from "../pod-spec.ts";
import { actualAllocation, withAllocation } from "../resources/allocation.ts";
import { podResourcesStatus } from "../resources/pod-resources.ts";
import { isResizing, type PendingResize, type ResizeVerdict } from "../resources/resize.ts";
import { type RestartOfAll, withRestartOfAll } from "../restart-all.ts";
import { currentSandbox, activeContainers, newestContainer, type RuntimePod } from "../runtime-view.ts";
import { containerStatus, type StatusInput } from "./container-status.ts";
import { resizeConditions, resizeConditionTypes } from "./resize-conditions.ts";

export type PodStatusInput = {
  readonly pod: Pod;
  readonly runtime: RuntimePod;
  readonly memory: PodMemory;
  /** Monotonic, like the times in `memory`. */
  readonly nowMs: number;
  /** For timestamps; by default `nowMs`. */
  readonly wallMs?: number;
  readonly runtimeName: string;
  readonly hostIps: readonly string[];
  /** For a pod whose spec has the requested resources. Prefer `pendingResize`, with the granted ones in the spec. */
  readonly resizeVerdict?: ResizeVerdict | undefined;
  readonly pendingResize?: PendingResize | undefined;
  readonly features?: NodeFeatures | undefined;
};

/** The status of a pod as this node sees it. */
export function podStatus(known: PodStatusInput): PodStatus {
  const input = withRestartOfAll(known);
  const { pod, runtime, memory, nowMs, hostIps } = input;
  const isLate = (activeDeadlineMs(input) ?? Number.POSITIVE_INFINITY) <= nowMs;
  const isOver = isTerminating(pod) || isTerminalPhase(pod.status?.phase) || isLate || memory.verdict !== undefined;
  const initial: StatusInput = { ...input, ending: isOver && activeContainers(runtime).length === 0 };
  const initStatuses = initContainers(pod).map((container) => containerStatus(initial, container));
  const statuses = mainContainers(pod).map((container) => containerStatus(initial, container));
  const ephemeral = ephemeralContainers(pod).map((container) => containerStatus(initial, container));
  const verdict = isTerminating(pod) ? undefined : (memory.verdict ?? (isLate ? tooLate : undefined));
  const found = phaseOf(input, initStatuses, statuses, verdict !== undefined);
  const stated = pod.status?.phase;
  // Report a terminal phase only once nothing is running, because controllers then replace the pod.
  const isEarly = isTerminalPhase(found) && !isTerminalPhase(stated) && activeContainers(runtime).length > 0;
  const phase = isEarly ? (stated ?? "Running") : found;
  const ips = podIps(input);
  // A rejected pod has no container statuses.
  const isRejected =
    phase === "Failed" && runtime.containers.length + (pod.status?.containerStatuses ?? []).length === 0;
  const { generation } = pod.metadata;
  const inProgress = isResizing(pod, runtime, memory) ? (input.resizeVerdict ?? "InProgress") : undefined;
  const actual = inProgress === undefined ? pod : withAllocation(pod, actualAllocation(runtime, memory));
  const resize = input.pendingResize?.reason ?? inProgress;
  return {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    phase,
    ...(verdict !== undefined && phase === "Failed" && !isTerminalPhase(stated)
      ? { reason: verdict.reason, message: verdict.message }
      : statedReason(pod)),
    conditions: conditionsOf(input, { phase, initStatuses, statuses }),
    ...(hostIps[0] === undefined ? {} : { hostIP: hostIps[0], hostIPs: hostIps.map((ip) => ({ ip })) }),
    ...(ips[0] === undefined ? {} : { podIP: ips[0], podIPs: ips.map((ip) => ({ ip })) }),
    startTime: formatTime(startMs(pod, memory)),
    ...(isRejected || initStatuses.length === 0 ? {} : { initContainerStatuses: initStatuses }),
    ...(isRejected ? {} : { containerStatuses: statuses.toSorted(byName) }),
    ...(ephemeral.length === 0 ? {} : { ephemeralContainerStatuses: ephemeral.toSorted(byName) }),
    qosClass: pod.status?.qosClass ?? qosClassOf(pod),
    ...(isRejected ? {} : podResourcesStatus(pod, actual)),
    ...(resize === undefined ? {} : { resize }),
  };
}

function byName(a: ContainerStatus, b: ContainerStatus): number {
  return a.name < b.name ? -1 : 1;
}

const tooLate: Verdict = {
  reason: "DeadlineExceeded",
  message: "Pod was active on the node longer than the specified deadline",
};

function statedReason({ status }: Pod): { readonly reason?: string; readonly message?: string } {
  if (status?.phase !== "Failed") return {};
  return {
    ...(status.reason === undefined ? {} : { reason: status.reason }),
    ...(status.message === undefined ? {} : { message: status.message }),
  };
}

function podIps({ pod, runtime, hostIps }: PodStatusInput): readonly string[] {
  if (pod.spec?.hostNetwork === true) return hostIps;
  const known = runtime.sandboxes[0]?.ips ?? [];
  return known.length > 0 ? known : (pod.status?.podIPs ?? []).flatMap(({ ip }) => ip ?? []);
}

/** Names of the init containers that the pod still waits for; none once a main container has been created. */
function incompleteInit({ pod, runtime }: PodStatusInput, { phase, initStatuses }: Facts): readonly string[] {
  const mainBegan = mainContainers(pod).some(({ name }) => newestContainer(runtime, name) !== undefined);
  if (mainBegan || phase === "Succeeded") return [];
  return initContainers(pod)
    .filter((container, i) => {
      const status = initStatuses[i];
      return isSidecar(container) ? status?.started !== true : status?.state?.terminated?.exitCode !== 0;
    })
    .map(({ name }) => name);
}

function phaseOf(
  input: PodStatusInput,
  initStatuses: readonly ContainerStatus[],
  statuses: readonly ContainerStatus[],
  isMarkedFailed: boolean,
): string {
  const { pod } = input;
  const stated = pod.status?.phase;
  if (isTerminalPhase(stated)) return stated as string;
  if (isMarkedFailed) return "Failed";
  const living = activeContainers(input.runtime).length > 0;
  const initFailed = initContainers(pod).some(
    (container, i) => !isSidecar(container) && finalOutcome(pod, container, initStatuses[i]) === "failed",
  );
  if (initFailed) return "Failed";
  const ended = statuses.filter(
    (status) => status.state?.terminated !== undefined || status.lastState?.terminated !== undefined,
  );
  const running = statuses.filter((status) => status.state?.running !== undefined);
  const neverRan =
    statuses.length - running.length - ended.filter((status) => status.state?.running === undefined).length;
  // A terminating pod starts nothing more, so it has failed unless all containers succeeded.
  if (isTerminating(pod) && !living) return allSucceeded(statuses) ? "Succeeded" : "Failed";
  // Init containers run again in a new sandbox.
  const isInitializing = initContainers(pod).some(
    (container, i) => !isSidecar(container) && initStatuses[i]?.state?.running !== undefined,
  );
  if (isInitializing && running.length === 0) return "Pending";
  // A pod that was Running does not return to Pending when the runtime loses its containers.
  if (neverRan > 0) return stated === "Running" ? "Running" : "Pending";
  if (running.length > 0) return "Running";
  if (statuses.some((status) => status.state?.waiting !== undefined)) return "Running";
  if (mainContainers(pod).some((container, i) => finalOutcome(pod, container, statuses[i]) === undefined))
    return "Running";
  return allSucceeded(statuses) ? "Succeeded" : "Failed";
}

/** The outcome of a container that will not run again. */
function finalOutcome(
  pod: Pod,
  container: Container,
  status: ContainerStatus | undefined,
): "done" | "failed" | undefined {
  const exitCode = status?.state?.terminated?.exitCode;
  if (exitCode === undefined || restartsAfter(pod, container, exitCode)) return undefined;
  return exitCode === 0 ? "done" : "failed";
}

function allSucceeded(statuses: readonly ContainerStatus[]): boolean {
  return statuses.every((status) => status.state?.terminated?.exitCode === 0);
}

type Facts = {
  readonly phase: string;
  readonly initStatuses: readonly ContainerStatus[];
  readonly statuses: readonly ContainerStatus[];
};

/** Sets the kubelet's conditions and preserves the others (PodScheduled, readiness gates). */
function conditionsOf(
  input: PodStatusInput & { readonly restartOfAll?: RestartOfAll },
  facts: Facts,
): readonly PodCondition[] {
  const { pod, runtime } = input;
  const { verdict } = input.memory;
  const over = isTerminalPhase(facts.phase);
  const ready = readyOf(pod, facts);
  const incomplete = incompleteInit(input, facts);
  const own: readonly Omit<PodCondition, "lastTransitionTime">[] = [
    { type: "PodReadyToStartContainers", ...sandboxReadiness(runtime) },
    incomplete.length === 0
      ? {
          type: "Initialized",
          status: "True",
          ...(over && facts.phase === "Succeeded" ? { reason: "PodCompleted" } : {}),
        }
      : {
          type: "Initialized",
          status: "False",
          reason: "ContainersNotInitialized",
          message: `containers with incomplete status: [${incomplete.join(" ")}]`,
        },
    gateReady(pod, ready),
    { type: "ContainersReady", ...ready },
    { type: "PodScheduled", status: "True" },
    ...(over ? [] : resizeConditions(input)),
    ...restartCondition(pod, input.restartOfAll),
    ...(verdict?.isDisruption === true
      ? [
          {
            type: "DisruptionTarget",
            status: "True",
            reason: "TerminationByKubelet",
            message: verdict.message,
          },
        ]
      : []),
  ];
  const previous = pod.status?.conditions ?? [];
  const { generation } = pod.metadata;
  const seen = generation === undefined ? {} : { observedGeneration: generation };
  const merged = own.map((condition) =>
    withTransition({ ...condition, ...seen }, previous, input.wallMs ?? input.nowMs),
  );
  const foreign = previous.filter(
    ({ type }) => !resizeConditionTypes.includes(type) && !own.some((one) => one.type === type),
  );
  return [...merged, ...foreign];
}

/** A pod has this condition from its first restart of all containers on. */
function restartCondition({ status }: Pod, restart: RestartOfAll | undefined): readonly PodCondition[] {
  const type = "AllContainersRestarting";
  if (restart?.hasBegun === false)
    return [
      {
        type,
        status: "True",
        reason: "RestartAllContainersStarted",
        message: "container exited with restart policy rule",
      },
    ];
  const hasRestarted =
    restart !== undefined || status?.conditions?.some((condition) => condition.type === type) === true;
  return hasRestarted ? [{ type, status: "False" }] : [];
}

type Readiness = { readonly status: string; readonly reason?: string; readonly message?: string };

function sandboxReadiness(runtime: RuntimePod): Readiness {
  if (currentSandbox(runtime) !== undefined) return { status: "True" };
  const message = runtime.sandboxes.length === 0 ? "no pod sandbox exists" : "pod sandbox is not ready";
  return { status: "False", reason: "PodSandboxNotReady", message };
}

function readyOf(pod: Pod, { phase, initStatuses, statuses }: Facts): Readiness {
  if (phase === "Succeeded") return { status: "False", reason: "PodCompleted" };
  if (phase === "Failed") return { status: "False", reason: "PodFailed" };
  const sidecars = initContainers(pod).flatMap((container, i) => (isSidecar(container) ? (initStatuses[i] ?? []) : []));
  const unready = [...sidecars, ...statuses].filter((status) => !status.ready).map((status) => status.name);
  if (unready.length === 0) return { status: "True" };
  return {
    status: "False",
    reason: "ContainersNotReady",
    message: `containers with unready status: [${unready.join(" ")}]`,
  };
}

function gateReady(pod: Pod, containers: Readiness): Omit<PodCondition, "lastTransitionTime"> {
  const closed = (pod.spec?.readinessGates ?? []).flatMap(({ conditionType }) => {
    const status = pod.status?.conditions?.find(({ type }) => type === conditionType)?.status;
    if (status === undefined) return `corresponding condition of pod readiness gate "${conditionType}" does not exist.`;
    return status === "True" ? [] : `the status of pod readiness gate "${conditionType}" is not "True", but ${status}`;
  });
  if (containers.status !== "True" || closed.length === 0) return { type: "Ready", ...containers };
  return { type: "Ready", status: "False", reason: "ReadinessGatesNotReady", message: closed.join(", ") };
}

function withTransition(
  condition: Omit<PodCondition, "lastTransitionTime">,
  previous: readonly PodCondition[],
  nowMs: number,
): PodCondition {
  const before = previous.find(({ type }) => type === condition.type);
  const unchanged = before?.status === condition.status && before.lastTransitionTime !== undefined;
  return { ...condition, lastTransitionTime: unchanged ? (before.lastTransitionTime as string) : formatTime(nowMs) };
}
