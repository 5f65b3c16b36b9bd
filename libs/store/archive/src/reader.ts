// Reads revisions and past states from a fixed list of segments.
//
// The archive has no snapshots. Every change carries the version that it replaced, so a key's version at revision R is
// the one that its first change after R replaced. A key that has not changed since is read from the store.
import { byteString, compareBytes, emptyBytes, keyAfter } from "@keelson/base";
import { type mvccpb, WireError } from "@keelson/wire";
import type { ArchivedRevision, KeyRange, LogRow, OpenedRevision, RevisionRange } from "./contract.ts";
import { hasKey, isBefore, isSingleKey, singleKey } from "./key-range.ts";
import { blockRowsMax, cachedRowBytes, logBlockBytes, readsAtOnceMax } from "./limits.ts";
import type { BlockCache } from "./segment/block-cache.ts";
import { compareKeys, eventOf, keyValueOf } from "./segment/change.ts";
import type { KeyBlock, LogBlock } from "./segment/frame.ts";
import type { BlockValues, ChangeHead, StoredVersion } from "./segment/key-block.ts";
import type { OpenedRow } from "./segment/log-block.ts";
import { firstWhere, type SegmentFile } from "./segment/segment-file.ts";

/** Key-values in key order. With `more`, the range may have further keys after the last one. */
export interface KeyValuePage {
  readonly kvs: readonly mvccpb.KeyValue[];
  readonly more: boolean;
}

export interface PastQuery {
  readonly range: KeyRange;
  readonly revision: number;
  readonly limit: number;
  /** The page ends with the value that exceeds this size. */
  readonly bytesMax: number;
  readonly keysOnly: boolean;
}

/** The store's state at a revision up to which the archive has all changes. */
export interface LaterState {
  readonly revision: number;
  /** The first keys of a range, at least one if it has any. */
  page(range: KeyRange): Promise<KeyValuePage>;
}

type Replaced = {
  readonly key: Uint8Array;
  readonly version: StoredVersion;
  readonly segment: SegmentFile;
  readonly block: KeyBlock;
};

export interface ScanSize {
  readonly limit: number;
  readonly bytesMax: number;
  /** The scan may end before a revision with more keys, and is then empty if that is the first. */
  readonly keysMax?: number;
}

/** Where a change is. */
type Found = { readonly heads: readonly ChangeHead[]; readonly values: BlockValues; readonly at: number };

const decodedRowsBytes = blockRowsMax * cachedRowBytes;

export class ArchiveReader {
  readonly segments: readonly SegmentFile[];
  readonly #cache: BlockCache;

  constructor(segments: readonly SegmentFile[], cache: BlockCache) {
    this.segments = segments;
    this.#cache = cache;
  }

  /** The first revisions within `range`, without values, in whole blocks up to about that size. Empty if it has none. */
  async scan(range: RevisionRange, size: ScanSize): Promise<LogRow[]> {
    const found: LogRow[] = [];
    let bytes = 0;
    for (const segment of this.#within(range)) {
      const { log } = await segment.index();
      const end = firstWhere(log, ({ lastRevision }) => lastRevision >= range.last) + 1;
      const blocks = log.slice(
        firstWhere(log, ({ lastRevision }) => lastRevision > range.after),
        end,
      );
      while (blocks.length > 0) {
        const chosen = blocks.splice(0, Math.min(readsAtOnceMax, Math.ceil(size.limit / blockRowsMax)));
        const read = chosen.map((block) => scanBlock(segment, block, { ...range, keysMax: size.keysMax ?? Infinity }));
        for (const { rows, isCut } of await Promise.all(read)) {
          found.push(...rows);
          if (isCut) return found;
        }
        for (const { part } of chosen) bytes += part.plainLength;
        if (found.length >= size.limit || bytes >= size.bytesMax) return found;
      }
    }
    return found;
  }

  /** When the first revision after `after` was made. It decodes no block of one row, which may be very large. */
  async timeAfter(after: number): Promise<number | undefined> {
    for (const segment of this.#within({ after, last: Infinity })) {
      const { log } = await segment.index();
      const block = log[firstWhere(log, ({ lastRevision }) => lastRevision > after)];
      if (block?.rows === 1) return block.lastTimeMs;
      if (block !== undefined) return (await segment.rows(block)).find(({ revision }) => revision > after)?.timeMs;
    }
    return undefined;
  }

