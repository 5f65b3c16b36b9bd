// What must hold before the backup writes a segment or removes a file. A failed assertion ends the step before it changes the
// location, and the backup's status reports it.
import { assert } from "@keelson/base";
import type { SegmentHeader } from "./headers.ts";
import { type ListedFile, segmentKinds, timelineKey } from "./names.ts";
import { reachFrom, type Timeline } from "./timelines.ts";

/** A restore rejects a segment that fails these checks, and by then the store may have compacted its revisions. */
export function assertWholeSegment(listed: ListedFile, { parts, proof }: Pick<SegmentHeader, "parts" | "proof">): void {
  const { file } = listed;
  let reached = listed.first - 1;
  for (const { first, last } of parts) {
    assert(first === reached + 1, "the parts of a segment leave no hole", { file, reached, first });
    reached = last;
  }
  assert(reached === listed.last, "a segment ends where its name says", { file, reached });
  const hasAllHashes = proof === undefined || proof.hashes.length === listed.last - listed.first + 2;
  assert(hasAllHashes, "a segment has the hash of each revision, and of the one before them", { file });
}

/** Asserts that the inputs of a merge may be removed once its result is stored. */
export function assertReplaces(merged: ListedFile, inputs: readonly ListedFile[]): void {
  const levelOf = ({ kind }: ListedFile): number => segmentKinds.findIndex((one) => one === kind);
  for (const input of inputs) {
    const facts = { merged: merged.file, input: input.file };
    assert(timelineKey(input) === timelineKey(merged), "a merge stays within its timeline", facts);
    assert(merged.first <= input.first && input.last <= merged.last, "a merge keeps every revision", facts);
    // Otherwise two shippers could each remove the other's result.
    assert(levelOf(input) >= 0 && levelOf(input) < levelOf(merged), "a merge removes only lower levels", facts);
  }
}

/** Asserts that retention shortens the current timeline only at its old end. */
export function assertStaysRestorable({ bases, segments }: Timeline, expired: readonly ListedFile[]): void {
  const removed = new Set(expired.map(({ file }) => file));
  const stays = ({ file }: ListedFile): boolean => !removed.has(file);
  const newest = bases.at(-1);
  assert(newest === undefined || stays(newest), "retention keeps the newest base", { file: newest?.file });
  const kept = segments.filter(stays);
  for (const { file, last } of bases.filter(stays))
    assert(reachFrom(last, kept) === reachFrom(last, segments), "a base that stays keeps its segments", { file });
}
