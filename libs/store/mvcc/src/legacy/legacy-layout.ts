// Data formats 1 to 3, which keep everything in the tables. Upgraded members have them until they are converted.
//
//   3: a value of 1 KiB or more has rows of its own, and a smaller previous one is a difference (value-rows.ts)
//   2: the current table and the events hold whole key-values
//   1: the same, and every change has a history row (segment-history-index.ts)
import { assert, emptyBytes, must } from "@keelson/base";
import type { Layout, LayoutOptions, RecordStore } from "../layout.ts";
import { RangeTombstones } from "../range-tombstones.ts";
import { encodeU64 } from "../row-keys.ts";
import type { TableFormat } from "../data-format.ts";
import type { Tables } from "../tables.ts";
import type { ValueStore } from "../value-store.ts";
import { rowSegmentBytes } from "./limits.ts";
import { SegmentHistoryIndex } from "./segment-history-index.ts";
import { ValueRows } from "./value-rows.ts";

export function openLegacyLayout(tables: Tables, format: TableFormat, { stepSize }: LayoutOptions): Layout {
  const { valueLayout } = format;
  const history = new SegmentHistoryIndex(tables, format);
  return {
    tables,
    history,
    values: valueLayout === "separate" ? new ValueRows(tables.values, stepSize) : inlineValues,
    records: recordRows(tables),
    rangeTombstones: new RangeTombstones(tables),
    deleteInBulk: (key, place) => {
      tables.current.delete(key);
      history.addDeletion(key, place);
      return undefined;
    },
    valueLog: {
      hasAllValues: false,
      freedBytes: 0,
      strayFiles: () => tables.files?.list() ?? [],
      copyRequest: () => emptyBytes,
      filesToCopy: () => undefined,
    },
    reclaimer: idleReclaimer,
    format: () => ({ valueLayout, historyIndex: history.kind, fullUpTo: history.fullUpTo }),
    reindex: (kind, segments, revision) => history.convert(kind, segments, revision),
  };
}

/** Each row holds its bytes itself. */
function recordRows({ events, meta }: Tables): RecordStore {
  return {
    unsettledBytes: 0,
    segment: (first) => must(events.get(encodeU64(first)), "the segment exists"),
    putSegment: (first, bytes) => events.put(encodeU64(first), bytes),
    deleteSegment: (first) => events.delete(encodeU64(first)),
    saveEvents: (key, saved) => meta.put(key, saved),
    takeEvents: (key) => {
      const saved = must(meta.get(key), "the saved events exist");
      meta.delete(key);
      return saved;
    },
    finishEvents: (keys) => keys.forEach((key) => meta.delete(key)),
    settle: () => undefined,
  };
}

/** There are no files to rewrite or check. */
const idleReclaimer: Layout["reclaimer"] = {
  isPurging: false,
  purgedRevision: Infinity,
  plan: () => false,
  step: () => undefined,
  purge: () => undefined,
  scrub: function* () {},
};

/** No value is stored apart, so there is no reference. */
const inlineValues: ValueStore = {
  segmentBytes: rowSegmentBytes,
  encodePrevious: () => undefined,
  put: () => undefined,
  copyTo: noReference,
  erase: noReference,
  delete: () => undefined,
  load: (kv, role) => (role === "current" ? new Uint8Array(kv) : kv),
  keptByDeletion: (stored) => stored,
  rejoined: (kept) => kept,
};

function noReference(): never {
  assert(false, "data formats 1 and 2 have no references");
}
