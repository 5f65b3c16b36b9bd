// The logs of a pod, a workload or a namespace, from the cluster's log store. Without one, from the kubelets.
import { stripVTControlCharacters } from "node:util";
import { hasStatus, withQuery } from "@keelson/control";
import { requireLive } from "../cluster/history.ts";
import { pathSegment, type Target } from "../cluster/kinds.ts";
import { Unavailable } from "../cluster/unavailable.ts";
import { logLinesMax, logPageLines } from "../limits.ts";
import type { Context, Operation, Scope } from "../operation.ts";
import { timeOf } from "./clock.ts";
import { fromKubelets } from "./kubelet-logs.ts";

/** `text` has no colour codes. */
export type LogLine = Record<"time" | "pod" | "container" | "text", string> & {
  /** A `note` is not the container's: it reports dropped lines, or a log store that does not answer. */
  readonly stream: "stdout" | "stderr" | "note";
};

export type LogBatch = {
  readonly lines: readonly LogLine[];
  /** It replaces the lines that were sent before. */
  readonly isFirst: boolean;
  /** Kubelets have only the logs of pods that exist. */
  readonly source: "store" | "kubelets";
};

export type LogParameters = Scope & {
  readonly target: Target | undefined;
  readonly container: string;
  /** Text to search for, in any letter case. */
  readonly search: string;
  /** The time of a line, for the page of lines before it. Empty for the latest lines, which are then followed. */
  readonly before: string;
};

type StoreRecord = Partial<LogLine> & { readonly type: string; readonly count?: number; readonly message?: string };

export const logs: Operation<LogParameters, LogBatch> = async (context, parameters) => {
  requireLive(context.user, "logs");
  try {
    // The log store ends a stream after 30 minutes.
    do await fromLogStore(context, parameters);
    while (parameters.at === undefined && parameters.before === "" && !context.signal.aborted);
  } catch (error) {
    // Upstream answers 403 to whoever has no rights on the group that it does not serve.
    const hasNoStore = hasStatus(error, 404) || (hasStatus(error, 403, 503) && parameters.at === undefined);
    if (!hasNoStore) throw error;
    if (parameters.at !== undefined) throw new Unavailable("not-saved", "this cluster keeps no logs of the past");
    await fromKubelets(context, parameters);
  }
};

async function fromLogStore({ user, signal, emit }: Context<LogBatch>, parameters: LogParameters): Promise<void> {
  const { at, target, container, search, before } = parameters;
  const kind = target && (await user.kind(target.resource)).kind.toLowerCase();
  const until = before || (at === undefined ? "" : new Date((await timeOf(user, at)) + 1).toISOString());
  const query = {
    ...(target && (kind === "pod" ? { pod: target.name } : { workload: `${kind}/${target.name}` })),
    ...(until === "" ? { follow: true } : { until }),
    container,
    grep: search === "" ? "" : `(?i)${search.replaceAll(/[\\.+*?()|[\]{}^$]/g, "\\$&")}`,
    tail: logPageLines,
  };
  const path = `/apis/logs.keelson.io/v1/namespaces/${pathSegment(target?.namespace ?? parameters.namespace)}/lines`;
  let isFirst = true;
  for await (const batch of user.api.lines(withQuery(path, query), signal)) {
    const records = batch.filter((line) => line !== "").map((line) => JSON.parse(line) as StoreRecord);
    const last = records.at(-1);
    if (last?.type === "error") throw new Error(last.message);
    const lines = records.flatMap(lineOf).slice(-logLinesMax);
    if (lines.length > 0 || isFirst) await emit({ lines, isFirst, source: "store" });
    isFirst = false;
    if (last?.type === "end") return;
  }
  throw new Error("the stream of the logs was cut");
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
  if (type === "line") return [{ time, pod, container, stream, text: stripVTControlCharacters(text) }];
  const note = type === "dropped" ? `${count} lines were dropped: the pod exceeded its rate limit` : message;
  return note === undefined ? [] : [{ time, pod, container, stream: "note", text: note }];
}
