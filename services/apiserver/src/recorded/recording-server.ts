// An API server over the store of `keelson record`, while the recorder writes to it or afterwards.
import { type FailureStatus, failure, unauthorized } from "@keelson/api";
import { AppError, must, utf8 } from "@keelson/base";
import type { ApiTransport } from "@keelson/control";
import type { EtcdClient } from "@keelson/etcd-client";
import type { RecordingStatus } from "@keelson/history";
import { announcementsPath } from "@keelson/history/router";
import type { HttpHandler, HttpResponse } from "@keelson/ports";
import type { Announcements } from "@keelson/recorder";
import { authenticate } from "../auth/authenticate.ts";
import { feedCache } from "../cache/feeder.ts";
import { definitionsResource } from "../catalog/served-kinds.ts";
import { createHandler } from "../filters/handler.ts";
import { followHistory } from "../history/follow-history.ts";
import type { ApiServer } from "../server.ts";
import { assembleOffline, type RecordedWorld } from "./offline-server.ts";
import { asRecording } from "./recording-parts.ts";
import { serveAnnouncement } from "./serve-announcements.ts";
import { Viewers } from "./viewers.ts";

export type RecordingSource = {
  readonly store: EtcdClient;
  /** It has its `start`. */
  readonly status: () => RecordingStatus;
  /** Undefined if the recorder is not running. */
  readonly announcements: Announcements | undefined;
  /** Shares the recording with the users of this cluster. It must have no credentials. */
  readonly sharedWith: Pick<ApiTransport, "send"> | undefined;
};

/** A client that sends `token` may read everything. It follows the store until the world's scope stops. */
export async function createRecordingServer(
  world: RecordedWorld,
  source: RecordingSource,
  token: string,
): Promise<HttpHandler> {
  const { server, handler } = assembleRecording(world, source, token);
  // The history reads objects from the store. Only ordinary requests need a copy of all of them in memory.
  let follower = await feedCache({ ...server, prefix: `/registry/${definitionsResource}/` }, server.world);
  let cachingAll: Promise<void> | undefined;
  const cacheAll = async (): Promise<void> => {
    follower?.stop();
    follower = await feedCache(server, server.world);
  };
  world.scope.onStop(() => follower?.stop());
  world.scope.run("history", (scope) => followHistory(server, world.telemetry.logger, scope));
  return async (request, response) => {
    const isHistory = request.method === "GET" && request.path.startsWith("/apis/history.keelson.io/");
    const needsObjects = !isHistory && !request.path.startsWith(announcementsPath);
    if (needsObjects && cachingAll === undefined) {
      const identity = await authenticate(request, server.authenticator).catch(unavailable);
      if ("code" in identity || !identity.ok) return answer(response, "code" in identity ? identity : unauthorized());
    }
    if (needsObjects)
      await (cachingAll ??= cacheAll()).catch((error: unknown) => {
        cachingAll = undefined;
        throw error;
      });
    return handler(request, response);
  };
}

/** Its watch cache is still empty. */
export function assembleRecording(
  world: RecordedWorld,
  source: RecordingSource,
  token: string,
): { readonly server: ApiServer; readonly handler: HttpHandler } {
  const { store, announcements, sharedWith } = source;
  const status = memoized(source.status, () => Math.floor(world.clock.monoMs() / statusFreshMs));
  const start = must(status().start, "the recording has begun");
  const running = assembleOffline(
    world,
    {
      store: startingAt(announcements === undefined ? withoutLimits(store) : store, start),
      encryptionConfigFile: undefined,
    },
    token,
  );
  const viewers = sharedWith && new Viewers(sharedWith, world.clock);
  const server = asRecording(running.server, status, viewers);
  running.setBootstrapped();
  world.scope.onStop(running.drain);
  const serveApi = createHandler(server, { record: () => undefined });
  const handler: HttpHandler = async (request, response) => {
    if (!request.path.startsWith(announcementsPath)) return serveApi(request, response);
    answer(response, await serveAnnouncement({ ...server, announcements, viewers }, request).catch(unavailable));
  };
  return { server, handler };
}

/** The status is needed for each decision about an object. */
const statusFreshMs = 100;

function memoized<T>(compute: () => T, period: () => number): () => T {
  let known: { readonly period: number; readonly value: T } | undefined;
  return () => {
    if (known?.period !== period()) known = { period: period(), value: compute() };
    return known.value;
  };
}

function answer(response: HttpResponse, body: FailureStatus | { readonly id: string }): void {
  response.head("code" in body ? body.code : 200, { "content-type": "application/json" });
  response.end(utf8(JSON.stringify(body)));
}

function unavailable(error: unknown): FailureStatus {
  if (!(error instanceof AppError)) throw error;
  return failure(503, "ServiceUnavailable", error.message);
}

/** Without its recorder, the store is opened without limits, which are not those of the recording. */
function withoutLimits(store: EtcdClient): EtcdClient {
  return { ...store, history: { ...must(store.history, "the store is Keelson's"), status: async () => undefined } };
}

/** The first list of the cluster is its state at the start. Its writes are no changes that anybody made. */
function startingAt(store: EtcdClient, { revision, atMs }: NonNullable<RecordingStatus["start"]>): EtcdClient {
  const history = must(store.history, "the store is Keelson's");
  const scan: typeof history.scan = async (after, options) => {
    const scanned = await history.scan(Math.max(after, revision), options);
    const kept = scanned.hasArchive ? scanned.archivedFrom : scanned.compactedRevision;
    return kept > revision
      ? scanned
      : { ...scanned, compactedRevision: revision, archivedFrom: revision, ...{ startMs: atMs } };
  };
  return { ...store, history: { ...history, scan } };
}
