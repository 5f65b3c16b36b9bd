// Replaces the past values of keys in a segment. Who changed a key and when stays. An erased version is marked, so
// whether a segment needs an erasure is read from the segment itself, wherever it was written.
import { byteString } from "@keelson/base";
import type { KeyRange } from "./contract.ts";
import { hasKey, isSingleKey } from "./key-range.ts";
import type { Version, VersionHead } from "./segment/change.ts";
import type { Edit } from "./segment/edit.ts";
import type { KeyBlock } from "./segment/frame.ts";
import type { SegmentFile } from "./segment/segment-file.ts";

/** Erases the versions that had been overwritten or deleted by `revision`. */
export interface Erasure {
  readonly range: KeyRange;
  readonly revision: number;
  /** The `modRevision` that each key had at `revision`, by `byteString` of the key. */
  readonly current: ReadonlyMap<string, number>;
  /** What takes the place of a value. */
  replace(value: Uint8Array): Uint8Array;
}

export function isErasedBy(erasure: Erasure, key: Uint8Array, modRevision: number): boolean {
  const { range, revision, current } = erasure;
  return modRevision <= revision && hasKey(range, key) && current.get(byteString(key)) !== modRevision;
}

/** Undefined when the segment has no value left that one of the erasures covers. */
export async function erasing(segment: SegmentFile, erasures: readonly Erasure[]): Promise<Edit | undefined> {
  const applying = erasures.filter(({ revision }) => revision > segment.summary.after);
  const candidates = new Set<KeyBlock>();
  for (const { range } of applying) for (const block of await segment.blocksOf(range)) candidates.add(block);
  const dueFor = indexByKey(applying);
  const blocks = new Set<KeyBlock>();
  for (const block of candidates) {
    const heads = await segment.heads(block);
    if (heads.some(({ key, before, after }) => dueFor(key, before) ?? dueFor(key, after))) blocks.add(block);
  }
  if (blocks.size === 0) return undefined;
  const erase = (key: Uint8Array, version: Version | undefined): Version | undefined => {
    const erasure = dueFor(key, version);
    return version && erasure ? { ...version, value: erasure.replace(version.value), isErased: true } : version;
  };
  return {
    label: segment.summary,
    blocks,
    apply: (change) => ({
      ...change,
      before: erase(change.key, change.before),
      after: erase(change.key, change.after),
    }),
  };
}

/** Returns a function that finds an erasure which a version still needs. There can be thousands for single keys. */
function indexByKey(
  erasures: readonly Erasure[],
): (key: Uint8Array, version: VersionHead | undefined) => Erasure | undefined {
  const ofRanges = erasures.filter(({ range }) => !isSingleKey(range));
  const ofKeys = Map.groupBy(
    erasures.filter(({ range }) => isSingleKey(range)),
    ({ range }) => byteString(range.from),
  );
  return (key, version) => {
    if (version === undefined || version.isErased) return undefined;
    const covers = (erasure: Erasure): boolean => isErasedBy(erasure, key, version.modRevision);
    return ofKeys.get(byteString(key))?.find(covers) ?? ofRanges.find(covers);
  };
}
