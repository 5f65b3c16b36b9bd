// Charges each write to its namespace's quotas in the transaction that stores the object, so that neither happens without
// the other.
//
// Writes under one quota all change the same key. One after the other, each would wait for a sync of the store. They are
// therefore sent in batches, as a chain: the first is conditional on the quota's revision, and each further one on the
// value that its predecessor writes. Each request keeps a revision and a cause of its own. If one fails, or the store
// reorders them, the compares of the following ones fail, and they go into the next batch.
import { type Amounts, charge } from "@keelson/admission";
import { type FailureStatus, type KubeObject, type ResourceQuota, tooManyRequests } from "@keelson/api";
import { AppError } from "@keelson/base";
import { encodeStored } from "../cache/cached-object.ts";
import { quotaAttemptsMax, quotaBatch } from "../limits.ts";
import { rewriteAlone } from "../storage/own-revision.ts";
import type { Commit, OtherKeys, Send } from "../storage/transaction.ts";
import { countFor, type QuotaParts } from "./count.ts";

export type Charge = {
  /** The key prefix of the namespace's quotas. */
  readonly prefix: string;
  /** What the write adds to a quota's usage. */
  readonly deltaFor: (quota: ResourceQuota) => Amounts;
  /** The written object is itself a quota. */
  readonly isOfQuota: boolean;
  /** The write reports usage that already exists, so it is charged but never refused. */
  readonly mayExceed: boolean;
  /** Builds the response from the text that names the exceeded quota. */
  readonly refusal: (problem: string) => FailureStatus;
};

type Condition = OtherKeys["conditions"][number];

type Waiting = Charge & {
  readonly send: Send;
  readonly resolve: (commit: Commit) => void;
  readonly reject: (error: unknown) => void;
  /** The number of attempts in which a condition failed. */
  conflicts: number;
  /** The conditions on quotas in the last of those. */
  compared?: readonly Condition[];
};

/** A quota as the writes so far in a batch leave it, and the condition that it is in that state. */
type Expected = { readonly quota: ResourceQuota; readonly condition: Condition };

/** The quotas of a namespace, by key. */
type Quotas = Map<string, Expected>;

/** The quotas that a write has changed after another quota, by key, with the revision of that write. */
type Shared = Map<string, number>;

type Batch = { readonly stored: Quotas; readonly expected: Quotas; readonly shared: Shared };

type Charged =
  /** Each quota with its new usage, and the condition on its state before. */
  { readonly ok: true; readonly quotas: readonly Expected[] } | { readonly ok: false; readonly status: FailureStatus };

export class QuotaCharger {
  readonly #parts: QuotaParts;
  /** The waiting writes in arrival order, by prefix. An entry exists while `#serve` runs for it. */
  readonly #queues = new Map<string, Waiting[]>();

  constructor(parts: QuotaParts) {
    this.#parts = parts;
  }

  /** Returns the refusal that a write would get now, for a dry run. */
  async check(wanted: Charge): Promise<FailureStatus | undefined> {
    const charged = this.#charge(await this.#read(wanted.prefix), wanted);
    return charged.ok ? undefined : charged.status;
  }

  /** Sends the write together with its charge, or rejects it. */
  commit(wanted: Charge, send: Send): Promise<Commit> {
    return new Promise((resolve, reject) => {
      const write = { ...wanted, send, resolve, reject, conflicts: 0 };
      const queue = this.#queues.get(wanted.prefix);
      if (queue === undefined) void this.#serve(wanted.prefix, [write]);
      else queue.push(write);
    });
  }

