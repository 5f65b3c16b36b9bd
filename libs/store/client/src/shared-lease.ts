// One lock's use of a lease that the caller owns. Such a lock cannot end by revoking the lease, so it deletes its key. A key
// that stayed would block the lock for as long as the lease is renewed, and there are two ways in which it could:
//   1. The delete fails. So it is repeated in the background.
//   2. The request that creates the key has had no response, and takes effect after the delete. So the key is then watched
//      until the lease ends, and deleted again if it appears.
import { AppError, emptyBytes, messageOf, toHex, utf8 } from "@keelson/base";
import { uncertain } from "@keelson/etcd-client";
import type { OwnedScope } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { type CallOptions, type Connection, isTransient } from "./connection.ts";
import { type Lease, RenewedLease } from "./lease.ts";
import { leaseAttemptMs } from "./limits.ts";
import { untilFirstEvent } from "./read-on-change.ts";
import { headerRevision } from "./transaction.ts";

export class SharedLease {
  readonly id: bigint;
  /** No other attempt has this key, not even one for the same lock under the same lease. */
  readonly key: string;
  readonly #connection: Connection;
  readonly #lost = new AbortController();
  /** Stops when the lease has ended, the client is closed, or the key is gone for good. */
  readonly #scope: OwnedScope;
  #mayBeCreatedLate = true;
  /** The first attempt to delete the key. */
  #deleted: Promise<number> | undefined;

  constructor(connection: Connection, { name, lease }: { readonly name: string; readonly lease: Lease }) {
    // Another client's lease could outlive this client, and with it the key.
    if (!RenewedLease.isOf(connection, lease))
      throw new TypeError("the lease of a lock or election must be what lease() of the same client has returned");
    lease.signal.throwIfAborted();
    this.id = lease.id;
    this.key = `${name}/${lease.id.toString(16)}-${toHex(connection.entropy.bytes(8))}`;
    this.#connection = connection;
    this.#scope = connection.scope("shared-lease", lease.signal);
    this.#scope.onStop(() =>
      this.abandon(lease.signal.aborted ? messageOf(lease.signal.reason) : "the client was closed"),
    );
  }

  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /** Call it when every request that creates the key has had its response. */
  settled(): void {
    this.#mayBeCreatedLate = false;
  }

  /** Aborts the signal, and deletes the key in the background. Only the first reason counts. */
  abandon(reason: string): void {
    if (this.signal.aborted) return;
    this.#lost.abort(new AppError("store.lease-lost", `${this.key} is no longer held: ${reason}`));
    if (this.#scope.stopped) return;
    this.#deleted = this.#deleteKey();
    // Any other error than an outage, such as a missing permission, would only recur. `revoke` reports it.
    void this.#keepDeleted(this.#deleted)
      .catch(() => undefined)
      .finally(() => this.#scope.stop());
  }

  /** Deletes the key, and leaves the lease alone. If the lease is lost, the key ends with it. */
  async revoke({ signal }: CallOptions = {}): Promise<void> {
    this.#connection.requireOpen(signal);
    this.abandon("it was released");
    const deleted = this.#deleted;
    if (deleted === undefined) return;
    await this.#connection
      .write("the release", signal, () => deleted)
      .catch((error: unknown) => {
        throw isTransient(error) ? uncertain("the release", error) : error;
      });
  }

  async #keepDeleted(firstAttempt: Promise<number>): Promise<void> {
    for (let attempt = firstAttempt; ; attempt = this.#deleted = this.#deleteKey()) {
      try {
        const revision = await attempt;
        if (!this.#mayBeCreatedLate) return;
        const ownKey = { key: utf8(this.key), rangeEnd: emptyBytes, startRevision: revision + 1 };
        await untilFirstEvent(this.#connection, ownKey, this.#scope.child("until-created"));
      } catch (error) {
        // A transient error comes only after many attempts with backoff.
        if (!isTransient(error)) throw error;
      }
      if (this.#scope.stopped) return;
    }
  }

  /** Returns a revision at which the key does not exist. Nobody else writes it, so the request is safe to repeat. */
  async #deleteKey(): Promise<number> {
    const request = { key: utf8(this.key) };
    const options = { firstAttemptMs: leaseAttemptMs };
    return headerRevision(await this.#connection.repeat(etcdserverpb.KV.DeleteRange, request, options));
  }
}
