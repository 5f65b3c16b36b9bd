// `pods/log` from the log store, for a pod that has been deleted or whose kubelet cannot be reached.
import { badRequest, parseTime } from "@keelson/api";
import { AppError, utf8 } from "@keelson/base";
import { type ChunkHeader, type Line, type LineFilter, LogQuery, logTimeOf, tailLinesMax } from "@keelson/logs";
import { first, flag } from "@keelson/rest";
import { type Answer, answerFailure, answerObject } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { DeletedPods } from "./deleted-pods.ts";
import { entriesOf, throwIfCancelled } from "./entries.ts";
import { logRightOf, type LogsParts } from "./parts.ts";

/** Empty for the newest pod of the name, and for its default container. */
export type WantedLog = { readonly uid: string; readonly container: string };

/** Undefined if nothing is stored. `reason` says in a warning why the log is not the kubelet's. */
export async function storedPodLog(
  parts: LogsParts,
  context: RequestContext,
  { reason, ...wanted }: WantedLog & { readonly reason: string },
): Promise<Answer | undefined> {
  const { query: asked } = context;
  const stores = parts.world.logStores;
  if (stores === undefined || context.response.switchProtocols !== undefined) return undefined;
  const headers = await runsOf(parts, context, wanted.uid);
  const container = wanted.container || headers[0]?.defaultContainer;
  const [newest] = headers.filter((header) => header.container === container);
  if (newest === undefined) return undefined;
  const options = optionsOf(context);
  if (typeof options === "string") return answerFailure(badRequest(options));
  const restart = newest.restart - (flag(asked, "previous") ? 1 : 0);
  if (restart < 0)
    return answerFailure(badRequest(`previous terminated container "${container}" in pod "${newest.pod}" not found`));
  const query = await open(parts, context, { ...newest, restart }, options.since);
  if (query === undefined) return undefined;
  const reading = { query, stores, tail: options.tail, follow: false };
  const hasTimestamps = flag(asked, "timestamps");
  let left = options.limitBytes;
  async function* pieces(): AsyncIterable<Uint8Array> {
    for await (const entries of entriesOf(parts, context, reading)) {
      if (entries === "live" || left <= 0) return;
      const bytes = utf8(entries.map(({ line }) => textOf(line, hasTimestamps)).join(""));
      yield bytes.subarray(0, Math.min(left, bytes.length));
      left -= bytes.length;
    }
  }
  context.warnings.push(`${reason}; this log is from the cluster's log store`);
  return { kind: "pieces", code: 200, contentType: "text/plain", pieces: pieces() };
}

/**
 * `kubectl logs` gets the pod before it asks for the log, and gives up on 404. So that command alone, which names itself
 * in a header, receives an outline of a deleted pod whose logs are stored.
 */
export async function outlineForKubectlLogs(parts: LogsParts, context: RequestContext): Promise<Answer | undefined> {
  if (context.request.headers["kubectl-command"] !== "kubectl logs") return undefined;
  const headers = await runsOf(parts, context, "");
  const [newest] = headers;
  if (newest === undefined) return undefined;
  const { namespace, pod: name, uid, node: nodeName, defaultContainer } = newest;
  const names = new Set([defaultContainer, ...headers.map(({ container }) => container)]);
  const spec = { nodeName, containers: [...names].map((container) => ({ name: container })) };
  // It has only what each line of the log names too, so the permission to read the log covers it.
  return answerObject({ apiVersion: "v1", kind: "Pod", metadata: { namespace, name, uid }, spec });
}

/** The runs of one pod, latest first. */
async function runsOf(parts: LogsParts, context: RequestContext, uid: string): Promise<readonly ChunkHeader[]> {
  const { info } = context;
  if (!/^[a-z0-9.-]{1,253}$/.test(info.name) || !/^[a-z0-9-]{1,63}$/.test(info.namespace)) return [];
  const query = await open(parts, context, { namespace: info.namespace, pod: info.name, uid, container: "" }, "");
  const headers = (query?.runs ?? []).toSorted((a, b) => (a.lastTime < b.lastTime ? 1 : -1)).map((run) => run.header);
  return headers.filter((header) => header.uid === headers[0]?.uid);
}

/** Undefined if the stores cannot answer, or the user may not read logs: the caller then reports its own failure. */
async function open(
  parts: LogsParts,
  context: RequestContext,
  run: Pick<ChunkHeader, "namespace" | "pod" | "uid" | "container"> & { readonly restart?: number },
  since: string,
): Promise<LogQuery | undefined> {
  const filter: LineFilter = { since, until: undefined, grep: () => true };
  const wanted = { name: run.pod, isSearch: false };
  const right = await logRightOf(parts, context, wanted);
  if ("denied" in right) return undefined;
  const deleted = new DeletedPods(parts, context.user, wanted);
  const accepts = async (header: ChunkHeader, lastTime: string): Promise<boolean> => {
    throwIfCancelled(context);
    return right.covers(header, lastTime) && deleted.allows(header, lastTime);
  };
  try {
    return await LogQuery.open(parts.world.logStores?.() ?? [], { ...run, workload: "", accepts }, filter);
  } catch (error) {
    if (error instanceof AppError) return undefined;
    throw error;
  }
}

type Options = { readonly since: string; readonly tail: number | undefined; readonly limitBytes: number };

/** The options, or what is wrong with them. */
function optionsOf({ query, startedMs }: RequestContext): Options | string {
  const names = ["tailLines", "sinceSeconds", "limitBytes"];
  const wrong = names.find((name) => !/^\d{0,10}$/.test(first(query, name)));
  if (wrong !== undefined) return `${wrong}: must be a whole number of at most ten digits`;
  const [tail, seconds, limitBytes = Infinity] = names.map((name) =>
    first(query, name) === "" ? undefined : Number(first(query, name)),
  );
  if ((tail ?? 0) > tailLinesMax) return `tailLines: must be at most ${tailLinesMax} for a stored log`;
  const sinceTime = first(query, "sinceTime");
  const sinceMs = seconds === undefined ? (sinceTime === "" ? 0 : parseTime(sinceTime)) : startedMs - seconds * 1000;
  if (sinceMs === undefined) return `sinceTime: "${sinceTime}" is not a valid timestamp`;
  return { since: logTimeOf(Math.max(0, sinceMs)), tail, limitBytes };
}

function textOf({ time, tag, text }: Line, hasTimestamps: boolean): string {
  const shown = tag === "d" ? `[${text} lines were dropped: the pod exceeded its log rate limit]` : text;
  return hasTimestamps ? `${time} ${shown}\n` : `${shown}\n`;
}
