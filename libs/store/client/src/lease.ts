// A lease that renews itself. The store counts the TTL from when a renewal arrives, and the client from when it was sent.
// So the client gives a lease up before the store can expire it, unless the client's process stands still.
import { AppError, checkOptions, messageOf } from "@keelson/base";
import type { OwnedScope, Timer } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { CallOptions, Connection } from "./connection.ts";
import { grantLease, isLeaseNotFound, revokeLease } from "./lease-requests.ts";
import {
  leaseAttemptMs,
  renewalsPerTtl,
  renewalIntervalMsMax,
  retryPauseMs,
  slowGrantsMax,
  trustedShareOfTtl,
  ttlSecondsDefault,
} from "./limits.ts";
import { rules } from "./options.ts";

/** The signal ends only the wait for a lease, lock or leadership. It does not end one that is held. */
export type LeaseOptions = CallOptions & {
  /** How long the lease outlasts its last renewal. The default is 10, and the store's minimum is 2. */
  readonly ttlSeconds?: number;
};

export interface Lease extends AsyncDisposable {
  readonly id: bigint;
  /** The TTL that the store granted. */
  readonly ttlSeconds: number;
  /** Aborts with `store.lease-lost` when the lease has ended or was not renewed in time. It is never renewed after that. */
  readonly signal: AbortSignal;
  /** Deletes the lease and its keys. It also succeeds if they are gone already. */
  revoke(options?: CallOptions): Promise<void>;
}

export class RenewedLease implements Lease {
  readonly id: bigint;
  readonly ttlSeconds: number;
  readonly #connection: Connection;
  readonly #lost = new AbortController();
  readonly #scope: OwnedScope;
  #deadline: Timer | undefined;
  #renewalError: unknown;

  static async grant(connection: Connection, options: LeaseOptions = {}): Promise<RenewedLease> {
    checkOptions("lease", options, rules.lease);
    const { ttlSeconds = ttlSecondsDefault } = options;
    if (!Number.isSafeInteger(ttlSeconds) || ttlSeconds < 1)
      throw new TypeError(`ttlSeconds must be a positive integer, not ${ttlSeconds}`);
    for (let grants = 1; grants <= slowGrantsMax; grants++) {
      const sentMs = connection.clock.monoMs();
      const granted = await grantLease(connection, { TTL: ttlSeconds }, options);
      // A grant that has waited for an election may leave no time to renew it. That lease expires without keys.
      const isFresh = connection.clock.monoMs() - sentMs < (granted.TTL * 1000) / 2;
      if (isFresh) return new RenewedLease(connection, granted, sentMs);
    }
    throw new AppError("store.timeout", `the store is too slow for a TTL of ${ttlSeconds} s`, { retryable: true });
  }

  /** Whether `lease` is the result of this client's `lease()`. */
  static isOf(connection: Connection, lease: unknown): boolean {
    return lease instanceof RenewedLease && lease.#connection === connection;
  }

  private constructor(connection: Connection, granted: etcdserverpb.LeaseGrantResponse, sentMs: number) {
    this.id = granted.ID;
    this.ttlSeconds = granted.TTL;
    this.#connection = connection;
    this.#scope = connection.scope("lease", this.signal);
    this.#trustFrom(sentMs);
    this.#scope.onStop(() => this.abandon("the client was closed"));
    this.#scope.run("renew", () => this.#renew(sentMs));
  }

  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  async revoke(options: CallOptions = {}): Promise<void> {
    checkOptions("revoke", options, rules.signalOnly);
    options.signal?.throwIfAborted();
    this.abandon("it was released");
    try {
      await revokeLease(this.#connection, { ID: this.id }, options);
    } catch (error) {
      if (!isLeaseNotFound(error)) throw this.#connection.explain(error);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.revoke();
  }

  /** Stops the renewals and aborts the signal. Only the first reason counts. */
  abandon(reason: string): void {
    this.#deadline?.cancel();
    this.#lost.abort(new AppError("store.lease-lost", `lease ${this.id.toString(16)} is no longer held: ${reason}`));
  }

  async #renew(grantSentMs: number): Promise<void> {
    const { clock } = this.#connection;
    const intervalMs = Math.min((this.ttlSeconds * 1000) / renewalsPerTtl, renewalIntervalMsMax);
    const options = { signal: this.signal, firstAttemptMs: leaseAttemptMs };
    let dueMs = grantSentMs + intervalMs;
    while (!this.#scope.stopped) {
      await this.#scope.sleep(Math.max(0, dueMs - clock.monoMs()));
      const sentMs = clock.monoMs();
      try {
        const { TTL } = await this.#connection.repeat(etcdserverpb.Lease.LeaseKeepAlive, { ID: this.id }, options);
        if (TTL > 0) this.#trustFrom(sentMs);
        else this.abandon("it has expired or was revoked");
        dueMs = sentMs + intervalMs;
      } catch (error) {
        this.#renewalError = error;
        dueMs = clock.monoMs() + retryPauseMs;
      }
    }
  }

  #trustFrom(sentMs: number): void {
    if (this.signal.aborted) return;
    const { clock } = this.#connection;
    const leftMs = sentMs + this.ttlSeconds * 1000 * trustedShareOfTtl - clock.monoMs();
    this.#renewalError = undefined;
    this.#deadline?.cancel();
    this.#deadline = clock.after(Math.max(0, leftMs), () =>
      this.abandon(`it was not renewed in time (${messageOf(this.#renewalError ?? "no response")})`),
    );
  }
}
