// A key block: changes ordered by key and revision. It has two parts, so that a search decompresses no values. The
// heads say which versions each change replaced and made, and the values follow in the same order, each whole or as a
// difference to the one before it. A block needs no other block.
import { compareBytes, emptyBytes, equalBytes, fnv32, lengthOfVarint, must, putVarint } from "@keelson/base";
import { ByteReader, ByteWriter, WireError } from "@keelson/wire";
import { chainStoredBytes, chainValueBytes, chainVersionsMax, chainVersionsMin } from "../limits.ts";
import { type Change, compareKeys, type Version, type VersionHead } from "./change.ts";
import { applyDifference, differenceOf, mayResemble } from "./difference.ts";

/** A version whose value is the `slot`-th of its block. */
export interface StoredVersion extends VersionHead {
  readonly slot: number;
}

export type ChangeHead = Change<StoredVersion>;

/** A value as a block holds it: whole, or as the difference to the value before it. */
export interface StoredValue {
  readonly isDifference: boolean;
  readonly bytes: Uint8Array;
}

/** What the index says about a key block. */
export interface KeyBlockFacts {
  readonly firstKey: Uint8Array;
  readonly firstRevision: number;
  readonly lastKey: Uint8Array;
  readonly lastRevision: number;
  /** No version that a change here replaced belongs to a key created before this revision. */
  readonly createdMin: number;
  /** Two bytes of each key's hash, so that most searches for an absent key read no block. */
  readonly fingerprints: Uint8Array;
}

const flags = { newKey: 1, notAlone: 2, chained: 4, hasBefore: 8, hasAfter: 16 } as const;

/** Collects the changes of one block. */
export class KeyBlockBuilder {
  readonly #heads = new ByteWriter();
  readonly #values: StoredValue[] = [];
  readonly #fingerprints: number[] = [];
  #first: Change | undefined;
  #last: Change | undefined;
  #createdMin = Number.MAX_SAFE_INTEGER;
  #chain = { versions: 0, valueBytes: 0, storedBytes: 0 };
  /** The last search for a difference found none, as with ciphertext. */
  #wasUnlike = false;
  rows = 0;
  /** The approximate size so far. */
  bytes = 0;

  /** Whether the change replaces the version that was added last, and the chain has room for it. */
  continuesChain({ key, before }: Change): boolean {
    const last = this.#last;
    if (last?.after === undefined || before === undefined || compareKeys(last.key, key) !== 0) return false;
    const { versions, valueBytes, storedBytes } = this.#chain;
    if (versions >= chainVersionsMax || (versions >= chainVersionsMin && valueBytes >= chainValueBytes)) return false;
    return storedBytes < Math.max(chainStoredBytes, 4 * before.value.length) && isSameVersion(last.after, before);
  }

  /** `isChained` is what `continuesChain` said. `stored` is the new value as another block holds it for this change. */
  add(change: Change, isChained: boolean, stored?: StoredValue): void {
    const { key, revision, sub, isAlone, before, after } = change;
    const last = this.#last !== undefined && compareKeys(this.#last.key, key) === 0 ? this.#last : undefined;
    const heads = this.#heads;
    heads.uint32(
      (last === undefined ? flags.newKey : 0) |
        (isAlone ? 0 : flags.notAlone) |
        (isChained ? flags.chained : 0) |
        (before === undefined ? 0 : flags.hasBefore) |
        (after === undefined ? 0 : flags.hasAfter),
    );
    if (last === undefined) this.#addKey(key);
    heads.int64(revision - (last?.revision ?? 0));
    if (!isAlone) heads.uint32(sub);
    if (!isChained) this.#chain = { versions: 0, valueBytes: 0, storedBytes: 0 };
    if (before !== undefined && !isChained) {
      heads.int64(revision - before.modRevision);
      this.#addVersion(before, undefined);
    }
    if (after !== undefined) this.#addVersion(after, before, stored);
    this.#createdMin = Math.min(this.#createdMin, before?.createRevision ?? this.#createdMin);
    this.#first ??= change;
    this.#last = change;
    this.rows++;
  }

