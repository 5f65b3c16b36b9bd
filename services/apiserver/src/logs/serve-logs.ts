// Serves the API group logs.keelson.io. The filter chain lets every authenticated user list lines and every node create
// chunks; the handlers decide for each pod.
import { failure, pathNotFound, type StatusReason, tooManyRequests } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { RequestInfo } from "@keelson/rest";
import { logQueriesPerUserMax } from "../limits.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { LogsParts } from "./parts.ts";
import { readLines } from "./read-lines.ts";
import { storeChunks } from "./store-chunks.ts";

export function isLogsRequest({ group }: RequestInfo): boolean {
  return group === "logs.keelson.io";
}

const statuses: ReadonlyMap<string, readonly [number, StatusReason]> = new Map([
  ["logs.bad-request", [400, "BadRequest"]],
  ["logs.too-many", [400, "BadRequest"]],
  ["logs.forbidden", [403, "Forbidden"]],
  ["logs.cancelled", [504, "Timeout"]],
  ["history.indexing", [503, "ServiceUnavailable"]],
  ["logs.unavailable", [503, "ServiceUnavailable"]],
]);

type Route = (parts: LogsParts, context: RequestContext) => Promise<Answer>;

/** By verb and resource. */
export const logRoutes: ReadonlyMap<string, Route> = new Map<string, Route>([
  ["create nodes/chunks", serveChunks],
  ["list lines", serveLines],
]);

export async function serveLogs(parts: LogsParts, context: RequestContext): Promise<Answer> {
  const { version, verb, resource, subresource } = context.info;
  const route = logRoutes.get(`${verb} ${resource}${subresource === "" ? "" : `/${subresource}`}`);
  if (route === undefined || version !== "v1") return answerFailure(pathNotFound());
  try {
    return await route(parts, context);
  } catch (error) {
    const known = error instanceof AppError ? statuses.get(error.code) : undefined;
    if (known === undefined || !(error instanceof AppError)) throw error;
    return answerFailure(failure(...known, error.message));
  }
}

async function serveChunks(parts: LogsParts, context: RequestContext): Promise<Answer> {
  const stores = parts.world.logStores;
  // A kubelet takes 404 to mean that there is nowhere to ship logs.
  if (context.info.underNamespace || stores === undefined) return answerFailure(pathNotFound());
  return storeChunks(parts, context, stores());
}

async function serveLines(parts: LogsParts, context: RequestContext): Promise<Answer> {
  const stores = parts.world.logStores;
  if (!context.info.underNamespace) return answerFailure(pathNotFound());
  if (stores === undefined) throw new AppError("logs.unavailable", "this cluster has no log store");
  return withinReaderLimit(parts, context.user.name, () => readLines(parts, context, stores));
}

/** Queries are long-running, so Priority and Fairness does not limit them. */
async function withinReaderLimit(
  { logReaders }: LogsParts,
  user: string,
  read: () => Promise<Answer>,
): Promise<Answer> {
  const open = logReaders.get(user) ?? 0;
  if (open >= logQueriesPerUserMax) return answerFailure(tooManyRequests(`${open} log queries of yours are open`, 1));
  logReaders.set(user, open + 1);
  try {
    return await read();
  } finally {
    const left = (logReaders.get(user) ?? 1) - 1;
    if (left === 0) logReaders.delete(user);
    else logReaders.set(user, left);
  }
}
