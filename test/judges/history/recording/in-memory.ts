// The real recorder and its API server over a store in memory. It records a test server through its ordinary API, and so
// sees no more of it than of any cluster.
import { sha256Hex as sha256 } from "@keelson/adapters/node";
import { createPrng } from "@keelson/base";
import { ApiTransport, type ClientConfig, createPatientClient } from "@keelson/control";
import { HistoryClient } from "@keelson/history/client";
import type { Clock, HttpClient, HttpHandler, HttpRequest } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { readIdentity, Recorder, type RecorderOptions, type SavedRecording } from "@keelson/recorder";
import { readSnapshot } from "../../../../services/apiserver/src/cache/feeder.ts";
import type { WatchCache } from "../../../../services/apiserver/src/cache/watch-cache.ts";
import { createHandler } from "../../../../services/apiserver/src/filters/handler.ts";
import { createMemoryStore } from "../../../../services/apiserver/src/in-memory/memory-store.ts";
import { assembleRecording } from "../../../../services/apiserver/src/recorded/recording-server.ts";
import type { TestServer } from "../../../../services/apiserver/src/testing/test-server.ts";
import { DirectHttp } from "./direct-http.ts";

export const admin = { commonName: "admin", organizations: ["system:masters"] };
const ownerToken = "owner";

export function transportTo(http: HttpClient, clock: Clock, token?: string): ApiTransport {
  return new ApiTransport(configWith(token), { http, clock, headers: {}, timeoutMs: 60_000 });
}

function configWith(token: string | undefined): ClientConfig {
  return {
    servers: ["https://cluster"],
    ca: undefined,
    certificate: undefined,
    key: undefined,
    namespace: undefined,
    token,
  };
}

export function handlerOf({ server }: TestServer): HttpHandler {
  return createHandler(server, { record: () => undefined });
}

export class MemoryRecording {
  /** The recorder's line to the cluster. */
  readonly http: DirectHttp;
  readonly store = createMemoryStore((record) => this.#cache?.apply(record));
  /** What has ended the recorder. */
  readonly failures: unknown[] = [];
  /** Set by `start`. */
  recorder!: Recorder;
  server!: DirectHttp;
  readonly #world: TestServer["server"]["world"];
  #cache: WatchCache | undefined;
  #saved: SavedRecording | undefined;
  #stop = async (): Promise<void> => undefined;

  constructor(cluster: TestServer, user: HttpRequest["clientCertificate"] = admin) {
    this.#world = cluster.server.world;
    this.http = new DirectHttp(handlerOf(cluster), this.#world.clock, user);
  }

  /** Begins the recording, or continues it. */
  async start(options: Partial<RecorderOptions> & { readonly sharedWith?: ApiTransport } = {}): Promise<void> {
    const { clock, telemetry } = this.#world;
    const { store, http } = this;
    const scope = createScope("recorder", {
      clock,
      onFailure: (_, error) => void (this.failures.push(error), scope.stop()),
    });
    this.#stop = () => scope.stop();
    const config = configWith(undefined);
    const client = createPatientClient({ http, clock, config, userAgent: "recorder" });
    const identify = () => readIdentity({ client, config, namespace: options.fallbackNamespace, sha256 });
    const parts = { client, clock, store, sha256, logger: telemetry.logger, prng: createPrng("recorder") };
    const unset = { context: undefined, namespace: undefined, fallbackNamespace: undefined, retentionMs: 0 };
    const recorder = new Recorder(
      {
        ...parts,
        readIdentity: identify,
        save: (saved) => (this.#saved = JSON.parse(JSON.stringify(saved)) as SavedRecording),
      },
      {
        ...unset,
        recordsSecretValues: false,
        hasAuditLog: false,
        cluster: await identify(),
        earlier: this.#saved,
        ...options,
      },
      scope,
    );
    this.recorder = recorder;
    await recorder.start();
    const source = {
      store,
      status: () => recorder.status,
      announcements: recorder.announcements,
      sharedWith: options.sharedWith,
    };
    const { server, handler } = assembleRecording({ ...this.#world, scope }, source, ownerToken);
    const { entries, revision } = await readSnapshot(store);
    server.cache.reset(entries, revision);
    this.#cache = server.cache;
    this.server = new DirectHttp(handler, clock);
  }

  stop(): Promise<void> {
    return this.#stop();
  }

  /** As the owner, or as the viewer with this token. */
  history(token = ownerToken): HistoryClient {
    return new HistoryClient(transportTo(this.server, this.#world.clock, token));
  }
}