  /** Runs until the queue is empty. Every error goes to the requests that it concerns. */
  async #serve(prefix: string, queue: Waiting[]): Promise<void> {
    this.#queues.set(prefix, queue);
    let size: number = quotaBatch.sizeMax;
    const shared: Shared = new Map();
    while (queue.length > 0) {
      // The batch is taken before the read, so that no request is refused on a state from before it arrived.
      const batch = queue.splice(0, size);
      let stored: Quotas;
      try {
        stored = await this.#read(prefix);
      } catch (error) {
        for (const { reject } of batch) reject(error);
        continue;
      }
      const expected = new Map(stored);
      const isDone = await Promise.all(batch.map((write) => this.#attempt(write, { stored, expected, shared })));
      const left = batch.filter((_, index) => !isDone[index]);
      queue.unshift(...left);
      size =
        left.length > batch.length / 2
          ? Math.max(quotaBatch.sizeMin, size / 2)
          : Math.min(quotaBatch.sizeMax, size * 2);
      // While more writes wait, those give the quotas later events.
      if (queue.length === 0) await this.#separate(shared);
    }
    this.#queues.delete(prefix);
  }

  async #separate(shared: Shared): Promise<void> {
    await Promise.all([...shared].map(([key, revision]) => rewriteAlone(this.#parts.objects, key, revision)));
    shared.clear();
  }

  async #read(prefix: string): Promise<Quotas> {
    const { objects } = this.#parts;
    const quotas: Quotas = new Map();
    for (const [key, { object, revision }] of (await objects.freshBelow(prefix)).found) {
      const quota = object as ResourceQuota;
      quotas.set(key, { quota, condition: { kind: "revision", key, revision } });
      // Usage that the status lacks is counted in the cache, which must then have every object that is older.
      const lacksUsage = Object.keys(quota.spec?.hard ?? {}).some((name) => quota.status?.used?.[name] === undefined);
      if (lacksUsage && (objects.inCache(key)?.revision ?? 0) < revision && !(await objects.catchUp()))
        throw new AppError("store.unavailable", "the watch cache lags too far to count the usage of a new quota");
    }
    return quotas;
  }

  /** Resolves to false if the write must go into the next batch. It advances `expected` before its first `await`. */
  async #attempt(write: Waiting, batch: Batch): Promise<boolean> {
    try {
      const commit = givenUp(write, batch.stored) ?? (await this.#send(write, batch));
      if (commit === undefined) return false;
      write.resolve(commit);
    } catch (error) {
      write.reject(error);
    }
    return true;
  }

  async #send(write: Waiting, { stored, expected, shared }: Batch): Promise<Commit | undefined> {
    const charged = this.#charge(expected, write);
    if (!charged.ok) {
      // The writes before this one may still fail, so only the stored usage can refuse it.
      const alone = this.#charge(stored, write);
      return alone.ok ? undefined : { kind: "rejected", status: alone.status };
    }
    const conditions = charged.quotas.map(({ condition }) => condition);
    const changes = charged.quotas.map(({ quota, condition: { key } }) => {
      const value = encodeStored(quota as KubeObject);
      expected.set(key, { quota, condition: { kind: "value", key, value } });
      return { key, value };
    });
    const commit = await write.send({ conditions, changes });
    if (commit.kind === "written")
      for (const { key } of changes.slice(write.isOfQuota ? 0 : 1))
        shared.set(key, Math.max(commit.revision, shared.get(key) ?? 0));
    if (commit.kind !== "conflict") return commit;
    write.conflicts++;
    write.compared = conditions;
    return undefined;
  }

  #charge(before: Quotas, { deltaFor, mayExceed, refusal }: Charge): Charged {
    const quotas: Expected[] = [];
    for (const { quota, condition } of before.values()) {
      const charged = charge(quota, deltaFor(quota), () => countFor(this.#parts, quota), mayExceed);
      if (!charged.ok) return { ok: false, status: refusal(charged.problem) };
      if (charged.used !== undefined)
        quotas.push({ quota: { ...quota, status: { hard: quota.spec?.hard, used: charged.used } }, condition });
    }
    return { ok: true, quotas };
  }
}

/** The outcome of a write that it is no use to send again. */
function givenUp({ conflicts, compared }: Waiting, stored: Quotas): Commit | undefined {
  if (conflicts >= quotaAttemptsMax)
    return { kind: "rejected", status: tooManyRequests("the quota keeps being modified, please try again later", 1) };
  // If the quotas still have the revisions that were compared, it was one of the write's own conditions that failed.
  const isOwnConflict = compared?.every((condition) => {
    const current = stored.get(condition.key)?.condition;
    return condition.kind === "revision" && current?.kind === "revision" && current.revision === condition.revision;
  });
  return isOwnConflict === true ? { kind: "conflict" } : undefined;
}