  finish(): { readonly heads: Uint8Array; readonly values: Uint8Array; readonly facts: KeyBlockFacts } {
    const first = must(this.#first, "a block has a change");
    const last = must(this.#last, "a block has a change");
    const facts = {
      firstKey: new Uint8Array(first.key),
      firstRevision: first.revision,
      lastKey: new Uint8Array(last.key),
      lastRevision: last.revision,
      createdMin: this.#createdMin,
      fingerprints: Uint8Array.from(this.#fingerprints),
    };
    return { heads: this.#heads.finish(), values: encodeValues(this.#values), facts };
  }

  #addKey(key: Uint8Array): void {
    this.#heads.bytes(key);
    this.#fingerprints.push(...fingerprintOf(key));
    this.bytes += key.length;
  }

  /** Numbers are written relative to `base`, so that those of an ordinary update are the same each time. */
  #addVersion(version: Version, base: Version | undefined, stored = this.#storedValueOf(version, base)): void {
    const { createRevision, modRevision, value } = version;
    this.#heads.int64(createRevision - (base?.createRevision ?? modRevision));
    this.#heads.int64(version.version - (base?.version ?? 0));
    if (version.lease === 0n) this.#heads.uint32(0);
    else this.#heads.bigint64(version.lease);
    this.#heads.bool(version.isErased);
    this.#values.push(stored);
    const storedBytes = stored.bytes.length;
    this.bytes += storedBytes;
    this.#chain.versions++;
    this.#chain.valueBytes += value.length;
    this.#chain.storedBytes += storedBytes;
  }

  #storedValueOf({ value }: Version, base: Version | undefined): StoredValue {
    // A search that fails costs more than all else that is done for a change.
    if (base === undefined || (this.#wasUnlike && !mayResemble(base.value, value)))
      return { isDifference: false, bytes: value };
    const difference = differenceOf(base.value, value);
    this.#wasUnlike = difference === undefined;
    return { isDifference: difference !== undefined, bytes: difference ?? value };
  }
}

/** It allocates once, whereas a growing buffer would leave several times a block's size as garbage. */
function encodeValues(values: readonly StoredValue[]): Uint8Array {
  const out = new Uint8Array(
    values.reduce((sum, { bytes }) => sum + 1 + lengthOfVarint(bytes.length) + bytes.length, 0),
  );
  let at = 0;
  for (const { isDifference, bytes } of values) {
    out[at] = Number(isDifference);
    at = putVarint(out, at + 1, bytes.length);
    out.set(bytes, at);
    at += bytes.length;
  }
  return out;
}

/** Throws WireError. */
export function decodeHeads(bytes: Uint8Array): ChangeHead[] {
  const reader = new ByteReader(bytes);
  const changes: ChangeHead[] = [];
  let slots = 0;
  const readVersion = (modRevision: number, base: StoredVersion | undefined): StoredVersion => ({
    createRevision: reader.int64() + (base?.createRevision ?? modRevision),
    modRevision,
    version: reader.int64() + (base?.version ?? 0),
    lease: reader.bigint64(),
    isErased: reader.bool(),
    slot: slots++,
  });
  while (!reader.done) {
    const set = reader.uint32();
    const last = (set & flags.newKey) === 0 ? changes.at(-1) : undefined;
    const key = last?.key ?? reader.bytes();
    const revision = reader.int64() + (last?.revision ?? 0);
    const isAlone = (set & flags.notAlone) === 0;
    const sub = isAlone ? 0 : reader.uint32();
    let before = (set & flags.chained) === 0 ? undefined : last?.after;
    if ((set & flags.hasBefore) !== 0) before ??= readVersion(revision - reader.int64(), undefined);
    const after = (set & flags.hasAfter) === 0 ? undefined : readVersion(revision, before);
    changes.push({ key, revision, sub, isAlone, before, after });
  }
  return changes;
}

/** The values of a block. Reading them in order applies each difference once. Its methods throw WireError. */
export class BlockValues {
  readonly #stored: StoredValue[] = [];
  #last: { readonly slot: number; readonly version: Version } | undefined;

  constructor(bytes: Uint8Array) {
    const reader = new ByteReader(bytes);
    while (!reader.done) this.#stored.push({ isDifference: reader.bool(), bytes: reader.bytes() });
  }

  change({ key, revision, sub, isAlone, before, after }: ChangeHead): Change {
    return { key, revision, sub, isAlone, before: before && this.version(before), after: after && this.version(after) };
  }

  version({ createRevision, modRevision, version, lease, isErased, slot }: StoredVersion): Version {
    if (this.#last?.slot !== slot) {
      const value = this.#value(slot);
      this.#last = { slot, version: { createRevision, modRevision, version, lease, isErased, value } };
    }
    return this.#last.version;
  }

  stored({ slot }: StoredVersion): StoredValue | undefined {
    return this.#stored[slot];
  }

  #value(slot: number): Uint8Array {
    if (slot === this.#last?.slot) return this.#last.version.value;
    const stored = this.#stored[slot];
    if (stored === undefined) throw new WireError("a version has no value");
    if (!stored.isDifference) return stored.bytes;
    return applyDifference(slot === 0 ? emptyBytes : this.#value(slot - 1), stored.bytes);
  }
}

/** False when the block certainly has no change of `key`. */
export function mayHaveKey({ firstKey, lastKey, fingerprints }: KeyBlockFacts, key: Uint8Array): boolean {
  if (compareBytes(key, firstKey) < 0 || compareBytes(key, lastKey) > 0) return false;
  const [high, low] = fingerprintOf(key);
  for (let at = 0; at < fingerprints.length; at += 2)
    if (fingerprints[at] === high && fingerprints[at + 1] === low) return true;
  return false;
}

function fingerprintOf(key: Uint8Array): readonly [number, number] {
  const hash = fnv32(key);
  const folded = hash ^ (hash >>> 16);
  return [(folded >>> 8) & 0xff, folded & 0xff];
}

function isSameVersion(a: Version, b: Version): boolean {
  if (a === b) return true;
  const isSameHead = a.modRevision === b.modRevision && a.version === b.version && a.isErased === b.isErased;
  return isSameHead && equalBytes(a.value, b.value);
}
