// Reads the last lines of the logs that the model asks for, within a few seconds whatever the kubelets do.
import { utf8 } from "@keelson/base";
import { inParallel, withQuery } from "@keelson/control";
import { isMissingLog, type Log, type LogRequest, presentable, type Unknown } from "@keelson/findings";
import { builtinRef, type ObjectRef } from "@keelson/history";
import { getsAtOnce, logMsMax } from "./limits.ts";
import { maskLogLine, type PodMask } from "./pod-secrets.ts";
import type { Answer, Requests } from "./requests.ts";

/** The logs that could be read, and at most one statement about those that could not. */
export type LogsRead = { readonly logs: readonly Log[]; readonly unknown: readonly Unknown[] };

export type ReadLogsOptions = {
  /** No request starts after this time. */
  readonly budgetMs: number;
  /** Undefined if the user has asked to see the values of Secrets. */
  readonly maskOf: ((pod: ObjectRef) => Promise<PodMask>) | undefined;
};

/** Reads the logs in the given order. The log of a pod whose Secrets cannot be read is left out. */
export async function readLogs(
  requests: Pick<Requests, "clock" | "text">,
  wanted: readonly LogRequest[],
  { budgetMs, maskOf }: ReadLogsOptions,
): Promise<LogsRead> {
  const endMs = requests.clock.monoMs() + budgetMs;
  const forbiddenIn = new Set<string>();
  const logs: Log[] = [];
  const masked = new Map<LogRequest, readonly string[]>();
  const failures: { readonly request: LogRequest; readonly reason: string }[] = [];
  const readOne = async (request: LogRequest): Promise<Answer<string>> => {
    if (forbiddenIn.has(request.namespace)) return { ok: false, status: 403, message: "" };
    if (requests.clock.monoMs() > endMs) return { ok: false, status: 0, message: "the other logs took too long" };
    const answer = await requests.text(targetOf(request), { timeoutMs: logMsMax, bytesMax: request.limitBytes });
    if (!answer.ok && answer.status === 403) forbiddenIn.add(request.namespace);
    if (!answer.ok || maskOf === undefined || answer.body === "") return answer;
    const { mask, unreadable } = await maskOf(podOf(request));
    if (unreadable !== undefined) return { ok: false, status: 409, message: withheldBecauseOf(unreadable) };
    // A line that the limit has cut may end in the first half of a value, which would not be recognized.
    const isCut = utf8(answer.body).length >= request.limitBytes;
    const lines = linesOf(isCut ? answer.body.slice(0, answer.body.lastIndexOf("\n") + 1) : answer.body);
    masked.set(
      request,
      lines.map((line) => maskLogLine(line, mask)),
    );
    return answer;
  };
  const answers = await inParallel(wanted, readOne, getsAtOnce);
  for (const [index, answer] of answers.entries()) {
    const request = wanted[index] as LogRequest;
    const { namespace, pod, container, isPrevious } = request;
    if (answer.ok)
      logs.push({ namespace, pod, container, isPrevious, lines: masked.get(request) ?? linesOf(answer.body) });
    const reason = whyIncomplete(request, answer);
    if (reason !== undefined) failures.push({ request, reason });
  }
  return {
    logs,
    unknown: unreadLogs(
      failures.map(({ request }) => request),
      `could not be read: ${failures[0]?.reason}`,
    ),
  };
}

function withheldBecauseOf(secret: string): string {
  return `they may hold values of Secrets, and ${secret} cannot be read to mask them (keelson why --show-secrets reads them)`;
}

function whyIncomplete({ isPrevious, limitBytes }: LogRequest, answer: Answer<string>): string | undefined {
  if (answer.ok && !isPrevious && isMissingLog(linesOf(answer.body))) return presentable(answer.body.trim());
  if (answer.ok)
    return utf8(answer.body).length < limitBytes ? undefined : `the last lines lie beyond ${limitBytes} bytes`;
  if (answer.status === 403) return "you may not get pods/log";
  const hasNoLog = answer.status === 400 && (isPrevious || /waiting to start|is terminated/.test(answer.message));
  return hasNoLog ? undefined : answer.message;
}

/** One statement about logs that were wanted and not read, if there are any. `rest` ends its sentence. */
export function unreadLogs(requests: readonly LogRequest[], rest: string): readonly Unknown[] {
  const [first] = requests;
  if (first === undefined) return [];
  const others = new Set(requests.map(({ namespace, pod }) => `${namespace}/${pod}`)).size - 1;
  const text = `the logs of pod/${first.pod}${others > 0 ? ` and ${others} more` : ""} ${rest}`;
  return [{ reason: "Unreadable", ref: podOf(first), text }];
}

/** The pod whose log is requested. */
export function podOf({ namespace, pod }: LogRequest): ObjectRef {
  return builtinRef("pods", namespace, pod);
}

function targetOf({ namespace, pod, container, isPrevious, tailLines, limitBytes }: LogRequest): string {
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/log`;
  return withQuery(path, { container, previous: isPrevious, timestamps: true, tailLines, limitBytes });
}

function linesOf(log: string): readonly string[] {
  return log.split(/\r?\n/).filter((line) => line !== "");
}
