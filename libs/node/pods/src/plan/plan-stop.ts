// Plans how a pod's containers are stopped: all at once, except that sidecars get their stop signal last, in reverse
// order. Every preStop hook starts at once, also those of sidecars, as upstream.
import type { Container, Pod } from "@keelson/api";
import type { PodMemory } from "../memory.ts";
import { graceSeconds, initContainers, isSidecar } from "../pod-spec.ts";
import { activeContainers, type RuntimeContainer, type RuntimePod } from "../runtime-view.ts";
import type { PodAction } from "./pod-action.ts";

export type Ending = {
  readonly podGraceSeconds: number;
  /** In start order. */
  readonly sidecars?: readonly Container[];
  /** The grace period that remains for the sidecars. */
  readonly sidecarGraceSeconds?: number;
  /** Whether a container is to run again afterwards; none when undefined. */
  readonly restarts?: (container: string) => boolean;
};

/** Minimum grace period of a sidecar that had to wait for other containers. */
const sidecarGraceMinSeconds = 2;

export function endingOf(input: { readonly pod: Pod; readonly memory: PodMemory; readonly nowMs: number }): Ending {
  const { pod, memory, nowMs } = input;
  const podGraceSeconds = Math.min(graceSeconds(pod), memory.verdict?.graceSeconds ?? Number.POSITIVE_INFINITY);
  const untilMs =
    memory.endingMs === undefined
      ? Date.parse(pod.metadata?.deletionTimestamp ?? "")
      : memory.endingMs + podGraceSeconds * 1000;
  const leftSeconds = Number.isNaN(untilMs) ? podGraceSeconds : Math.ceil((untilMs - nowMs) / 1000);
  const sidecarGraceSeconds = Math.min(podGraceSeconds, Math.max(sidecarGraceMinSeconds, leftSeconds));
  return { podGraceSeconds, sidecars: initContainers(pod).filter(isSidecar), sidecarGraceSeconds };
}

/** Undefined if nothing is running; empty while stops are in progress. */
export function stopAll(runtime: RuntimePod, memory: PodMemory, ending: Ending): readonly PodAction[] | undefined {
  const { podGraceSeconds, restarts, sidecars = [], sidecarGraceSeconds = podGraceSeconds } = ending;
  const living = activeContainers(runtime);
  if (living.length === 0) return undefined;
  const sidecarOf = (run: RuntimeContainer): Container | undefined => sidecars.find(({ name }) => name === run.name);
  const others = living.filter((run) => sidecarOf(run) === undefined);
  const last = sidecars.findLast((sidecar) => living.some(({ name }) => name === sidecar.name));
  const due = others.length > 0 ? others : living.filter(({ name }) => name === last?.name);
  const hooks = living
    .filter((run) => !due.includes(run) && sidecarOf(run)?.lifecycle?.preStop !== undefined)
    .filter(({ id }) => podGraceSeconds > 0 && !memory.preStops.has(id) && !memory.stopping.has(id))
    .map((container): PodAction => ({ kind: "pre-stop", container, graceSeconds: podGraceSeconds }));
  const stops = due
    .filter(({ id }) => (memory.stopping.get(id) ?? Number.POSITIVE_INFINITY) > podGraceSeconds)
    // A hook is waited for, unless the grace period has been shortened since it began.
    .filter(({ id }) => (memory.preStops.get(id)?.runsForSeconds ?? Number.POSITIVE_INFINITY) > podGraceSeconds)
    .map((container): PodAction => ({
      kind: "stop",
      container,
      graceSeconds: others.length > 0 ? podGraceSeconds : sidecarGraceSeconds,
      podGraceSeconds,
      restarts: restarts?.(container.name) === true,
      message: `Stopping container ${container.name}`,
    }));
  return [...hooks, ...stops];
}
