// `keelson/feed`: follows a cluster's change feed from a program, through the API or through a relay's stream in NATS.
import { createNodeClock, readTextFile } from "@keelson/adapters/node";
import { parseExactJson } from "@keelson/api";
import type { Logger } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { streamSource } from "../relay/stream-source.ts";
import { type FeedSource, followLines } from "../follow.ts";
import type { FeedEvent, FeedObject } from "../events.ts";
import { checkFollowNatsOptions, checkFollowOptions } from "./check-options.ts";
import { clusterSource } from "./cluster-source.ts";
import { configLoader } from "./config-loader.ts";
import type { ClusterOptions, FollowNatsOptions, FollowOptions, ReadOptions } from "./options.ts";

export type * from "../events.ts";
export type { FollowNatsOptions, FollowOptions } from "./options.ts";

/**
 * Yields each event once and in order, and reads no faster than the caller. It reconnects for as long as the cluster is
 * unavailable. It throws if the request is rejected, with the HTTP status in the error's `status`.
 *
 * `T` is the type of the objects, which is not checked. An integer that a number cannot hold is a bigint.
 */
export async function* follow<T = FeedObject>(options: FollowOptions = {}): AsyncGenerator<FeedEvent<T>, void> {
  checkFollowOptions(options);
  options.signal?.throwIfAborted();
  yield* readEvents<T>(apiSourceOf(options), options);
}

/**
 * Like `follow`, with the same events and cursors, from the stream of `keelson relay`. It checks that each message follows
 * the one before it. After a gap, `onRetry` gets an error with the code `feed.gap`, and the missing events come from the
 * API if `repair` is given. Otherwise the next event is a reset, as soon as the stream has a later snapshot.
 */
export async function* followNats<T = FeedObject>(options: FollowNatsOptions): AsyncGenerator<FeedEvent<T>, void> {
  checkFollowNatsOptions(options);
  const { servers, stream: name = "KEELSON", onRetry = () => undefined } = options;
  options.signal?.throwIfAborted();
  const repair = options.repair && apiSourceOf(options.repair);
  const { openMessageStream } = await import("@keelson/adapters/nats");
  // A problem of the connection reaches `onRetry` as the reason why a request failed.
  const logger: Logger = { log: () => undefined, with: () => logger };
  const access = {
    servers: typeof servers === "string" ? servers.split(",") : servers,
    caFile: options.caFile,
    seedFile: options.nkeySeedFile,
    credentialsFile: options.credentialsFile,
    certFile: options.certFile,
    keyFile: options.keyFile,
  };
  const stream = openMessageStream({ telemetry: { logger }, readFile: readTextFile }, access, {
    service: "feed",
    name,
  });
  try {
    yield* readEvents<T>(streamSource({ stream, repair, onProblem: onRetry }), options);
  } finally {
    await stream.close();
  }
}

function apiSourceOf(options: ClusterOptions): FeedSource {
  const onWarning = (message: string): void => process.emitWarning(message, "KeelsonWarning");
  return clusterSource(configLoader(options), { selection: options, onWarning });
}

async function* readEvents<T>(source: FeedSource, options: ReadOptions): AsyncGenerator<FeedEvent<T>, void> {
  const { cursor, signal, onRetry = () => undefined } = options;
  signal?.throwIfAborted();
  // No task runs in this scope, so none can fail.
  const scope = createScope("follow", { clock: createNodeClock(), onFailure: () => undefined });
  const stop = (): void => void scope.stop();
  signal?.addEventListener("abort", stop);
  try {
    for await (const line of followLines(source, { cursor: cursor ?? "", scope, onRetry }))
      yield parseExactJson(line) as FeedEvent<T>;
    signal?.throwIfAborted();
  } finally {
    signal?.removeEventListener("abort", stop);
  }
}
