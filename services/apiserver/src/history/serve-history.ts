// Serves the API group history.keelson.io. The filter chain has authorized the request for the group's resource, and
// libs/history/history authorizes each object that the answer would mention.
import { failure, type FailureStatus, pathNotFound, type StatusReason } from "@keelson/api";
import { AppError, must, utf8 } from "@keelson/base";
import { indexingKind } from "@keelson/history/client";
import type { RequestInfo } from "@keelson/rest";
import { readIncidents, readProblems } from "../egress/supervisor.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { readScrapeTargets, readUsage, requireList, type UsageParts } from "../usage/serve-usage.ts";
import type { ApiserverWorld } from "../world.ts";
import { type Command, commands } from "./commands.ts";
import type { ErasureParts } from "./erasure/erase.ts";
import { badParameter, HistoryRequest } from "./history-request.ts";
import { queries } from "./queries.ts";
import { readRetention } from "./retention.ts";
import { watchChanges, type WatchChangesParts } from "./watch-changes.ts";
import { feedParameters, watchFeed } from "./watch-feed.ts";

export type HistoryParts = WatchChangesParts &
  UsageParts &
  ErasureParts & { readonly world: Pick<ApiserverWorld, "askSupervisor"> };

export function isHistoryRequest({ group }: RequestInfo): boolean {
  return group === "history.keelson.io";
}

const statuses: ReadonlyMap<string, readonly [number, StatusReason]> = new Map([
  ["history.bad-request", [400, "BadRequest"]],
  ["history.forbidden", [403, "Forbidden"]],
  ["history.not-found", [404, "NotFound"]],
  ["history.exists", [409, "AlreadyExists"]],
  ["history.out-of-date", [409, "Conflict"]],
  ["history.compacted", [410, "Expired"]],
  ["store.compacted", [410, "Expired"]],
  ["history.too-large", [413, "RequestEntityTooLarge"]],
  ["history.cancelled", [504, "Timeout"]],
  ["history.indexing", [503, "ServiceUnavailable"]],
  ["history.no-incidents", [503, "ServiceUnavailable"]],
  ["store.no-history", [503, "ServiceUnavailable"]],
]);

export const historyParameters: ReadonlySet<string> = new Set([
  ...["object", "namespace", "field", "labelSelector", "by", "text", "said", "name", "revision"],
  ...["since", "until", "at", "to", "start", "limit", "continue", "watch", "timeout"],
  ...["all", "patch", "reverse", "showSecrets", "deleteData", "dryRun", "keepSecrets"],
]);

const watchParameters: ReadonlySet<string> = new Set([...historyParameters, "lineage"]);

type Route = (parts: HistoryParts, context: RequestContext) => Promise<Answer>;

/** By verb and resource. */
export const historyRoutes: ReadonlyMap<string, Route> = new Map<string, Route>([
  ...[...queries, ...commands].map(([name, query]) => [name, routeOf(query)] as const),
  ["watch changes", serveWatch],
  ["watch feed", serveFeed],
  ["list retention", serveRetention],
  ["list problems", supervisorRoute(readProblems)],
  ["list incidents", supervisorRoute(readIncidents)],
  ["list usage", async (parts, context) => answerOf(await readUsage(parts, context), context.info)],
  ["list scrapetargets", async (parts, context) => answerOf(await readScrapeTargets(parts, context), context.info)],
]);

export async function serveHistory(parts: HistoryParts, context: RequestContext): Promise<Answer> {
  const { info } = context;
  const route = historyRoutes.get(`${info.verb} ${info.resource}`);
  if (route === undefined || info.version !== "v1" || info.underNamespace || info.subresource !== "")
    return answerFailure(pathNotFound());
  try {
    return await route(parts, context);
  } catch (error) {
    return answerFailure(statusOf(error));
  }
}

function routeOf(query: Command): Route {
  return async (parts, context) => {
    checkParameters(context);
    return answerOf(await query(await HistoryRequest.open(parts, context), parts), context.info);
  };
}

/** What the machines report is on their Nodes, so the same users may read it here. */
function supervisorRoute(read: (world: HistoryParts["world"]) => Promise<object | undefined>): Route {
  return async (parts, context) => {
    checkParameters(context, new Set(["timeout"]));
    if (parts.world.askSupervisor === undefined)
      throw new AppError("history.not-found", "only a cluster of keelson init or keelson up tracks its problems");
    await requireList(parts, context, { group: "", resource: "nodes", namespace: "" });
    return answerOf(must(await read(parts.world), "there is a supervisor"), context.info);
  };
}

async function serveWatch(parts: HistoryParts, context: RequestContext): Promise<Answer> {
  checkParameters(context, watchParameters);
  await watchChanges(parts, context);
  return { kind: "streamed" };
}

async function serveFeed(parts: HistoryParts, context: RequestContext): Promise<Answer> {
  checkParameters(context, feedParameters);
  await watchFeed(parts, context);
  return { kind: "streamed" };
}

async function serveRetention({ history, store, recording }: HistoryParts, context: RequestContext): Promise<Answer> {
  checkParameters(context);
  return answerOf(await readRetention(history, store, recording?.()), context.info);
}

function checkParameters({ query }: RequestContext, known = historyParameters): void {
  const unknown = query.keys().find((name) => name !== "" && !known.has(name));
  if (unknown !== undefined) throw badParameter(`unknown parameter ${JSON.stringify(unknown)}`);
}

/** Sent as a stream, whose body the audit log never records: it can hold objects of any kind, Secrets too. */
function answerOf(body: object, { verb }: RequestInfo): Answer {
  async function* pieces(): AsyncIterable<Uint8Array> {
    yield utf8(`${JSON.stringify(body)}\n`);
  }
  return { kind: "pieces", code: verb === "create" ? 201 : 200, contentType: "application/json", pieces: pieces() };
}

function statusOf(error: unknown): FailureStatus {
  const known = error instanceof AppError ? statuses.get(error.code) : undefined;
  if (known === undefined || !(error instanceof AppError)) throw error;
  const details = error.code === "history.indexing" ? { kind: indexingKind, retryAfterSeconds: 1 } : undefined;
  return failure(...known, error.message, details);
}
