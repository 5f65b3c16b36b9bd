// Batches the keepalives of all streams: ids that arrive while one proposal is in flight go into the next. A lease that
// appears twice in a batch is renewed once, and both callers get the result.
import { must } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { leaseRenewIdsMax, leaseRoundWaitMs } from "./limits.ts";
import type { Proposer } from "./proposer.ts";

type Waiter = PromiseWithResolvers<number>;

export class LeaseRenewals {
  readonly #proposer: Pick<Proposer, "propose">;
  readonly #clock: Clock;
  #waiting = new Map<bigint, Waiter>();
  #running = false;

  constructor(proposer: Pick<Proposer, "propose">, clock: Clock) {
    this.#proposer = proposer;
    this.#clock = clock;
  }

  /** The TTL the lease has now, 0 when there is no such lease. Rejects with an RpcError. */
  renew(id: bigint): Promise<number> {
    let waiter = this.#waiting.get(id);
    if (waiter === undefined) {
      waiter = Promise.withResolvers<number>();
      this.#waiting.set(id, waiter);
    }
    if (!this.#running) void this.#run();
    return waiter.promise;
  }

  async #run(): Promise<void> {
    this.#running = true;
    while (this.#waiting.size > 0) {
      const round = [...this.#waiting].slice(0, leaseRenewIdsMax);
      for (const [id] of round) this.#waiting.delete(id);
      // A round that hangs because the leader was lost must not block later ones.
      const late = Promise.withResolvers<void>();
      const timer = this.#clock.after(leaseRoundWaitMs, late.resolve);
      await Promise.race([this.#renew(round), late.promise]);
      timer.cancel();
    }
    this.#running = false;
  }

  async #renew(round: readonly (readonly [bigint, Waiter])[]): Promise<void> {
    try {
      const { outcome } = await this.#proposer.propose({ leaseRenew: { ids: round.map(([id]) => id) } });
      const ttls = outcome.ok && outcome.value.op === "leaseRenew" ? outcome.value.ttls : undefined;
      round.forEach(([, waiter], i) => waiter.resolve(must(ttls, "a renewal is never refused")[i] ?? 0));
    } catch (error) {
      for (const [, waiter] of round) waiter.reject(error);
    }
  }
}
