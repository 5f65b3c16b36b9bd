// Reads a log, and picks the line that explains a failure.
import type { Cluster } from "../cluster/cluster.ts";
import type { Found, ObjectRef } from "../cluster/object-ref.ts";
import type { Evidence } from "../finding.ts";
import { logLineLengthMax, logLinesMax } from "../limits.ts";
import { withoutColors } from "../text.ts";
import { isAboutCall, type SignKind, signOf } from "./signs.ts";

/** A log line that is neither empty nor a frame of a stack trace. */
export type Line = {
  readonly text: string;
  /** The kubelet's timestamp, if the log was read with them. */
  readonly atMs: number | undefined;
  readonly level: "fatal" | "error" | "routine" | "none";
  readonly kind: SignKind | undefined;
};

/** A program's last words are among this many lines at the end of its log. */
const lastWordsMax = 8;

const stackFrame =
  /^\s+at |^  (?:errno|code|syscall|address|port|hostname|path): |^\s*\.\.\. \d+ (?:more|common)|^\s+File "|^goroutine \d|^\t\/|^[\w./*()-]+\((?:0x.*|\{.*|\.\.\.)?\)$|^created by |^\s*[\^~}\])]+\s*$/;
const levelField = /\b(?:level|severity|lvl)\\?"?\s*[=:]\s*\\?"?([a-z]+)/i;
const levelWord =
  /\b(TRACE|DEBUG|INFO|NOTICE|WARN(?:ING)?|ERROR|FATAL)\b|\[(debug|info|note|notice|warn(?:ing)?)\]|^(?:([IW])\d{4} |(warn(?:ing)?|info):)/;

/** Parses the last lines of a log, or of any other output of a container. */
export function parseLines(raw: readonly string[]): readonly Line[] {
  return raw.slice(-logLinesMax).flatMap((one) => {
    const [stamp = ""] = /^\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:\d\d) /.exec(one) ?? [];
    const text = withoutColors(one.slice(stamp.length, logLineLengthMax)).trimEnd();
    if (text === "" || stackFrame.test(text)) return [];
    const level = levelOf(text);
    const kind = signOf(text);
    // Access logs and dumps of settings are full of status codes and of the word "timeout".
    const isMention = kind === "bad-answer" && level !== "error" && level !== "fatal";
    return { text, atMs: Date.parse(stamp.trim()) || undefined, level, kind: isMention ? undefined : kind };
  });
}

function levelOf(text: string): Line["level"] {
  const stated = levelField.exec(text)?.[1] ?? levelWord.exec(text)?.slice(1).join("") ?? "";
  if (/^(?:trace|debug|info|note|notice|warn|[iw]$)/i.test(stated)) return "routine";
  if (
    /\b(?:fatal|panic|emerg|critical|unhandled|uncaught)\b|^F\d{4} |^(?:Caused by: )?[\w.$]+(?:Error|Exception)\b/i.test(
      text,
    )
  )
    return "fatal";
  return /\b(?:error|err|exception|failed|cannot|unable|invalid)\b|^E\d{4} /i.test(text) ? "error" : "none";
}

/** Whether the lines are only what a kubelet or kubectl writes in place of a log that it cannot get. */
export function isMissingLog(lines: readonly string[]): boolean {
  return lines.length === 1 && logFailure.test(lines[0] ?? "");
}

const logFailure =
  /^(?:\S+ )?(?:unable to retrieve container logs for |failed to (?:try resolving symlinks|open log file|get parse function)|Request log error: |Error from server \()/;

/** The lines of one run of a container, or undefined if its log was not given. */
export function linesOf(
  cluster: Cluster,
  pod: ObjectRef,
  { container, isPrevious }: { readonly container: string; readonly isPrevious: boolean },
): readonly Line[] | undefined {
  const log = cluster.logsOf(pod).find((one) => one.container === container && one.isPrevious === isPrevious);
  return log === undefined || isMissingLog(log.lines)
    ? undefined
    : cluster.once(log, "lines", () => parseLines(log.lines));
}

/** The pods of a namespace in whose logs there is an error of this kind. */
export function podsLogging(cluster: Cluster, namespace: string, kind: SignKind): readonly Found[] {
  return cluster.once(podsLogging, `${namespace} ${kind}`, () =>
    cluster
      .atHand("pods", namespace)
      .filter(({ ref }) =>
        cluster.logsOf(ref).some((log) => linesOf(cluster, ref, log)?.some((line) => line.kind === kind)),
      ),
  );
}

/**
 * The line that best explains why a program ended or does not get ready. Healthy programs log errors too, so its last
 * words count before anything earlier, and a warning counts only if nothing is worse.
 */
export function explainingLine(lines: readonly Line[]): Line | undefined {
  const lastWords = lines.slice(-lastWordsMax);
  const isKnownError = ({ kind, level }: Line): boolean => kind !== undefined && level !== "routine";
  const lastFatal = lastWords.findLast(({ level }) => level === "fatal");
  const known = lastWords.findLast(isKnownError);
  // A program that retries logs the same error many times. One that dies of a bug says so afterwards.
  if (lastFatal !== undefined && lastFatal.kind === undefined && bugReport.test(lastFatal.text)) return lastFatal;
  // A framework may fail on the consequence of an exception that it has logged and swallowed.
  const swallowed = lines.findLast(({ kind, level }) => isAboutCall(kind) && level === "fatal");
  return (
    known ??
    swallowed ??
    lastFatal ??
    lines.findLast(isKnownError) ??
    lastWords.findLast(({ kind }) => kind !== undefined) ??
    lastWords.findLast(({ level }) => level === "error")
  );
}

const bugReport = /^panic: runtime error|NullPointer|^(?:Type|Reference|Attribute|Index)Error|segmentation/i;

/** A line as evidence. */
export function quoted(pod: ObjectRef, { text, atMs }: Line): Evidence {
  return { source: "log", ref: pod, text, ...(atMs === undefined ? {} : { atMs }) };
}
