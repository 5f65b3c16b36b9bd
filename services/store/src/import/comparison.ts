// Compares the imported tables with etcd while both change, so that little is left to do at the switch. Every key is
// compared once, and again after each change. A step reads the tables, and then asks etcd for the same keys at the
// revision that the tables had.
import { AppError, byteString, equalBytes, keyAfter } from "@keelson/base";
import type { StateImport } from "@keelson/etcd";
import type { mvccpb } from "@keelson/wire";
import { changedKeysMax, comparePageBytes, comparePageKeys, compareTxnKeys } from "./limits.ts";
import { type ImportSource, quoteKey, zeroKey } from "./source.ts";

type Imported = Pick<StateImport, "revision" | "keyCount" | "range">;
type Source = Pick<ImportSource, "range" | "get">;

export class Comparison {
  readonly #imported: Imported;
  readonly #source: Source;
  readonly #changed = new Map<string, Uint8Array>();
  /** Where the pass over all keys continues. Undefined when it is complete. */
  #pass: { from: Uint8Array } | undefined = { from: zeroKey };
  #running: Promise<unknown> = Promise.resolve();

  constructor(imported: Imported, source: Source) {
    this.#imported = imported;
    this.#source = source;
  }

  /** Whether only keys that have changed are left to compare. */
  get hasSeenAll(): boolean {
    return this.#pass === undefined;
  }

  changed(key: Uint8Array): void {
    this.#changed.set(byteString(key), new Uint8Array(key));
    if (this.#changed.size > changedKeysMax) this.restart();
  }

  /** Discards what was compared, so that every key is compared again. */
  restart(): void {
    this.#changed.clear();
    this.#pass = { from: zeroKey };
  }

  /** Compares all that had changed when it was called. Throws AppError `import.differs`, or the failure of a read. */
  run(): Promise<void> {
    // A run must not end while an earlier one still has keys in hand.
    const run = this.#running.then(async () => {
      while (this.#pass !== undefined) await this.#comparePage(this.#pass);
      for (let left = this.#changed.size; left > 0 && this.#changed.size > 0;) left -= await this.#compareChanged();
    });
    this.#running = Promise.allSettled([run]);
    return run;
  }

  /** Finds keys that were created or deleted without an event. */
  async compareCounts(): Promise<void> {
    const { revision, keyCount } = this.#imported;
    const { count } = await this.#source.range({ key: zeroKey, rangeEnd: zeroKey, countOnly: true, revision });
    if (count !== keyCount) throw differs(revision, `etcd has ${count} keys, and the import ${keyCount}`);
  }

  async #comparePage(pass: { from: Uint8Array }): Promise<void> {
    const { revision } = this.#imported;
    const page = { key: pass.from, rangeEnd: zeroKey, limit: comparePageKeys };
    const { kvs, more } = this.#imported.range(page, comparePageBytes);
    const last = more ? kvs.at(-1) : undefined;
    // etcd counts all keys of a range, whatever the limit is, so an open end would make the pass quadratic.
    const rangeEnd = last === undefined ? zeroKey : keyAfter(last.key);
    const theirs = await this.#source.range({ key: pass.from, rangeEnd, limit: kvs.length + 1, revision });
    requireEqual(revision, { ours: kvs, theirs: theirs.kvs });
    pass.from = rangeEnd;
    if (last === undefined && this.#pass === pass) this.#pass = undefined;
  }

  /** Returns the number of keys that it compared. */
  async #compareChanged(): Promise<number> {
    const { revision } = this.#imported;
    const keys: Uint8Array[] = [];
    const ours: mvccpb.KeyValue[] = [];
    let bytes = 0;
    for (const [name, key] of this.#changed) {
      if (keys.length === compareTxnKeys || bytes >= comparePageBytes) break;
      // The key is removed before the read, so that a change during the read adds it again.
      this.#changed.delete(name);
      keys.push(key);
      const { kvs } = this.#imported.range({ key });
      ours.push(...kvs);
      bytes += kvs[0]?.value.length ?? 0;
    }
    try {
      requireEqual(revision, { ours, theirs: await this.#source.get(keys, revision) });
    } catch (error) {
      for (const key of keys) this.changed(key);
      throw error;
    }
    return keys.length;
  }
}

function requireEqual(revision: number, { ours, theirs }: Record<"ours" | "theirs", readonly mvccpb.KeyValue[]>): void {
  const unmatched = new Map(theirs.map((kv) => [byteString(kv.key), kv]));
  for (const our of ours) {
    const name = byteString(our.key);
    const their = unmatched.get(name);
    if (their === undefined) throw differs(revision, `etcd did not return the key ${quoteKey(our.key)}`);
    const field = equalBytes(our.value, their.value) ? fields.find((one) => our[one] !== their[one]) : "value";
    if (field !== undefined) throw differs(revision, `the key ${quoteKey(our.key)} has another ${field}`);
    unmatched.delete(name);
  }
  const [missing] = unmatched.values();
  if (missing !== undefined) throw differs(revision, `the import lacks the key ${quoteKey(missing.key)}`);
}

const fields = ["createRevision", "modRevision", "version", "lease"] as const;

export function differs(revision: number, difference: string): AppError {
  const remedy =
    "Unless etcd was restored, check its members with etcdctl endpoint hashkv. Then start the import again";
  return new AppError(
    "import.differs",
    `the import differs from etcd at revision ${revision}: ${difference}. ${remedy}`,
  );
}