  /** Undefined when the revision is in no segment, was thinned, or was never made. */
  async revision(revision: number): Promise<ArchivedRevision | undefined> {
    const opened = await this.open({ after: revision - 1, last: revision });
    if (opened === undefined) return undefined;
    const events: mvccpb.Event[] = [];
    for await (const event of opened.events()) events.push(event);
    return { revision, timeMs: opened.timeMs, cause: opened.cause, events };
  }

  /** The first revision within `range`, without reading its events. */
  async open(range: RevisionRange): Promise<OpenedRevision | undefined> {
    for (const segment of this.#within(range)) {
      const { log } = await segment.index();
      const block = log[firstWhere(log, ({ lastRevision }) => lastRevision > range.after)];
      if (block === undefined) continue;
      const bytes = block.part.plainLength + decodedRowsBytes;
      const rows = await this.#cache.get(block.part, bytes, () => segment.openRows(block));
      const row = rows[firstWhere(rows, ({ revision }) => revision > range.after)];
      if (row === undefined || row.revision > range.last) return undefined;
      const { revision, timeMs, cause, keyCount: eventCount } = row;
      const events = (first = 0): AsyncIterable<mvccpb.Event> => this.#events(segment, row, first);
      return { revision, timeMs, cause, eventCount, keys: () => segment.keys(row), events };
    }
    return undefined;
  }

  /**
   * The last revision made by `timeMs`, unless an earlier one was made later; 0 if there is none. A time after `nowMs`
   * came from a wrong clock, and counts for nothing.
   */
  async revisionAt(timeMs: number, nowMs: number): Promise<number> {
    const isRecent = (madeMs: number): boolean => madeMs > timeMs && madeMs <= nowMs;
    let found = 0;
    for (const segment of this.segments.filter(({ summary }) => summary.revisions > 0)) {
      const { firstTimeMs, lastTimeMs, last } = segment.summary;
      if (isRecent(firstTimeMs)) break;
      if (lastTimeMs <= timeMs) found = last;
      if (lastTimeMs <= timeMs || Math.min(firstTimeMs, lastTimeMs) > nowMs) continue;
      for (const block of (await segment.index()).log) {
        const whole = { revision: block.lastRevision, timeMs: block.lastTimeMs };
        for (const row of block.lastTimeMs <= timeMs || block.rows === 1 ? [whole] : await segment.rows(block)) {
          if (isRecent(row.timeMs)) return found;
          if (row.timeMs <= timeMs) found = row.revision;
        }
      }
    }
    return found;
  }

  /**
   * The first keys of a range at a past revision; empty only if it has none. Where the version at that revision is in
   * no segment, the key has its next known version, whose `modRevision` is later than the query's. A key that was
   * deleted in a hole of the archive is missed, so the caller must know that there is none.
   */
  async stateAt(query: PastQuery, later: LaterState): Promise<KeyValuePage> {
    for (let range = query.range; ;) {
      const { kvs, next } = await this.#page({ ...query, range }, later);
      if (kvs.length > 0 || next === undefined) return { kvs, more: next !== undefined };
      range = { from: next, to: range.to };
    }
  }

  /** Possibly empty. The range goes on at `next`. */
  async #page(query: PastQuery, later: LaterState): Promise<{ kvs: mvccpb.KeyValue[]; next: Uint8Array | undefined }> {
    const { range, revision } = query;
    const current = await later.page(range);
    const lastCurrent = current.more ? current.kvs.at(-1) : undefined;
    let next = lastCurrent && keyAfter(lastCurrent.key);
    const found = new Map<string, Replaced | mvccpb.KeyValue>();
    for (const segment of this.#within({ after: revision, last: later.revision })) {
      const searched = { from: range.from, to: next ?? range.to };
      next = (await this.#findReplaced(segment, { ...query, range: searched }, found)) ?? next;
      if (found.size > 0 && isSingleKey(range)) break;
    }
    for (const kv of current.kvs)
      if (kv.createRevision <= revision && !found.has(byteString(kv.key))) found.set(byteString(kv.key), kv);
    const kvs: mvccpb.KeyValue[] = [];
    let bytes = 0;
    for (const one of [...found.values()].sort((a, b) => compareBytes(a.key, b.key))) {
      if (!isBefore(one.key, next)) break;
      if (kvs.length >= query.limit || bytes >= query.bytesMax) return { kvs, next: one.key };
      const kv = "segment" in one ? await this.#keyValue(one, query) : one;
      kvs.push(kv);
      bytes += kv.key.length + kv.value.length;
    }
    return { kvs, next };
  }

