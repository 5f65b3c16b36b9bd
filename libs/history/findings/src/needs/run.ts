// Why a container that has started exits, is killed, or does not get ready.
import { fieldAt, type JsonObject, numberAt, textAt } from "@keelson/api";
import { counted } from "@keelson/base";
import { warningsOf } from "../cluster/events.ts";
import type { Found } from "../cluster/object-ref.ts";
import { containerIn, lastExitOf } from "../cluster/pods.ts";
import { createdMs, timeAt } from "../cluster/times.ts";
import { clockSkewMaxMs, relapseWindowMaxMs, repeatedErrorsMin, startGraceMs } from "../limits.ts";
import { explainingLine, type Line, linesOf, parseLines, quoted } from "../logs/lines.ts";
import { isAboutCall } from "../logs/signs.ts";
import { type Context, isYoung, type Problem } from "../rule.ts";
import { brokenCalls } from "./calls.ts";
import { suspectNode } from "./comparison.ts";
import { staleSecrets } from "./credentials.ts";
import { loggedProblems } from "./logged-errors.ts";
import { memoryProblems } from "./memory.ts";
import { probeMismatches, probeTimingProblems } from "./probe.ts";
import { sharedEndOf } from "./shared-ends.ts";
import { commandProblems } from "./start.ts";

/** The problem of a container that has run. `status` is its status in the pod. */
export function runProblem(context: Context, pod: Found, status: JsonObject): Problem {
  const container = textAt(status, "name");
  const failure = failureOf(context, pod, status);
  const isRunning = fieldAt(status, "state", "running") !== undefined;
  const isPrevious = failure.reason !== "ContainerNotReady" && fieldAt(status, "state", "terminated") === undefined;
  const next = ["logs", pod.ref.name, "-c", container, "--tail=50", ...(isPrevious ? ["--previous"] : [])];
  const own = { ref: pod.ref, part: container, next, ...failure };
  if (failure.reason === "OutOfMemory") return { ...own, causes: memoryProblems(context, pod, container) };
  const error = failure.facts?.error ?? "";
  const isAboutProbe = failure.facts?.failure !== "exited";
  const mismatches = isAboutProbe ? probeMismatches(context, pod, { container, error }) : [];
  // A container that is not ready may repeat in this run what it said in the last, whose log is often gone.
  const hasOtherRun = isPrevious ? fieldAt(status, "ready") !== true : !isRunning;
  const log = [isPrevious, ...(hasOtherRun ? [!isPrevious] : [])]
    .map((one) => linesOf(context.cluster, pod.ref, { container, isPrevious: one }))
    .find((some = []) => some.length > 0);
  // The termination message may be the end of the log, and the output of an exec probe reads like one too.
  const isOwnOutput = !isAboutProbe || hasExecProbe(pod, container, error);
  const lines = [...(log ?? []), ...(isOwnOutput ? parseLines(error.split("\n")) : [])];
  const line = explainingLine(lines);
  const logged = line === undefined ? [] : loggedProblems(context, pod, { line, lines, container });
  const shown = line ?? (isAboutProbe ? undefined : log?.at(-1));
  const quote = shown === undefined || !log?.includes(shown) ? {} : withQuote(pod, shown, failure);
  const commands = isAboutProbe ? [] : commandProblems(context, pod, status);
  const causes =
    [mismatches, logged, commands].find((some) => some.length > 0) ?? guessedCauses(context, pod, { failure, line });
  const isStarting = failure.reason === "ContainerNotReady" && isStillStarting(context, pod, status);
  const isExplained = causes.some(({ reason }) => reason !== "ProbeTooStrict");
  if (isStarting && !isExplained) return { ...own, ...quote, severity: "progressing" };
  return { ...own, ...(mismatches.length > 0 ? {} : quote), severity: "failing", causes };
}

type Failure = Pick<Problem, "reason" | "summary" | "detail" | "facts">;

function failureOf({ cluster }: Context, pod: Found, status: JsonObject): Failure {
  const container = textAt(status, "name");
  const exit = lastExitOf(status);
  const warnings = warningsOf(cluster, pod).filter((one) => [container, ""].includes(one.container));
  const probe = (kinds: RegExp): string =>
    warnings.find(({ reason, message }) => reason === "Unhealthy" && kinds.test(message))?.message.trim() ?? "";
  const killing = probe(/^(?:Liveness|Startup) /);
  const unready = probe(/^(?:Readiness|Startup) /);
  const isRunningUnready = fieldAt(status, "state", "running") !== undefined && fieldAt(status, "ready") !== true;
  const isOutOfMemory = textAt(exit, "reason") === "OOMKilled";
  // A container that runs again after a crash is still failing, unless its readiness probe has more to say.
  if (exit === undefined || (isRunningUnready && !isOutOfMemory && killing === "" && unready !== "")) {
    const facts = { container, failure: "unready", error: unready } as const;
    return { reason: "ContainerNotReady", summary: `container ${container} is not ready`, detail: unready, facts };
  }
  if (isOutOfMemory) {
    const facts = { container, failure: "out-of-memory", error: "" } as const;
    return { reason: "OutOfMemory", summary: `container ${container} ran out of memory`, facts };
  }
  const code = textAt(exit, "exitCode");
  const isKilled = killing !== "" && ["0", "2", "137", "143"].includes(code);
  const hook = warnings.find(({ reason }) => reason === "FailedPostStartHook")?.message ?? "";
  const error = isKilled ? killing : textAt(exit, "message") || hook;
  const waiting = textAt(status, "state", "waiting", "reason");
  return {
    reason: "ContainerExited",
    summary: `container ${container} exited with code ${code}${waiting === "" ? "" : ` (${waiting})`}`,
    detail: error.trim().split("\n").at(-1) ?? "",
    facts: { container, failure: isKilled ? "killed-by-probe" : "exited", error },
  };
}

