// The logs of a pod, a workload or a namespace, from the cluster's log store. Without one, those of a running pod.
import { setTimeout as sleep } from "node:timers/promises";
import { listAt, textAt } from "@keelson/api";
import { hasStatus, withQuery } from "@keelson/control";
import { isTransient } from "../cluster/api.ts";
import { pathSegment, type Target } from "../cluster/kinds.ts";
import { logLinesMax, retryMs } from "../limits.ts";
import type { Context, Operation, Scope } from "../operation.ts";
import { timeOf } from "./clock.ts";

export type LogLine = Record<"time" | "pod" | "container" | "text", string> & {
  /** A `note` is not the container's: it reports dropped lines, or a log store that does not answer. */
  readonly stream: "stdout" | "stderr" | "note";
};

/** `isFirst` replaces the lines that were sent before. */
export type LogBatch = { readonly lines: readonly LogLine[]; readonly isFirst: boolean };

type Parameters = Scope & {
  readonly target: Target | undefined;
  readonly container: string;
  /** Text to search for, in any letter case. */
  readonly search: string;
};

type StoreRecord = Partial<LogLine> & { readonly type: string; readonly count?: number; readonly message?: string };

const tailLines = 1_000;

export const logs: Operation<Parameters, LogBatch> = async (context, parameters) => {
  for (;;) {
    try {
      await fromLogStore(context, parameters).catch((error: unknown) => {
        const isPod = parameters.target?.resource === "pods" && parameters.at === undefined;
        if (isPod && hasStatus(error, 404, 503)) return fromKubelet(context, parameters);
        throw error;
      });
      if (parameters.at !== undefined) return;
    } catch (error) {
      if (!isTransient(error)) throw error;
      context.warn(error);
    }
    await sleep(5 * retryMs, undefined, { signal: context.signal });
  }
};

async function fromLogStore({ user, signal, emit }: Context<LogBatch>, parameters: Parameters): Promise<void> {
  const { at, target, container, search } = parameters;
  const kind = target && (await user.kind(target.resource)).kind.toLowerCase();
  const query = {
    ...(target && (kind === "pod" ? { pod: target.name } : { workload: `${kind}/${target.name}` })),
    ...(at === undefined ? { follow: true } : { until: new Date((await timeOf(user, at)) + 1).toISOString() }),
    container,
    grep: search === "" ? "" : `(?i)${search.replaceAll(/[\\.+*?()|[\]{}^$]/g, "\\$&")}`,
    tail: tailLines,
  };
  const path = `/apis/logs.keelson.io/v1/namespaces/${pathSegment(target?.namespace ?? parameters.namespace)}/lines`;
  let isFirst = true;
  for await (const batch of user.api.lines(withQuery(path, query), signal)) {
    const records = batch.filter((line) => line !== "").map((line) => JSON.parse(line) as StoreRecord);
    const lines = records.flatMap(lineOf).slice(-logLinesMax);
    if (lines.length > 0 || isFirst) await emit({ lines, isFirst });
    isFirst = false;
  }
}

function lineOf({
  type,
  time = "",
  pod = "",
  container = "",
  stream = "stdout",
  text = "",
  count,
  message,
}: StoreRecord): readonly LogLine[] {
  if (type === "line") return [{ time, pod, container, stream, text }];
  const note = type === "dropped" ? `${count} lines were dropped: the pod exceeded its rate limit` : message;
  return note === undefined ? [] : [{ time, pod, container, stream: "note", text: note }];
}

async function fromKubelet(
  { user, signal, emit }: Context<LogBatch>,
  { target, search, ...chosen }: Parameters,
): Promise<void> {
  const { namespace = "", name: pod = "" } = target ?? {};
  const object = target && (await user.object(target, undefined));
  const container = chosen.container || textAt(listAt(object, "spec", "containers")[0], "name");
  const path = `/api/v1/namespaces/${pathSegment(namespace)}/pods/${pathSegment(pod)}/log`;
  await emit({ lines: [], isFirst: true });
  for await (const batch of user.api.lines(
    withQuery(path, { container, tailLines, timestamps: true, follow: true }),
    signal,
  )) {
    const lines = batch
      .map((line) => ({ time: line.slice(0, line.indexOf(" ")), text: line.slice(line.indexOf(" ") + 1) }))
      .filter(({ text }) => text.toLowerCase().includes(search.toLowerCase()));
    await emit({ lines: lines.map((line) => ({ ...line, pod, container, stream: "stdout" })), isFirst: false });
  }
}
