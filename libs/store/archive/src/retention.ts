// Decides which segments to drop and which to merge. These functions are pure.
import type { SegmentSummary } from "./contract.ts";
import type { Horizon } from "./file-names.ts";
import { mergedSegmentsMax, segmentBytesMax, segmentSpanMsMax, smallSegmentBytes } from "./limits.ts";
import { busyStore, incompressible, mergeGrowthMin } from "./limits.ts";
import { segmentsPerRetention, segmentsPerSizeLimit } from "./limits.ts";

/** Infinity stands for no limit. */
export interface Retention {
  readonly retentionMs: number;
  readonly bytesMax: number;
}

export interface SizedSegment {
  readonly summary: SegmentSummary;
  readonly bytes: number;
}

/** How far the oldest segments can go: up to the revision `expired`, and further for size, but never past `held`. */
export function nextHorizon(
  segments: readonly SizedSegment[],
  { bytesMax, expired, held }: { readonly bytesMax: number; readonly expired: number; readonly held: number },
): Horizon | undefined {
  let bytesLeft = segments.reduce((sum, { bytes }) => sum + bytes, 0);
  let horizon: Horizon | undefined;
  for (const { summary, bytes } of segments) {
    const isOld = summary.last <= expired;
    if (summary.last > held || (summary.revisions > 0 && !isOld && bytesLeft <= bytesMax)) break;
    bytesLeft -= bytes;
    // A jump has no time. It goes with the segment after it.
    if (summary.revisions > 0)
      horizon = { revision: summary.last, timeMs: summary.lastTimeMs, reason: isOld ? "age" : "size" };
  }
  return horizon;
}

/** The longest time that one segment covers. History is dropped in steps of this length. */
export function segmentSpanMs({ retentionMs }: Retention): number {
  return Math.min(segmentSpanMsMax, retentionMs / segmentsPerRetention);
}

/** The size up to which segments are written and merged. */
export function segmentSizeMax({ bytesMax }: Retention): number {
  return Math.min(segmentBytesMax, bytesMax / segmentsPerSizeLimit);
}

/**
 * Adjacent segments to merge; empty if there are none. Of those that together fit one segment, the newest are merged
 * with an older one once that makes it `mergeGrowthMin` times as large, so a revision is rewritten a logarithmic number
 * of times. While segments fill quickly, the factor is `mergedSegmentsMax`, which halves that number. The rest follow
 * once no further segment fits.
 */
export function nextMerge<S extends SizedSegment>(segments: readonly S[], retention: Retention): readonly S[] {
  const groups = groupsOf(segments, retention);
  for (const group of groups) {
    const chosen = group === groups.at(-1) ? outweighed(group) : group;
    if (chosen.length > 1) return chosen.slice(-mergedSegmentsMax);
  }
  return [];
}

function groupsOf<S extends SizedSegment>(segments: readonly S[], retention: Retention): S[][] {
  const bytesMax = segmentSizeMax(retention);
  const groups: S[][] = [];
  let groupBytes = 0;
  for (const segment of segments) {
    const group = groups.at(-1) ?? [];
    const [first, last] = [group[0], group.at(-1)];
    const fits =
      first !== undefined &&
      last !== undefined &&
      mayFollow(last.summary, segment.summary) &&
      ![last, segment].some((one) => isIncompressible(one, retention)) &&
      segment.summary.lastTimeMs - first.summary.firstTimeMs <= segmentSpanMs(retention) &&
      groupBytes + segment.bytes <= bytesMax;
    if (fits) group.push(segment);
    else groups.push([segment]);
    groupBytes = (fits ? groupBytes : 0) + segment.bytes;
  }
  return groups;
}

function mayFollow(older: SegmentSummary, newer: SegmentSummary): boolean {
  return older.last === newer.after && older.isThinned === newer.isThinned && older.revisions * newer.revisions > 0;
}

function isIncompressible({ summary, bytes }: SizedSegment, { bytesMax }: Retention): boolean {
  return (
    bytes >= Math.max(incompressible.bytesMin, bytesMax / incompressible.filesMax) &&
    bytes >= summary.revisions * incompressible.revisionBytesMin &&
    summary.lastTimeMs - summary.firstTimeMs <= incompressible.spanMsMax
  );
}

function outweighed<S extends SizedSegment>(group: readonly S[]): readonly S[] {
  const growth = group.slice(-1).some(isOfBusyStore) ? mergedSegmentsMax : mergeGrowthMin;
  let newerBytes = group.reduce((sum, { bytes }) => sum + bytes, 0);
  for (const [i, { bytes }] of group.entries()) {
    newerBytes -= bytes;
    const isSmall = growth === mergeGrowthMin && bytes <= smallSegmentBytes;
    if (isSmall || bytes <= newerBytes / (growth - 1)) return group.slice(i);
  }
  return [];
}

function isOfBusyStore({ summary: { revisions, firstTimeMs, lastTimeMs } }: SizedSegment): boolean {
  return revisions >= busyStore.revisionsMin && revisions * 1_000 >= busyStore.perSecond * (lastTimeMs - firstTimeMs);
}