function hasExecProbe(pod: Found, container: string, error: string): boolean {
  const probe = `${error.split(" ", 1)[0]?.toLowerCase()}Probe`;
  return fieldAt(containerIn(pod.object, container), probe, "exec") !== undefined;
}

function withQuote(pod: Found, line: Line, { detail = "", facts }: Failure): Pick<Problem, "detail" | "evidence"> {
  return {
    detail: facts?.failure === "exited" || detail === "" ? line.text : detail,
    evidence: [quoted(pod.ref, line)],
  };
}

/** The causes that are likely when neither the probe's fields nor the log name one. */
function guessedCauses(
  context: Context,
  pod: Found,
  { failure: { facts = {} }, line }: { readonly failure: Failure; readonly line: Line | undefined },
): readonly Problem[] {
  // A program that said why it ended, and named no call, did not end because of a Service that happens to be down.
  const hasOtherReason =
    line !== undefined && !isAboutCall(line.kind) && (line.kind !== undefined || line.level === "fatal");
  if (facts.failure === "exited" && hasOtherReason) return [];
  const isUnanswered = /timeout|timed out|deadline|no route/i.test(facts.error ?? "") && facts.failure !== "exited";
  // Pods that are only starting are not ready either.
  const node = isUnanswered || facts.failure === "exited" ? suspectNode(context, pod, { isUnanswered }) : [];
  if (node.length > 0) return node;
  // A Service without a ready pod and without a cause is waiting for this pod in turn.
  const isCircular = ({ reason, causes = [] }: Problem): boolean => reason === "NoReadyPod" && causes.length === 0;
  const calls = brokenCalls(context, pod).filter(({ causes = [] }) => !causes.some(isCircular));
  if (calls.length > 0 || facts.failure === "exited") return calls;
  const { container = "", error = "" } = facts;
  // A program that answers its probe with an error is running, and may be turned away by something that it calls.
  const stale = /statuscode: 5/.test(error) ? staleSecrets(context, pod) : [];
  return stale.length > 0 ? stale : probeTimingProblems(context, pod, { container, error });
}

/** Whether a container is in its first run, and has had no more time than a start may take. */
function isStillStarting(context: Context, pod: Found, status: JsonObject): boolean {
  const spec = containerIn(pod.object, textAt(status, "name"));
  const seconds = (probe: string, field: string, otherwise: number): number =>
    numberAt(spec, probe, field) ?? otherwise;
  const allowedSeconds =
    seconds("readinessProbe", "initialDelaySeconds", 0) +
    seconds("startupProbe", "periodSeconds", 10) * seconds("startupProbe", "failureThreshold", 0);
  const startedMs = timeAt(status, "state", "running", "startedAt");
  const hasAnswered = warningsOf(context.cluster, pod).some(
    ({ message, count }) => count >= repeatedErrorsMin && /statuscode|probe failed: ?$/.test(message),
  );
  return (
    lastExitOf(status) === undefined &&
    !hasAnswered &&
    isYoung(context, startedMs, 1_000 * allowedSeconds + startGraceMs / 4)
  );
}

/**
 * The problem of a container that is ready at present and keeps being restarted. It has recovered once it has run for
 * twice as long as its last run lasted, which tells a loop from a few crashes at the start.
 */
export function relapseProblems(context: Context, pod: Found, status: JsonObject): readonly Problem[] {
  const restarts = numberAt(status, "restartCount") ?? 0;
  const exit = restarts === 0 ? undefined : fieldAt(status, "lastState", "terminated");
  // The reason is Unknown if the runtime has lost the container, as in a restart of the node.
  if (exit === undefined || textAt(exit, "reason") === "Unknown") return [];
  const endedMs = timeAt(exit, "finishedAt") ?? 0;
  const lastedMs = endedMs - (timeAt(exit, "startedAt") ?? endedMs);
  const startedMs = timeAt(status, "state", "running", "startedAt") ?? endedMs;
  // A status that is older than its pod was loaded from a dump, and is judged at the time of its last warning.
  const isLoaded = startedMs < (createdMs(pod.object) ?? 0) - clockSkewMaxMs;
  const nowMs = (isLoaded ? warningsOf(context.cluster, pod)[0]?.atMs : undefined) ?? context.cluster.nowMs;
  if (nowMs - startedMs >= Math.min(2 * lastedMs + 10_000, relapseWindowMaxMs)) return [];
  const problem = runProblem(context, pod, status);
  const isOutOfMemory = problem.reason === "OutOfMemory";
  const hasMismatch = problem.causes?.some(({ reason }) => /^Probe.*Mismatch$/.test(reason)) ?? false;
  const isPlanned = problem.facts?.failure === "exited" && textAt(exit, "exitCode") === "0";
  const restartsMin = isOutOfMemory || hasMismatch ? 1 : problem.facts?.failure === "killed-by-probe" ? 2 : 3;
  if (isPlanned || restarts < restartsMin) return [];
  const shared = sharedEndOf(context, pod, endedMs);
  if (shared?.severity === "over") return [];
  const { causes: own = [] } = problem;
  const causes = own.length > 0 || shared === undefined ? own : [shared];
  const text = `it is ready now, and has been restarted ${counted(restarts, "time")}`;
  const evidence = [...(problem.evidence ?? []), { source: "status", ref: pod.ref, text } as const];
  return [{ ...problem, evidence, sinceMs: endedMs, causes }];
}
