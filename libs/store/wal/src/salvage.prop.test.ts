// Proves that what is salvaged from a damaged WAL never promises less than the sound one did: it has the same term and
// end, gives no second vote, and every entry that it keeps is the right one.
import { createPrng, must, type Prng } from "@keelson/base";
import { expect, test } from "vitest";
import { batchBytes, encodeBatch } from "./record.ts";
import { LogRecovery, type RecoveredLog } from "./recover.ts";
import { LogSalvage, type SalvagedLog } from "./salvage.ts";
import { type HardStateRecord, type MarkRecord, toRaw, type WalRecord } from "./wal-record.ts";

const owner = { clusterId: 7n, memberId: 1n };
const segmentBytes = 4_096;

/** Appends, elections that replace uncommitted entries, votes, compactions and snapshots. */
function writeLog(prng: Prng): Uint8Array[] {
  const segments: Uint8Array[] = [];
  let offset = segmentBytes;
  let hardState: HardStateRecord = { kind: "hard-state", term: 1, vote: 0n, commit: 0 };
  let mark: MarkRecord = { kind: "compacted", index: 0, term: 0, data: Uint8Array.of(1) };
  const terms = [0];
  for (let batch = 1; batch <= 60; batch++) {
    const head: WalRecord[] = [{ kind: "segment-head", ...owner }, hardState, { ...mark, kind: "compacted" }];
    const records: WalRecord[] = [];
    let { term, vote, commit } = hardState;
    if (prng.chance(0.1)) {
      term++;
      vote = BigInt(prng.below(4));
      const kept = commit + 1 + prng.below(terms.length - commit);
      if (kept < terms.length) {
        terms.length = kept;
        records.push({ kind: "entry", index: terms.push(term) - 1, term, entryKind: 1, data: Uint8Array.of(batch) });
      }
    } else if (prng.chance(0.03)) {
      commit = terms.length + 3;
      while (terms.length <= commit) terms.push(term);
      mark = { ...mark, kind: "restored", index: commit, term };
      records.push(mark);
    } else if (prng.chance(0.05)) {
      mark = { ...mark, kind: "compacted", index: commit, term: must(terms[commit], "it is in the log") };
      records.push(mark);
    }
    for (let count = prng.below(3); count > 0; count--) {
      const data = Uint8Array.from({ length: 1 + prng.below(60) }, () => 1 + prng.below(255));
      records.push({ kind: "entry", index: terms.push(term) - 1, term, entryKind: 0, data });
    }
    hardState = { kind: "hard-state", term, vote, commit: commit + prng.below(terms.length - commit) };
    records.push(hardState);
    if (offset + batchBytes(records.map(toRaw)) > segmentBytes) {
      segments.push(new Uint8Array(segmentBytes));
      offset = 0;
      records.unshift(...head);
    }
    const bytes = encodeBatch(records.map(toRaw), { segment: segments.length, offset }, { batch });
    must(segments.at(-1), "a segment").set(bytes, offset);
    offset += bytes.length;
  }
  return segments;
}

function recover(segments: readonly (Uint8Array | undefined)[]): RecoveredLog | undefined {
  const recovery = new LogRecovery(owner);
  if (segments.some((bytes, i) => bytes !== undefined && recovery.feed(i + 1, bytes) !== undefined)) return undefined;
  const result = recovery.finish();
  return result.kind === "recovered" ? result.log : undefined;
}

function salvage(segments: readonly (Uint8Array | undefined)[]): SalvagedLog | undefined {
  const reader = new LogSalvage(owner);
  for (const [i, bytes] of segments.entries()) if (bytes !== undefined) reader.feed(i + 1, bytes);
  return reader.finish();
}

/** Only the last segment is neither removed nor zeroed: that is a log that ends earlier, which no reader can tell. */
function damage(segments: (Uint8Array | undefined)[], prng: Prng): void {
  const at = prng.below(segments.length);
  const bytes = segments[at];
  if (bytes === undefined) return;
  const offset = prng.below(bytes.findLastIndex((byte) => byte !== 0) + 1);
  if (at === segments.length - 1 || prng.chance(0.6)) bytes[offset] = (bytes[offset] ?? 0) ^ (1 << prng.below(8));
  else if (prng.chance(0.7)) bytes.fill(0, offset, offset + 512);
  else if (prng.chance(0.5)) segments[at] = bytes.subarray(0, offset);
  else segments[at] = undefined;
}

test("a salvaged log keeps every promise of the sound one", () => {
  const seen = { refused: 0, whole: 0, missing: 0, withoutHeader: 0 };
  for (let seed = 0; seed < 1_000; seed++) {
    const prng = createPrng(`salvage-${seed}`);
    const written = writeLog(prng);
    const sound = must(recover(written), "the log is sound");
    const segments = written.map((bytes): Uint8Array | undefined => bytes.slice());
    for (let count = 1 + prng.below(3); count > 0; count--) damage(segments, prng);
    if (recover(segments) !== undefined) continue;
    const log = salvage(segments);
    if (log === undefined) {
      seen.refused++;
      continue;
    }
    const where = `seed ${seed}`;
    expect(log.hardState.term, where).toBe(sound.hardState.term);
    expect([sound.hardState.vote, owner.memberId], where).toContain(log.hardState.vote);
    expect(log.hardState.commit, where).toBeLessThanOrEqual(sound.hardState.commit);
    expect(log.start.index, where).toBeLessThanOrEqual(sound.start.index);
    expect(log.start.index + log.entries.length, where).toBe(sound.start.index + sound.entries.length);
    const wrong = log.entries.filter((entry, i) => {
      const right = sound.entries[entry.index - sound.start.index - 1];
      if (entry.index !== log.start.index + 1 + i) return true;
      if (right === undefined || entry.term === undefined) return false;
      return entry.term !== right.term || (entry.kind === "entry" && entry.data.join() !== right.data.join());
    });
    expect(wrong, where).toEqual([]);
    const missing = log.entries.filter(({ kind }) => kind === "missing");
    seen[missing.length === 0 ? "whole" : "missing"]++;
    if (missing.some(({ term }) => term === undefined)) seen.withoutHeader++;
  }
  for (const [what, count] of Object.entries(seen)) expect(count, what).toBeGreaterThan(30);
});
