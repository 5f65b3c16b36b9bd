// The client's side of the change feed: the connection to an API server, and the loop that resumes after a failure.
import { AppError, backoffMs, fromHeaderValue } from "@keelson/base";
import { type ApiTransport, hasStatus, lineBatches } from "@keelson/control";
import { historyPath } from "@keelson/history/client";
import type { Clock, HttpClientResponse, Scope } from "@keelson/ports";
import type { FeedEvent, FeedRef, FeedSelection } from "./events.ts";
import { retryMaxMs, retryMinMs, silenceMsMax } from "./limits.ts";

/**
 * One connection to a feed: its lines after `cursor`, which is empty at the start. It can end or throw AppError at any
 * time. Stopping the scope ends it and releases what it holds.
 */
export type FeedSource = (cursor: string, scope: Scope) => AsyncIterable<readonly string[]>;

/** An event without its `before` and `after`. Only a relay's stream has parts, and events with `omitted`. */
export type EventHead = Pick<FeedEvent, "cursor" | "revision"> & {
  readonly type: FeedEvent["type"] | "part";
  readonly hasMore?: boolean;
  readonly isCurrent?: boolean;
  readonly reason?: string;
  readonly kinds?: readonly string[];
  readonly ref?: FeedRef;
  readonly key?: string;
  readonly keyBase64?: string;
  readonly time?: string;
  readonly traceparent?: string;
  readonly omitted?: readonly string[];
  /** The number of parts that have the whole event. */
  readonly parts?: number;
  /** Of a part: a checksum that all parts of its event share, its place among them, and its content. */
  readonly of?: string;
  readonly index?: number;
  readonly base64?: string;
};

export type ApiSourceOptions = {
  readonly selection: FeedSelection;
  readonly clock: Clock;
  /** Gets each of the server's warnings once, such as that about a kind which is not installed. */
  readonly onWarning: (message: string) => void;
};

const warningPattern = /299 - "((?:[^"\\]|\\.)*)"/g;

/** `connect` is called for each connection, so that each uses the current address and credentials. */
export function apiSource(connect: () => ApiTransport, { selection, clock, onWarning }: ApiSourceOptions): FeedSource {
  const { kinds, namespaces, labelSelector, showSecrets } = selection;
  const query = { watch: true, kinds: kinds?.join(","), namespaces: namespaces?.join(","), labelSelector, showSecrets };
  const warned = new Set<string>();
  return async function* (cursor, scope) {
    const api = connect();
    scope.onStop(() => api.close());
    const response = await api.stream(historyPath("feed", { ...query, cursor })).catch((error: unknown) => {
      if (!hasStatus(error, 404)) throw error;
      const advice = "upgrade it or, if it does not run on Keelson, follow a recording of keelson record";
      throw new AppError("history.not-found", `this cluster has no change feed: ${advice}`, { cause: error });
    });
    scope.onStop(() => response.cancel());
    for (const [, quoted = ""] of fromHeaderValue(response.headers["warning"] ?? "").matchAll(warningPattern)) {
      if (!warned.has(quoted)) onWarning(quoted.replaceAll(/\\(.)/g, "$1"));
      warned.add(quoted);
    }
    yield* lineBatches(liveChunks(response, clock));
  };
}

/** Ends a response whose server has gone silent, and throws if it ends inside a line. The reader's time does not count. */
async function* liveChunks(response: HttpClientResponse, clock: Clock): AsyncGenerator<Uint8Array, void> {
  const lineFeed = 0x0a;
  const cancel = (): void => response.cancel();
  let silence = clock.after(silenceMsMax, cancel);
  let lastByte = lineFeed;
  try {
    for await (const chunk of response.body) {
      silence.cancel();
      lastByte = chunk.at(-1) ?? lastByte;
      yield chunk;
      silence = clock.after(silenceMsMax, cancel);
    }
  } finally {
    silence.cancel();
  }
  if (lastByte !== lineFeed)
    throw new AppError("net.disconnected", "the feed ended inside an event", { retryable: true });
}

export type FollowLinesOptions = {
  readonly cursor: string;
  readonly scope: Scope;
  readonly onRetry: (error: AppError) => void;
};

/** Yields each line once, across connections, until the scope stops. Throws the errors that a retry cannot fix. */
export async function* followLines(source: FeedSource, options: FollowLinesOptions): AsyncGenerator<string, void> {
  const { scope, onRetry } = options;
  let { cursor } = options;
  for (let failures = 0; !scope.stopped; await scope.sleep(backoffMs(++failures, retryMinMs, retryMaxMs))) {
    const connection = scope.child("connection");
    try {
      for await (const lines of source(cursor, connection))
        for (const line of lines) {
          if (scope.stopped) return;
          cursor = parseEventHead(line).cursor;
          failures = 0;
          yield line;
        }
    } catch (error) {
      if (scope.stopped) return;
      if (!(error instanceof AppError) || !error.retryable) throw error;
      onRetry(error);
    } finally {
      await connection.stop();
    }
  }
}

/** The reset with which a feed starts. It names the source's revision and kinds. Throws like the source. */
export async function firstEvent(source: FeedSource, scope: Scope): Promise<EventHead | undefined> {
  const connection = scope.child("connection");
  try {
    for await (const [line] of source("", connection)) if (line !== undefined) return parseEventHead(line);
    return undefined;
  } finally {
    await connection.stop();
  }
}

/** Inside a JSON string every quote is escaped, so this matches only the name of a field. */
const firstObjectField = /,"(?:before|after)":/;

/** Parses a line up to its objects, which are most of it. Throws AppError `api.malformed`. */
export function parseEventHead(line: string): EventHead {
  const end = line.search(firstObjectField);
  try {
    return JSON.parse(end < 0 ? line : `${line.slice(0, end)}}`) as EventHead;
  } catch (error) {
    throw new AppError("api.malformed", "the change feed sent a line that is not JSON", { cause: error });
  }
}
