// Finds the run of a container that `kubectl logs --previous` shows: the one in its status's `lastState`.
import { isTerminating, type Pod } from "@keelson/api";
import { initContainers, isTerminalPhase, mainContainers, restartsAfter } from "../pod-spec.ts";
import type { RuntimeContainer } from "../runtime-view.ts";

/** The run's attempt number; undefined if there is none. While a restart is pending, it is the newest run itself. */
export function previousAttempt(pod: Pod, newest: RuntimeContainer): number | undefined {
  const container = [...initContainers(pod), ...mainContainers(pod)].find(({ name }) => name === newest.name);
  const isOver = isTerminating(pod) || isTerminalPhase(pod.status?.phase);
  if (newest.phase === "exited" && !isOver && container !== undefined && restartsAfter(pod, container, newest.exitCode))
    return newest.attempt;
  return newest.attempt > 0 ? newest.attempt - 1 : undefined;
}
