// `GET lines`: the stored logs of a namespace's pods, merged by time, as lines of JSON.
import { parseSelector, selectorMatches } from "@keelson/api";
import { AppError, utf8 } from "@keelson/base";
import { compileGrep, type Entry, type LineFilter, LogQuery, type Selection } from "@keelson/logs";
import { tailLinesMax, toLogTime } from "@keelson/logs";
import type { LogStores } from "@keelson/ports";
import { first, flag, type Query } from "@keelson/rest";
import { logHeartbeatMs, logPermissionMs } from "../limits.ts";
import type { Answer } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { commonHeaders } from "../request/respond.ts";
import { DeletedPods } from "./deleted-pods.ts";
import { entriesOf, type Reading, throwIfCancelled } from "./entries.ts";
import { type LogRight, logRightOf, type LogsParts, type WantedPods } from "./parts.ts";

export const lineParameters: ReadonlySet<string> = new Set([
  ...["pod", "uid", "workload", "labelSelector", "container"],
  ...["since", "until", "grep", "tail", "limit", "follow", "timeout"],
]);

export async function readLines(parts: LogsParts, context: RequestContext, stores: LogStores): Promise<Answer> {
  const { query: asked, response } = context;
  const unknown = asked.keys().find((name) => name !== "" && !lineParameters.has(name));
  if (unknown !== undefined) throw badParameter(`unknown parameter ${JSON.stringify(unknown)}`);
  const [tail, limit, follow] = [numberOf(asked, "tail"), numberOf(asked, "limit"), flag(asked, "follow")];
  if ((tail ?? 0) > tailLinesMax) throw badParameter(`tail must be at most ${tailLinesMax}`);
  const filter: LineFilter = {
    since: timeOf(asked, "since") ?? "",
    until: timeOf(asked, "until"),
    grep: compileGrep(first(asked, "grep")),
  };
  if (follow && filter.until !== undefined) throw badParameter("follow cannot be combined with until");
  const deleted = new DeletedPods(parts, context.user, wantedPodsOf(asked));
  const query = await LogQuery.open(stores(), await selectionOf(parts, context, deleted), filter);
  const warnings = query.silent.map((address) => `the log store ${address} does not answer; lines may be missing`);
  if (deleted.hasWithheld)
    warnings.push("the logs of some deleted pods are withheld, because you could not read them at the time");
  const reading = { query, stores, tail, follow, limit: limit || Infinity, warnings };
  response.head(200, { ...commonHeaders(context), "content-type": "application/x-ndjson" }, { flush: true });
  for await (const events of eventsOf(parts, context, reading))
    if (!response.write(utf8(events.map((event) => `${JSON.stringify(event)}\n`).join("")))) await response.drained();
  response.end();
  return { kind: "streamed" };
}

async function* eventsOf(
  parts: LogsParts,
  context: RequestContext,
  reading: Reading & { readonly limit: number; readonly warnings: readonly string[] },
): AsyncGenerator<readonly object[], void> {
  const { clock } = parts.world;
  for (const message of reading.warnings) yield [{ type: "warning", message }];
  let left = reading.limit;
  let liveMs = -Infinity;
  try {
    for await (const entries of entriesOf(parts, context, reading)) {
      if (entries !== "live") {
        yield entries.slice(0, left).map(eventOf);
        left -= entries.length;
        if (left <= 0) break;
      } else if (clock.monoMs() - liveMs >= logHeartbeatMs) {
        liveMs = clock.monoMs();
        yield [{ type: "live" }];
      }
    }
    yield [parts.draining() ? { type: "error", message: "the API server is shutting down" } : { type: "end" }];
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    yield [{ type: "error", message: error.message }];
  }
}

function eventOf({ header: { pod, uid, container, restart, node }, line: { time, tag, text } }: Entry): object {
  if (tag === "d") return { type: "dropped", time, pod, uid, container, restart, node, count: Number(text) };
  return { type: "line", time, pod, uid, container, restart, node, stream: tag === "e" ? "stderr" : "stdout", text };
}

function wantedPodsOf(query: Query): WantedPods {
  const name = first(query, "pod");
  return { name, isSearch: name === "" || first(query, "workload") !== "" || first(query, "labelSelector") !== "" };
}

async function selectionOf(parts: LogsParts, context: RequestContext, deleted: DeletedPods): Promise<Selection> {
  const { query, info, user } = context;
  const [pod, workload] = [first(query, "pod"), first(query, "workload")];
  if (workload !== "" && !/^[a-z0-9]+\/[^/]+$/.test(workload))
    throw badParameter("workload must be KIND/NAME, with the kind in lower case");
  const [uid, container] = [first(query, "uid"), first(query, "container")];
  if ([info.namespace, pod, uid, container, workload].some((name) => !/^[!-~]{0,320}$/.test(name)))
    throw badParameter("a name is too long, or has characters that no name has");
  const labels = parseSelector(first(query, "labelSelector"));
  if (!labels.ok) throw badParameter(labels.message);
  const { clock } = parts.world;
  const wanted = wantedPodsOf(query);
  let checked: { readonly right: ReturnType<typeof logRightOf>; readonly atMs: number } | undefined;
  // Checked again while following, so that revoking the permission ends the stream.
  const authorize = async (): Promise<LogRight> => {
    if (checked === undefined || clock.monoMs() - checked.atMs >= logPermissionMs)
      checked = { right: logRightOf(parts, context, wanted), atMs: clock.monoMs() };
    const right = await checked.right;
    if ("covers" in right) return right.covers;
    const what =
      right.denied.verb === "list"
        ? 'list resource "pods", as a query that does not only name a pod needs,'
        : `get resource "pods/log"${pod === "" ? "" : ` of pod "${pod}"`}`;
    throw new AppError("logs.forbidden", `User "${user.name}" cannot ${what} in the namespace "${info.namespace}"`);
  };
  await authorize();
  return {
    ...{ namespace: info.namespace, pod, uid, container, workload },
    accepts: async (header, lastTime) => {
      throwIfCancelled(context);
      // The labels come last, or the warning would tell whether a withheld pod had them.
      const isReadable = (await authorize())(header, lastTime) && (await deleted.allows(header, lastTime));
      return isReadable && selectorMatches(labels.selector, header.labels);
    },
  };
}

function numberOf(query: Query, name: string): number | undefined {
  const text = first(query, name);
  if (text !== "" && !/^\d{1,15}$/.test(text)) throw badParameter(`${name} must be a whole number`);
  return text === "" ? undefined : Number(text);
}

function timeOf(query: Query, name: string): string | undefined {
  const text = first(query, name);
  const time = toLogTime(text);
  if (text !== "" && time === undefined) throw badParameter(`${name} must be a time in RFC 3339`);
  return time;
}

function badParameter(message: string): AppError {
  return new AppError("logs.bad-request", message);
}