  /**
   * Adds to `found` the versions that the segment's changes replaced, of keys that existed at the query's revision.
   * Returns the key at which it stopped for the limit.
   */
  async #findReplaced(
    segment: SegmentFile,
    { range, revision, limit }: PastQuery,
    found: Map<string, Replaced | mvccpb.KeyValue>,
  ): Promise<Uint8Array | undefined> {
    let added = 0;
    for (const block of await segment.blocksOf(range)) {
      if (block.createdMin > revision) continue;
      const hasOneKey = compareKeys(block.firstKey, block.lastKey) === 0;
      if (hasOneKey && (block.lastRevision <= revision || found.has(byteString(block.firstKey)))) continue;
      for (const { key, before, revision: changed } of await this.#heads(segment, block)) {
        if (changed <= revision || before === undefined || before.createRevision > revision) continue;
        if (found.has(byteString(key)) || !hasKey(range, key)) continue;
        if (++added > limit) return key;
        found.set(byteString(key), { key, version: before, segment, block });
      }
    }
    return undefined;
  }

  async #keyValue({ key, version, segment, block }: Replaced, { keysOnly }: PastQuery): Promise<mvccpb.KeyValue> {
    if (keysOnly) return keyValueOf(key, { ...version, value: emptyBytes });
    const values = await this.#values(segment, block);
    return segment.checking(() => keyValueOf(key, values.version(version)));
  }

  async *#events(segment: SegmentFile, row: OpenedRow, first: number): AsyncGenerator<mvccpb.Event> {
    const { revision } = row;
    let found: Found | undefined;
    let sub = first;
    for (const { key } of segment.keys(row, first)) {
      const wanted = { key, revision, sub: sub++ };
      // The keys of a large revision ascend, so a change is nearly always a little behind the one before it.
      found = (found && findIn(found, wanted)) ?? (await this.#find(segment, wanted));
      const { heads, values, at } = found;
      yield segment.checking(() => eventOf(values.change(heads[at] as ChangeHead)));
    }
  }

  async #find(segment: SegmentFile, wanted: Pick<ChangeHead, "key" | "revision" | "sub">): Promise<Found> {
    for (const block of await segment.blocksOf(singleKey(wanted.key))) {
      if (block.lastRevision < wanted.revision && compareKeys(block.lastKey, wanted.key) === 0) continue;
      const heads = await this.#heads(segment, block);
      const at = heads.findIndex(({ revision, sub }) => revision === wanted.revision && sub === wanted.sub);
      if (at >= 0) return { heads, values: await this.#values(segment, block), at };
    }
    return segment.checking(() => {
      throw new WireError(`revision ${wanted.revision} lacks a change`);
    });
  }

  #heads(segment: SegmentFile, block: KeyBlock): Promise<ChangeHead[]> {
    return this.#cache.get(block.heads, block.heads.plainLength + decodedRowsBytes, () => segment.heads(block));
  }

  #values(segment: SegmentFile, block: KeyBlock): Promise<BlockValues> {
    return this.#cache.get(block.values, block.values.plainLength + decodedRowsBytes, () => segment.values(block));
  }

  #within({ after, last }: RevisionRange): SegmentFile[] {
    return this.segments.filter(({ summary }) => summary.last > after && summary.after < last);
  }
}

/** Searches the rest of the block. */
function findIn({ heads, values, at: from }: Found, wanted: Pick<ChangeHead, "revision" | "sub">): Found | undefined {
  for (let at = from + 1; at < heads.length; at++) {
    const { revision, sub } = heads[at] as ChangeHead;
    if (revision === wanted.revision && sub === wanted.sub) return { heads, values, at };
  }
  return undefined;
}

/** The block's rows within the range. `isCut` says that they end before a row with too many keys. */
async function scanBlock(
  segment: SegmentFile,
  block: LogBlock,
  { after, last, keysMax }: RevisionRange & { readonly keysMax: number },
): Promise<{ readonly rows: readonly LogRow[]; readonly isCut: boolean }> {
  const isWithin = ({ revision }: Pick<LogRow, "revision">): boolean => revision > after && revision <= last;
  if (block.part.plainLength <= 2 * logBlockBytes)
    return { rows: (await segment.rows(block)).filter(isWithin), isCut: false };
  const opened = (await segment.openRows(block)).filter(isWithin);
  const end = opened.findIndex(({ keyCount }) => keyCount > keysMax);
  const rows = (end < 0 ? opened : opened.slice(0, end)).map((row) => {
    return { revision: row.revision, timeMs: row.timeMs, cause: row.cause, keys: [...segment.keys(row)] };
  });
  return { rows, isCut: end >= 0 };
}
