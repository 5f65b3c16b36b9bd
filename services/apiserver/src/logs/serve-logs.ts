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
  ["logs.unavailable", [503, "ServiceUnavailable"]],
]);

export async function serveLogs(parts: LogsParts, context: RequestContext): Promise<Answer> {
  const { version, verb, resource, subresource, underNamespace } = context.info;
  const route = `${version} ${verb} ${resource}/${subresource}`;
  const stores = parts.world.logStores;
  try {
    // A kubelet takes 404 to mean that there is nowhere to ship logs.
    if (route === "v1 create nodes/chunks" && !underNamespace && stores !== undefined)
      return await storeChunks(parts, context, stores());
    if (route !== "v1 list lines/" || !underNamespace) return answerFailure(pathNotFound());
    if (stores === undefined) throw new AppError("logs.unavailable", "this cluster has no log store");
    return await withinReaderLimit(parts, context.user.name, () => readLines(parts, context, stores));
  } catch (error) {
    const known = error instanceof AppError ? statuses.get(error.code) : undefined;
    if (known === undefined || !(error instanceof AppError)) throw error;
    return answerFailure(failure(...known, error.message));
  }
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
