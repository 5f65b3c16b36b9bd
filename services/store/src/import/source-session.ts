// Proof that etcd still has the history with which an import was compared. A restore or a forced new cluster can keep
// etcd's cluster ID and repeat its revisions with other contents, and no response shows that. But both need a new etcd
// process. So an import holds one stream open, and trusts a comparison only while that same stream still responds.
import { AppError, Deque } from "@keelson/base";
import { type Clock, type OwnedScope, type RpcChannel, RpcError, type RpcStream, type Scope } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { sessionPingMs, sessionTimeoutMs } from "./limits.ts";

const anyKey = Uint8Array.of(0);

export class SourceSession {
  /** Stops when the stream breaks, when its member has lost its leader, or when a ping gets no response. */
  readonly scope: OwnedScope;
  readonly #clock: Clock;
  readonly #stream: RpcStream<etcdserverpb.WatchRequest, etcdserverpb.WatchResponse>;
  readonly #pings = new Deque<(isAnswered: boolean) => void>();

  /** Throws a retryable AppError if etcd does not respond. */
  static async open(
    channel: RpcChannel,
    owner: { readonly scope: Scope; readonly clock: Clock },
  ): Promise<SourceSession> {
    const session = new SourceSession(channel, owner.scope, owner.clock);
    if (await session.isAlive()) return session;
    throw new AppError("store.unavailable", "it does not accept a watch", { retryable: true });
  }

  private constructor(channel: RpcChannel, parent: Scope, clock: Clock) {
    this.#clock = clock;
    this.#stream = channel.stream(etcdserverpb.Watch.Watch, { metadata: { hasleader: "true" } });
    this.scope = parent.child("session");
    this.scope.onStop(() => {
      this.#stream.cancel();
      while (this.#pings.size > 0) this.#pings.popFront()?.(false);
    });
    this.scope.run("read", () => this.#read());
    this.scope.run("ping", () => this.#keepAlive());
  }

  /** Whether the etcd process that accepted the stream responds to a request that is sent now. */
  async isAlive(): Promise<boolean> {
    if (this.scope.stopped) return false;
    const answer = Promise.withResolvers<boolean>();
    this.#pings.pushBack(answer.resolve);
    // etcd may leave a progress request unanswered, but it always responds to the creation of a watch.
    this.#stream.send({ createRequest: { key: anyKey } });
    const timer = this.#clock.after(sessionTimeoutMs, () => void this.scope.stop());
    return answer.promise.finally(() => timer.cancel());
  }

  async #read(): Promise<void> {
    try {
      for await (const { created, canceled, watchId } of this.#stream.responses) {
        if (!created) continue;
        if (!canceled) this.#stream.send({ cancelRequest: { watchId } });
        this.#pings.popFront()?.(true);
      }
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
    } finally {
      void this.scope.stop();
    }
  }

  /** A firewall or a load balancer would close an idle stream. */
  async #keepAlive(): Promise<void> {
    do await this.scope.sleep(sessionPingMs);
    while (await this.isAlive());
  }
}
