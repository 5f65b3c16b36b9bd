// Moves a busy client to the store's leader. A follower would forward each write and wait to hear that it is committed,
// which doubles the messages. A quiet client returns to its nearest member.
import type { Clock, RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { Endpoints } from "./endpoints.ts";
import { busyClient, leaderLookupMs, leaderLookupRetryMs } from "./limits.ts";

export class LeaderAffinity {
  readonly #endpoints: Endpoints;
  readonly #clock: Clock;
  #windowStartMs: number;
  #writes = 0;
  #leader: { readonly id: bigint; readonly term: number } | undefined;
  #nextLookupMs = 0;
  /** As of the last window. */
  isBusy = false;

  constructor(endpoints: Endpoints, clock: Clock) {
    this.#endpoints = endpoints;
    this.#clock = clock;
    this.#windowStartMs = clock.monoMs();
  }

  /** Records the response to a write in a session. Only such a write can be repeated if the leader fails under it. */
  wrote(header: etcdserverpb.ResponseHeader | undefined): void {
    const nowMs = this.#clock.monoMs();
    const elapsedMs = nowMs - this.#windowStartMs;
    this.#writes++;
    if (elapsedMs < busyClient.windowMs) return;
    this.isBusy = this.#writes / elapsedMs >= busyClient.writes / busyClient.windowMs;
    this.#windowStartMs = nowMs;
    this.#writes = 0;
    if (!this.isBusy || this.#endpoints.channels().length === 1) return void this.#endpoints.leaveLeader();
    const isAtLeader = header?.memberId === this.#leader?.id && header?.raftTerm === this.#leader?.term;
    if (isAtLeader || nowMs < this.#nextLookupMs) return;
    this.#nextLookupMs = nowMs + leaderLookupRetryMs;
    for (const channel of this.#endpoints.channels()) void this.#moveIfLeader(channel, header?.raftTerm ?? 0);
  }

  async #moveIfLeader(channel: RpcChannel, termMin: number): Promise<void> {
    const asked = channel.unary(etcdserverpb.Maintenance.Status, {}, { timeoutMs: leaderLookupMs });
    // A member that does not respond is no place to move to.
    const status = await asked.catch(() => undefined);
    if (status === undefined || status.leader !== status.header?.memberId || status.raftTerm < termMin) return;
    this.#leader = { id: status.leader, term: status.raftTerm };
    this.#endpoints.useLeader(channel);
  }
}
