// What one attempt to write an object depends on, and what else it changes. Admission and the kind's hooks add to it,
// and nothing reaches the store before `commit`, which sends it all as one transaction. So a rejected request leaves
// nothing to clean up, and a decision that was made from a stale cache has no effect.
import type { FailureStatus, KubeObject } from "@keelson/api";
import type { StoreEntry, StoreWriteOptions } from "@keelson/etcd-client";
import { encodeStored } from "../cache/cached-object.ts";
import { patchAttemptsMax } from "../limits.ts";

export type Stored = {
  readonly object: KubeObject;
  readonly revision: number;
  /** True if the value would now be encrypted differently, so that even a no-op update should be written. */
  readonly isStale?: boolean;
};

/** The conditions and changes of a transaction, apart from those of its own object. */
export type OtherKeys = Required<Pick<StoreWriteOptions, "conditions" | "changes">>;

/** Only `written` has had an effect. */
export type Commit =
  | { readonly kind: "written"; readonly revision: number }
  /** The object itself is not at the expected revision. */
  | { readonly kind: "mismatch"; readonly current: StoreEntry | undefined }
  /** A condition on another key failed, so the write must be decided again. */
  | { readonly kind: "conflict" }
  | { readonly kind: "rejected"; readonly status: FailureStatus };

/** Sends the write to the store once, together with these keys. */
export type Send = (others: OtherKeys) => Promise<Commit>;

/** Returns the reason why an object, or its absence, forbids the write. */
export type GuardCheck = (object: KubeObject | undefined) => FailureStatus | undefined;

type Condition = OtherKeys["conditions"][number];

/** A condition that is brought up to date after a conflict, as long as what it stands for still holds. */
type Guard = {
  condition: Condition & { readonly revision: number };
  /** Returns the revision to compare from now on, or the outcome of the write. */
  readonly renew: () => Promise<number | Commit>;
};

type Reads = {
  cached(key: string): Stored | undefined;
  fresh(key: string): Promise<Stored | undefined>;
  freshBelow(prefix: string): Promise<{ readonly found: ReadonlyMap<string, Stored> }>;
};

export class Transaction {
  readonly #reads: Reads;
  readonly #isRetry: boolean;
  readonly #conditions: Condition[] = [];
  readonly #changes: OtherKeys["changes"][number][] = [];
  readonly #guards: Guard[] = [];
  readonly #followUps: ((revision: number) => Promise<void>)[] = [];
  #queue: ((send: Send) => Promise<Commit>) | undefined;

  /** After a conflict, the cache may be what caused it, so a retry reads from the store. */
  constructor(reads: Reads, { isRetry }: { readonly isRetry: boolean }) {
    this.#reads = reads;
    this.#isRetry = isRetry;
  }

  /**
   * Reads a key. The cache's answer is used if `allowsWrite` accepts it, and the caller must then `require` it. Any
   * other answer comes from the store, because no compare would show that it was stale.
   */
  async read(key: string, allowsWrite: (cached: Stored | undefined) => boolean): Promise<Stored | undefined> {
    const cached = this.#reads.cached(key);
    return !this.#isRetry && allowsWrite(cached) ? cached : this.#reads.fresh(key);
  }

  /** Makes the write conditional on the key's mod revision, which is 0 if it must not exist. */
  require(key: string, revision: number): void {
    this.#conditions.push({ kind: "revision", key, revision });
  }

  /** Makes the write conditional on there being no key below the prefix that was created after the revision. */
  requireNoneCreated(prefix: string, revision: number): void {
    this.#conditions.push({ kind: "none-created", key: prefix, revision });
  }

  /**
   * Checks another object now, and makes the write conditional on its still passing. Unlike with `require`, a change
   * that passes the check is no conflict, so that webhooks are not called again for it.
   */
  async guard(key: string, check: GuardCheck): Promise<FailureStatus | undefined> {
    let stored = this.#reads.cached(key);
    if (check(stored?.object) !== undefined) {
      stored = await this.#reads.fresh(key);
      const refusal = check(stored?.object);
      if (refusal !== undefined) return refusal;
    }
    const renew = async (): Promise<number | Commit> => {
      const { object, revision = 0 } = (await this.#reads.fresh(key)) ?? {};
      const status = check(object);
      return status === undefined ? revision : { kind: "rejected", status };
    };
    this.#guards.push({ condition: { kind: "revision", key, revision: stored?.revision ?? 0 }, renew });
    return undefined;
  }

  /**
   * Makes the write conditional on the absence of many keys, with one compare of their whole prefix. As with `guard`, the
   * creation of other keys there is no conflict.
   */
  async guardAbsent(prefix: string, keys: readonly string[]): Promise<void> {
    const renew = async (): Promise<number | Commit> => {
      const { found } = await this.#reads.freshBelow(prefix);
      if (keys.some((key) => found.has(key))) return { kind: "conflict" };
      // Not the store's revision, which would change with every write and hide the failure of another condition.
      return [...found.values()].reduce((newest, { revision }) => Math.max(newest, revision), 0);
    };
    const first = await renew();
    // If one exists already, revision 0 makes the transaction fail.
    const revision = typeof first === "number" ? first : 0;
    this.#guards.push({ condition: { kind: "none-created", key: prefix, revision }, renew });
  }

  /** Runs `followUp` if the write takes effect, with its revision. It is not atomic with the write, and must not throw. */
  afterCommit(followUp: (revision: number) => Promise<void>): void {
    this.#followUps.push(followUp);
  }

  put(key: string, object: KubeObject): void {
    this.#changes.push({ key, value: encodeStored(object) });
  }

  delete(key: string): void {
    this.#changes.push({ key, value: undefined });
  }

  /** Leaves it to `queue` to decide when the write is sent, and to add keys that many writes share. */
  sendThrough(queue: (send: Send) => Promise<Commit>): void {
    this.#queue = queue;
  }

  async commit(send: Send): Promise<Commit> {
    for (let attempt = 1; ; attempt++) {
      const commit = await this.#sendOnce(send);
      if (commit.kind === "written") for (const followUp of this.#followUps) await followUp(commit.revision);
      if (commit.kind !== "conflict" || attempt >= patchAttemptsMax) return commit;
      let isGuardChanged = false;
      for (const guard of this.#guards) {
        const revision = await guard.renew();
        if (typeof revision !== "number") return revision;
        isGuardChanged ||= revision !== guard.condition.revision;
        guard.condition = { ...guard.condition, revision };
      }
      if (!isGuardChanged) return commit;
    }
  }

  #sendOnce(send: Send): Promise<Commit> {
    const conditions = [...this.#conditions];
    for (const { condition } of this.#guards) conditions.push(condition);
    const changes = this.#changes;
    if (this.#queue === undefined) return send({ conditions, changes });
    return this.#queue((shared) =>
      send({ conditions: [...conditions, ...shared.conditions], changes: [...changes, ...shared.changes] }),
    );
  }
}
