// Erases values in the archive: those that an erasure key names, and the secrets that were replaced long enough ago.
// Progress is not stored. A segment shows what is left to do, whether it was written here, fetched or restored.
import { type Erasure, erasing, isErasedBy, type KeyRange, type SegmentFile } from "@keelson/archive";
import { keysWithPrefix, singleKey } from "@keelson/archive";
import { byteString, emptyBytes, keyAfter, startsWithBytes } from "@keelson/base";
import type { Erasure as KeyErasure } from "@keelson/mvcc";
import { erasedValue, erasesPrefix, type mvccpb } from "@keelson/wire";
import { erasuresHead, listErasures } from "../history-keys.ts";
import { stepBytesMax, stepKeysMax } from "./limits.ts";
import type { ArchiveParts } from "./parts.ts";
import { pastState } from "./past-state.ts";

/** The erasure keys as of the revision `head`. `erasures` has all of them by key, and `prefixes` those of many keys. */
type Requested = {
  readonly head: number;
  readonly erasures: ReadonlyMap<string, KeyErasure>;
  readonly prefixes: readonly KeyErasure[];
};

export class Eraser {
  readonly #parts: ArchiveParts;
  #requested: Requested = { head: 0, erasures: new Map(), prefixes: [] };
  /** The revisions up to which a segment is known to need no erasure. */
  readonly #checked = new WeakMap<SegmentFile, { readonly head: number; readonly secretsExpired: number }>();

  constructor(parts: ArchiveParts) {
    this.#parts = parts;
  }

  /** Rewrites the segments that need it. Secrets that were replaced up to the revision `secretsExpired` are erased. */
  async erase(secretsExpired: number): Promise<void> {
    const { archive, settings, requireRoom, pause } = this.#parts;
    const { head, erasures } = this.#current();
    const resolved = new Map<KeyErasure | KeyRange, Erasure>();
    for (const segment of archive.segments) {
      const { after } = segment.summary;
      const checked = this.#checked.get(segment) ?? { head: after, secretsExpired: after };
      if (checked.head >= head && checked.secretsExpired >= secretsExpired) continue;
      const requested = [...erasures.values()].filter(({ revision }) => revision > checked.head);
      const secrets = secretsExpired > checked.secretsExpired ? settings.secrets.ranges : [];
      for (const one of requested) resolved.set(one, resolved.get(one) ?? (await this.#resolve(one, rangeOf(one))));
      for (const range of secrets)
        resolved.set(range, resolved.get(range) ?? (await this.#expiry(range, secretsExpired)));
      const due = [...requested, ...secrets].flatMap((one) => resolved.get(one) ?? []);
      const edit = await erasing(segment, due);
      if (edit === undefined) this.#checked.set(segment, { head: Math.max(head, after), secretsExpired });
      else {
        requireRoom(segment.bytes);
        await archive.edit(segment, edit);
      }
      await pause();
    }
  }

  /** Whether every segment is known to have no value of the erasures up to this revision. */
  hasErased(revision: number): boolean {
    const { segments } = this.#parts.archive;
    return segments.every((segment) => (this.#checked.get(segment)?.head ?? segment.summary.after) >= revision);
  }

  get hasErasures(): boolean {
    return this.#current().erasures.size > 0;
  }

  /** The key-value as it is once the erasures are done, so that no read depends on how far they have got. */
  async masked(kv: mvccpb.KeyValue): Promise<mvccpb.KeyValue> {
    const { erasures, prefixes } = this.#current();
    let requested = erasures.size === 0 ? undefined : erasures.get(byteString(kv.key));
    for (const prefix of prefixes)
      if (prefix.revision > (requested?.revision ?? 0) && startsWithBytes(kv.key, prefix.key)) requested = prefix;
    if (requested === undefined || kv.modRevision > requested.revision) return kv;
    const erasure = await this.#resolve(requested, singleKey(kv.key));
    return isErasedBy(erasure, kv.key, kv.modRevision) ? { ...kv, value: erasure.replace(kv.value) } : kv;
  }

  #current(): Requested {
    const { state } = this.#parts;
    const head = erasuresHead(state);
    if (head === this.#requested.head) return this.#requested;
    const all = listErasures(state);
    const erasures = new Map(all.map((one) => [byteString(one.key), one]));
    this.#requested = { head, erasures, prefixes: all.filter(({ key }) => erasesPrefix(key)) };
    return this.#requested;
  }

  async #resolve({ revision, replacement }: KeyErasure, range: KeyRange): Promise<Erasure> {
    const current = await this.#versionsAt(range, revision);
    return { range, revision, current, replace: ({ length }) => erasedValue(length, replacement) };
  }

  async #expiry(range: KeyRange, revision: number): Promise<Erasure> {
    return { range, revision, current: await this.#versionsAt(range, revision), replace: () => emptyBytes };
  }

  /** A version that a hole hides is left out, and so is erased rather than kept. */
  async #versionsAt({ from, to }: KeyRange, revision: number): Promise<Map<string, number>> {
    const versions = new Map<string, number>();
    const query = { revision, limit: stepKeysMax, bytesMax: stepBytesMax, keysOnly: true };
    for (let range = { from, to }; ;) {
      const { kvs, more } = await pastState(this.#parts, { ...query, range });
      for (const { key, modRevision } of kvs) versions.set(byteString(key), modRevision);
      const last = kvs.at(-1);
      if (!more || last === undefined) return versions;
      range = { from: keyAfter(last.key), to };
      await this.#parts.pause();
    }
  }
}

function rangeOf({ key }: KeyErasure): KeyRange {
  return erasesPrefix(key) ? keysWithPrefix(key) : singleKey(key);
}
