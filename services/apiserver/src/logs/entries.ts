// Runs a log query for one request: the past, then with `follow` what arrives, for as long as the client listens.
import { AppError } from "@keelson/base";
import type { Entry, LogQuery } from "@keelson/logs";
import type { LogStores } from "@keelson/ports";
import { logFollowMs, logFollowPollMs } from "../limits.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { LogsParts } from "./parts.ts";

export type Reading = {
  readonly query: LogQuery;
  readonly stores: LogStores;
  readonly tail: number | undefined;
  readonly follow: boolean;
};

/** With `follow`, yields "live" whenever it has caught up. */
export async function* entriesOf(
  { world: { clock }, draining }: LogsParts,
  { response }: RequestContext,
  { query, stores, tail, follow }: Reading,
): AsyncGenerator<readonly Entry[] | "live", void> {
  const isOpen = (): boolean => !response.closed && !draining();
  for await (const entries of query.past(tail)) {
    if (!isOpen()) return;
    if (entries.length > 0) yield entries;
    // One chunk per turn of the event loop, so that a search does not hold up other requests.
    await new Promise<void>((resolve) => clock.soon(resolve));
  }
  const endMs = clock.monoMs() + logFollowMs;
  while (follow && isOpen() && clock.monoMs() < endMs) {
    yield "live";
    await new Promise<void>((resolve) => void clock.after(logFollowPollMs, resolve));
    for await (const entries of query.news(stores())) {
      if (!isOpen()) return;
      if (entries.length > 0) yield entries;
    }
  }
}

/** Ends the search for a query's runs when its client has left. */
export function throwIfCancelled({ response }: RequestContext): void {
  if (response.closed) throw new AppError("logs.cancelled", "the request was cancelled");
}
