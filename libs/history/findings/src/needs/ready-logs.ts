// A pod can be ready and fail all the same. Healthy programs log errors too, so an error counts only if it is of a
// known class, repeats, is recent, and concerns something that the pod is configured to use.
import { conditionOf } from "@keelson/api";
import { displayName, type Found } from "../cluster/object-ref.ts";
import { isPodHealthy } from "../cluster/pods.ts";
import { podsBehind } from "../cluster/services.ts";
import { addressesOf } from "../cluster/settings.ts";
import { timeAt } from "../cluster/times.ts";
import { recentErrorMs, repeatedErrorsMin } from "../limits.ts";
import { type Line, linesOf, quoted } from "../logs/lines.ts";
import { isAboutCall, signOf } from "../logs/signs.ts";
import type { Context, Problem } from "../rule.ts";
import { callsOf } from "./calls.ts";
import { targetOf } from "./logged-calls.ts";
import { type LoggedError, loggedProblems } from "./logged-errors.ts";

/** The number of distinct errors of one log that are looked into, the latest first. */
const errorsPerLogMax = 12;
const ownKinds: ReadonlySet<string> = new Set([
  "forbidden",
  "token-rejected",
  "file-denied",
  "file-missing",
  "disk-full",
  "read-only",
  "out-of-memory",
]);

/** The problems that the logs of a ready pod show. */
export function readyLogProblems(context: Context, pod: Found): readonly Problem[] {
  const { cluster } = context;
  const logs = cluster.logsOf(pod.ref).filter(({ isPrevious }) => !isPrevious);
  return logs.flatMap(({ container }) => {
    const lines = linesOf(cluster, pod.ref, { container, isPrevious: false }) ?? [];
    const errors = lines.flatMap((line) => errorIn(context, pod, line) ?? []).toReversed();
    const groups = Map.groupBy(errors, (line) => subjectOf(context, pod, line));
    if (groups.size > errorsPerLogMax)
      cluster.reachLimit(
        pod.ref,
        `only the last ${errorsPerLogMax} kinds of error in the log of ${displayName(pod.ref)} were looked into`,
      );
    const explained = [...groups.values().take(errorsPerLogMax)].flatMap((group) => {
      const [line] = group;
      if (line === undefined) return [];
      const problems = problemsOfError(context, pod, { line, lines, container });
      const isRecent = cluster.nowMs - (line.atMs ?? cluster.nowMs) < recentErrorMs;
      const isRepeated = group.length >= repeatedErrorsMin && signOf(line.text) !== undefined;
      return isRecent && isRepeated ? problems : problems.filter((problem) => isConfirmed(problem, isRecent));
    });
    if (explained.length === 0) doubtRepeatedError(context, pod, lines);
    return explained;
  });
}

/** An error that no rule explains is no finding, and yet a pod that keeps logging it is not known to be healthy. */
function doubtRepeatedError({ cluster, doubt }: Context, pod: Found, lines: readonly Line[]): void {
  const errors = lines
    .filter(({ level }) => level === "error" || level === "fatal")
    .filter(({ atMs = cluster.nowMs }) => cluster.nowMs - atMs < recentErrorMs);
  const groups = Map.groupBy(errors, ({ text }) => text.replace(/[\w-]*\d[\w-]*/g, ""));
  const line = [...groups.values()].find((group) => group.length >= repeatedErrorsMin)?.at(-1);
  const { ref } = cluster.workloadOf(pod);
  if (line !== undefined)
    doubt(ref, `${displayName(ref)} is ready, and keeps logging an error that no rule explains: ${line.text}`);
}

/** The line if it reports an error of interest. One in unknown words counts as a failed call if it names an address. */
function errorIn({ cluster }: Context, pod: Found, line: Line): Line | undefined {
  // A web server says the same of every page that a visitor asks for in vain.
  if (line.kind === "file-missing" && !/\/secrets\//.test(line.text)) return undefined;
  if (isAboutCall(line.kind) || ownKinds.has(line.kind ?? "")) return line;
  if (line.level !== "error" && line.level !== "fatal") return undefined;
  const isAboutAddress = addressesOf(cluster, pod).some(
    ({ port, field }) => port !== undefined && line.text.includes(field.value),
  );
  return isAboutAddress ? { ...line, kind: "connect" } : undefined;
}

/**
 * A single line is enough if the objects show the same. A Service that never existed may have been optional, though.
 */
function isConfirmed({ reason, causes = [] }: Problem, isRecent: boolean): boolean {
  const isAbsent = causes.some((cause) => cause.reason === "NotFound");
  return reason === "AddressMismatch" || (reason === "CallsBrokenService" && (isRecent || !isAbsent));
}

function subjectOf(context: Context, pod: Found, line: Line): string {
  return `${line.kind} ${isAboutCall(line.kind) ? targetOf(context, pod, { line, lines: [line] })?.host : ""}`;
}

function problemsOfError(context: Context, pod: Found, error: LoggedError): readonly Problem[] {
  const { line } = error;
  if (isAboutCall(line.kind)) return isAboutOwnCall(context, pod, error) ? loggedProblems(context, pod, error) : [];
  const { ref } = context.cluster.workloadOf(pod);
  // Monitoring agents are denied parts of /proc and /sys all day, and say so as a warning.
  const isWarning =
    line.kind?.startsWith("file-") === true && (line.level === "routine" || /\/(?:proc|sys)\//.test(line.text));
  const causes = isWarning ? [] : loggedProblems(context, pod, error);
  const words = { summary: "is ready, but keeps logging an error", detail: line.text };
  if (causes.length === 0) return [];
  return [{ ref, reason: "LogsErrors", part: line.kind ?? "", ...words, evidence: [quoted(pod.ref, line)], causes }];
}

/** A server logs the failed logins of its clients, and many programs look in vain for updates or a collector. */
function isAboutOwnCall(context: Context, pod: Found, error: LoggedError): boolean {
  const { cluster } = context;
  const { kind, atMs } = error.line;
  const target = targetOf(context, pod, error);
  if (target === undefined)
    return kind === "connections-exhausted" || (kind === "dns" && callsOf(context, pod).length > 0);
  const service = target.service && cluster.get(target.service);
  if (kind === "bad-answer" && target.address === undefined) return false;
  if (service === undefined)
    return target.address !== undefined || target.host.includes(".svc") || target.isFreeClusterIp === true;
  // Callers that started before their server logged errors until it became ready.
  const readyTimes = podsBehind(cluster, service)
    .filter(({ object }) => isPodHealthy(object))
    .map(({ object }) => timeAt(conditionOf(object, "Ready"), "lastTransitionTime") ?? 0);
  return atMs === undefined || readyTimes.length === 0 || atMs > Math.min(...readyTimes) + settleMs;
}

/** After a pod has become ready, its Service's rules and its callers' backoffs take this long to catch up. */
const settleMs = 15_000;
