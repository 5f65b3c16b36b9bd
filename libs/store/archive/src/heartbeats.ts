// Thins the heartbeats of a segment. A heartbeat is a revision whose only change moves timestamps in a text value by a
// few seconds, as the renewal of a Lease does. Everything else is kept, and so are the heartbeats next to it, so what
// is left out can change an answer only in those timestamps.
import { strictText } from "@keelson/base";
import type { KeyRange } from "./contract.ts";
import { hasKey } from "./key-range.ts";
import { heartbeatPauseMs, heartbeatsPerKept } from "./limits.ts";
import { type Change, compareKeys } from "./segment/change.ts";
import type { Edit } from "./segment/edit.ts";
import type { SegmentFile } from "./segment/segment-file.ts";

export interface Thinning {
  /** The keys that have heartbeats. */
  readonly ranges: readonly KeyRange[];
  /** The state at these revisions stays exact. */
  readonly held: readonly number[];
}

/** RFC 3339 in UTC, as Kubernetes writes it. Splitting at it leaves the timestamps at the odd indexes. */
const timestamp = /(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?Z)/;

export async function thinning(segment: SegmentFile, { ranges, held }: Thinning): Promise<Edit> {
  const blocks = await Promise.all(ranges.map((range) => segment.blocksOf(range)));
  const isHeartbeat = (change: Change): boolean =>
    ranges.some((range) => hasKey(range, change.key)) && onlyRenews(change);
  // What is known of the change that comes next and of the one before it, if all are of one key.
  let verdicts: { readonly previous: boolean; readonly own: boolean } | undefined;
  const isNeeded = ({ before, after, revision }: Change): boolean =>
    (after?.version ?? 0) % heartbeatsPerKept === 0 ||
    held.some((one) => one >= (before?.modRevision ?? 0) && one <= revision);
  return {
    label: { ...segment.summary, isThinned: true },
    blocks: new Set(blocks.flat()),
    apply: (change, next) => {
      const { previous, own } = verdicts ?? { previous: false, own: isHeartbeat(change) };
      const isFollowed = next !== undefined && compareKeys(change.key, next.key) === 0;
      verdicts = isFollowed ? { previous: own, own: isHeartbeat(next) } : undefined;
      return previous && own && verdicts?.own === true && !isNeeded(change) ? undefined : change;
    },
  };
}

function onlyRenews({ before, after, isAlone }: Change): boolean {
  if (!isAlone || before === undefined || after === undefined || before.lease !== after.lease) return false;
  const [older, newer] = [strictText(before.value)?.split(timestamp), strictText(after.value)?.split(timestamp)];
  if (older === undefined || older.length === 1 || older.length !== newer?.length) return false;
  return older.every((part, i) => {
    const other = newer[i] as string;
    return part === other || (i % 2 === 1 && Math.abs(Date.parse(other) - Date.parse(part)) <= heartbeatPauseMs);
  });
}
