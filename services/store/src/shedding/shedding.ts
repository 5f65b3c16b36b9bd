// While this member is slow or has no leader, it sends the clients that have other endpoints there, and serves the rest.
//
// That works for etcd's Go client, which balances its calls over every endpoint that has a connection and ignores gRPC's
// health service. Its calls are refused before they have any effect, with the one error after which it also retries a
// write. Its watches are ended with that error, and it resumes them. Once retry-test.ts has shown that the calls go
// elsewhere, the client is sent away, so that they no longer pass through here. Other clients are always served.
import { fnv32, fnv32Text } from "@keelson/base";
import {
  type Clock,
  readRpcTimeout,
  type RpcCallContext,
  type RpcConnection,
  RpcError,
  type RpcMethod,
  rpcStatus,
  type Scope,
} from "@keelson/ports";
import type { RaftGroup } from "@keelson/replication";
import { etcdserverpb } from "@keelson/wire";
import { holdMs } from "./limits.ts";
import { RetryTest } from "./retry-test.ts";

export type SheddingOptions = {
  readonly group: Pick<RaftGroup, "health" | "onHealth" | "status">;
  readonly clock: Pick<Clock, "monoMs">;
  readonly scope: Pick<Scope, "onStop">;
};

type Method = Pick<RpcMethod<unknown, unknown>, "path" | "requestStream" | "responseStream" | "encodeRequest">;

const { Watch } = etcdserverpb.Watch;
/** Calls that are about this member, which no other could answer. */
const ownCalls = /^\/(etcdserverpb\.Maintenance|grpc\.health\.v1\.Health)\//;

export class Shedding {
  readonly #options: SheddingOptions;
  /** The function that ends each watch stream of such clients, and the stream's connection. */
  readonly #watches = new Map<(error: RpcError) => void, RpcConnection>();
  /** Undefined while every client is served. */
  #episode: Episode | undefined;

  constructor(options: SheddingOptions) {
    this.#options = options;
    options.scope.onStop(options.group.onHealth(() => this.#restart()));
    this.#restart();
  }

  /** Throws if the client is to retry the call on another member. For a stream, `request` is undefined. */
  admit(method: Method, request: unknown, context: RpcCallContext): void {
    const episode = this.#episode;
    if (episode === undefined) return;
    const connection = retryingConnection(context);
    const isUnary = !method.requestStream && !method.responseStream;
    if (connection === undefined || !(isUnary || method.path === Watch.path) || ownCalls.test(method.path)) return;
    const test = episode.tests.get(connection) ?? this.#newTest(connection);
    episode.tests.set(connection, test);
    const ofPath = fnv32Text(method.path);
    const call = {
      fingerprint: () => (isUnary ? fnv32(method.encodeRequest(request as never), ofPath) : ofPath),
      timeoutMs: readRpcTimeout(context.metadata["grpc-timeout"]),
    };
    const treatment = test.treat(call, this.#options.clock.monoMs());
    if (treatment === "send-away") {
      connection.sendAway(episode.holdMs, () => this.#episode === episode);
      // An earlier test may have let some watches stay.
      for (const [end, on] of this.#watches) if (on === connection) end(retryElsewhere());
    }
    if (treatment !== "serve") throw retryElsewhere();
  }

  /** Calls `end` when the client is to resume this watch stream on another member. Returns a function that unsubscribes. */
  watch(context: RpcCallContext, end: (error: RpcError) => void): () => void {
    const connection = retryingConnection(context);
    if (connection !== undefined) this.#watches.set(end, connection);
    return () => this.#watches.delete(end);
  }

  #newTest(connection: RpcConnection): RetryTest {
    const test = new RetryTest(() => connection.ping(() => test.pong(this.#options.clock.monoMs())));
    return test;
  }

  #restart(): void {
    const { health } = this.#options.group;
    const isShedding = health !== "healthy" && this.#options.group.status().members.length > 1;
    this.#episode = isShedding ? { holdMs: holdMs[health], tests: new WeakMap() } : undefined;
    if (isShedding) for (const end of this.#watches.keys()) end(retryElsewhere());
  }
}

/** A period in which the member's health does not change. */
type Episode = { readonly holdMs: number; readonly tests: WeakMap<RpcConnection, RetryTest> };

/** The connection of a call from etcd's Go client. The interceptor that sets `client-api-version` is the one that retries. */
function retryingConnection({ metadata, connection }: RpcCallContext): RpcConnection | undefined {
  const isGoClient = metadata["client-api-version"] !== undefined && metadata["user-agent"]?.includes("grpc-go/");
  return isGoClient === true ? connection : undefined;
}

/** The client takes this text to mean that the call was never sent (`isSafeRetryMutableRPC` in its retry.go). */
function retryElsewhere(): RpcError {
  return new RpcError(rpcStatus.unavailable, "there is no connection available");
}
