// Why a pod that has a node does not start or has failed. `run.ts` explains a container that has started.
import { conditionOf, fieldAt, type JsonObject, listAt, textAt } from "@keelson/api";
import { type Note, warningsOf } from "../cluster/events.ts";
import type { Found } from "../cluster/object-ref.ts";
import { containerIn, containerStatusesOf, lastExitOf } from "../cluster/pods.ts";
import { startNeedsOf } from "../cluster/references.ts";
import { createdMs, timeAt } from "../cluster/times.ts";
import { startGraceMs } from "../limits.ts";
import { type Context, isYoung, type Problem } from "../rule.ts";
import { evictionProblem } from "./eviction.ts";
import { imageProblems, innermost } from "./image.ts";
import { silentKubelet } from "./node.ts";
import { unmetNeeds } from "./references.ts";
import { runProblem } from "./run.ts";
import { type Failure, startProblems } from "./start.ts";

/** The problem of a pod that is on a ready node and is not ready itself. */
export function containerProblem(context: Context, pod: Found): Problem {
  const { ref, object } = pod;
  if (textAt(object, "status", "reason") !== "") return evictionProblem(context, pod);
  const status = firstUnready(object);
  const container = textAt(status, "name");
  const waiting = textAt(status, "state", "waiting", "reason");
  const message = textAt(status, "state", "waiting", "message");
  const warnings = warningsOf(context.cluster, pod).filter(
    (one) => container === "" || [container, ""].includes(one.container),
  );
  if (/Image/.test(waiting)) {
    // During the backoff the status may no longer say what the registry answered.
    const pulls = warnings.filter((event) => /^(?:Failed|BackOff|InspectFailed|ErrImageNeverPull)$/.test(event.reason));
    const messages = [message, ...pulls.map((event) => event.message), waiting];
    return {
      ref,
      reason: "ImagePullFailed",
      part: container,
      summary: `cannot pull the image ${textAt(containerIn(object, container), "image")} (${waiting})`,
      detail: innermost(message),
      facts: { container, error: messages.join("\n") },
      causes: imageProblems(context, pod, { container, messages }),
    };
  }
  const exit = lastExitOf(status);
  if (textAt(exit, "reason") === "StartError")
    return startProblem(context, pod, { container, error: textAt(exit, "message") });
  const obstacle = obstacleSinceExit(status, warnings);
  if (obstacle !== undefined) return startProblem(context, pod, { container, error: obstacle.message });
  if (status !== undefined && (waiting === "" || waiting === "CrashLoopBackOff"))
    return runProblem(context, pod, status);
  if (status === undefined && textAt(object, "status", "phase") === "Running") {
    const error = textAt(conditionOf(object, "Ready"), "message");
    const facts = { failure: "unready", error } as const;
    return { ref, reason: "ConditionUnmet", summary: "is not ready", detail: error, facts };
  }
  const warning = warnings.find(({ reason }) => reason !== "FailedScheduling");
  return startProblem(context, pod, { container, error: message || (warning?.message ?? "") });
}

/** After a restart of its node a container shows its last exit, although what holds it is a mount or the sandbox. */
function obstacleSinceExit(status: JsonObject | undefined, warnings: readonly Note[]): Note | undefined {
  const exit = lastExitOf(status);
  if (exit === undefined || fieldAt(status, "state", "running") !== undefined) return undefined;
  const endedMs = timeAt(exit, "finishedAt") ?? 0;
  return warnings.find(
    ({ reason, atMs = 0 }) =>
      /^Failed(?:Mount|AttachVolume|MapVolume|CreatePodSandBox)$/.test(reason) && atMs >= endedMs,
  );
}

function startProblem(context: Context, pod: Found, failure: Failure): Problem {
  const { ref, object } = pod;
  const unmet = unmetNeeds(context, pod, { needs: startNeedsOf(object) });
  const isSilent = failure.error === "" && unmet.length === 0;
  const told = unmet.length > 0 ? unmet : startProblems(context, pod, failure);
  const causes = isSilent ? silentKubelet(context, pod) : told;
  const isStarting = isSilent && causes.length === 0 && isYoung(context, createdMs(object), startGraceMs);
  return {
    ref,
    reason: "NotStarted",
    summary: "has not started",
    severity: isStarting ? "progressing" : "failing",
    detail: failure.error || textAt(conditionOf(object, "Ready"), "message"),
    facts: failure,
    causes,
  };
}

/**
 * The status of the first container that is not ready. One that has ended well counts only if it should keep running.
 */
function firstUnready(pod: JsonObject): JsonObject | undefined {
  const mustRun = (status: JsonObject): boolean =>
    textAt(pod, "spec", "restartPolicy") === "Always" && listAt(pod, "status", "containerStatuses").includes(status);
  const unready = containerStatusesOf(pod).filter(
    (status) =>
      fieldAt(status, "ready") !== true &&
      (textAt(status, "state", "terminated", "exitCode") !== "0" || mustRun(status)),
  );
  // A sidecar may be unready only because the container beside it cannot be created.
  return (
    unready.find((status) => /Image|^CreateContainer/.test(textAt(status, "state", "waiting", "reason"))) ?? unready[0]
  );
}
