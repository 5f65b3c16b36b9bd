// Serves the API group history.keelson.io. The filter chain has authorized the request for the group's resource, and
// libs/history authorizes each object that the answer would mention.
import { failure, type FailureStatus, pathNotFound, type StatusReason } from "@keelson/api";
import { AppError, utf8 } from "@keelson/base";
import type { RequestInfo } from "@keelson/rest";
import { type Answer, answerFailure } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { readScrapeTargets, readUsage, type UsageParts } from "../usage/serve-usage.ts";
import { commands } from "./commands.ts";
import { HistoryRequest } from "./history-request.ts";
import { queries } from "./queries.ts";
import { watchChanges, type WatchChangesParts } from "./watch-changes.ts";

export type HistoryParts = WatchChangesParts & UsageParts;

export function isHistoryRequest({ group }: RequestInfo): boolean {
  return group === "history.keelson.io";
}

const statuses: ReadonlyMap<string, readonly [number, StatusReason]> = new Map([
  ["history.bad-request", [400, "BadRequest"]],
  ["history.forbidden", [403, "Forbidden"]],
  ["history.not-found", [404, "NotFound"]],
  ["history.exists", [409, "AlreadyExists"]],
  ["history.compacted", [410, "Expired"]],
  ["store.compacted", [410, "Expired"]],
  ["history.too-large", [413, "RequestEntityTooLarge"]],
  ["history.cancelled", [504, "Timeout"]],
  ["store.no-history", [503, "ServiceUnavailable"]],
]);

const parameters: ReadonlySet<string> = new Set([
  ...["object", "namespace", "field", "labelSelector", "by", "text", "name", "revision"],
  ...["since", "until", "at", "to", "start", "limit", "continue", "watch", "timeout"],
  ...["all", "patch", "reverse", "showSecrets", "deleteData"],
]);

export async function serveHistory(parts: HistoryParts, context: RequestContext): Promise<Answer> {
  const { info } = context;
  const route = `${info.verb} ${info.resource}`;
  const handler = queries.get(route) ?? commands.get(route);
  const isServed = info.version === "v1" && !info.underNamespace && info.subresource === "";
  if (isServed && (route === "list usage" || route === "list scrapetargets")) return serveUsage(parts, context);
  if (!isServed || (handler === undefined && route !== "watch changes")) return answerFailure(pathNotFound());
  const unknown = context.query.keys().find((name) => name !== "" && !parameters.has(name));
  if (unknown !== undefined)
    return answerFailure(failure(400, "BadRequest", `unknown parameter ${JSON.stringify(unknown)}`));
  try {
    if (handler !== undefined) return answerOf(await handler(await HistoryRequest.open(parts, context)), info);
    await watchChanges(parts, context);
    return { kind: "streamed" };
  } catch (error) {
    return answerFailure(statusOf(error));
  }
}

async function serveUsage(parts: UsageParts, context: RequestContext): Promise<Answer> {
  try {
    const read = context.info.resource === "usage" ? readUsage : readScrapeTargets;
    return answerOf(await read(parts, context), context.info);
  } catch (error) {
    return answerFailure(statusOf(error));
  }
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
  return failure(...known, error.message);
}
