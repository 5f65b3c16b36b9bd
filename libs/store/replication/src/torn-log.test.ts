// Proves recovery from a WAL that was torn at an unlucky point: an uncommitted entry never counts as committed, and an
// installed snapshot wins over a longer log.
import { createPrng, must } from "@keelson/base";
import { confOf, Raft } from "@keelson/raft";
import { createMemoryDisk, createVirtualClock, type MemoryDisk, silentTelemetry } from "@keelson/sim";
import type { EntryRecord, WalRecord } from "@keelson/wal";
import { expect, test } from "vitest";
import { ids, memberOf } from "../test/raft-world.ts";
import { encodeLogMark } from "./membership.ts";
import { restoreMember } from "./restore.ts";
import { openWal, type WalWriter } from "./wal-writer.ts";

const clock = createVirtualClock(() => Promise.resolve());
const segmentBytes = 8_192;
const members = ids.map(memberOf);
const data = encodeLogMark({ conf: confOf(ids), members, confIndex: 0 }, 5n);
const first = { members, confIndex: 0, incarnation: 5n, keptIncarnation: 5n };
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function entries(from: number, to: number, { term, size }: { term: number; size: number }): EntryRecord[] {
  const bytes = new Uint8Array(size).fill(term);
  const count = to - from + 1;
  return Array.from({ length: count }, (_, i) => ({ kind: "entry", index: from + i, term, entryKind: 0, data: bytes }));
}

function open(disk: MemoryDisk) {
  const owner = { clusterId: 7n, memberId: 1n };
  const onFatal = (): void => undefined;
  return openWal({ disk, clock, telemetry: silentTelemetry, directory: "/wal", owner, onFatal, segmentBytes });
}

/** A log that begins as every member's does. */
async function begin(): Promise<{ disk: MemoryDisk; wal: WalWriter }> {
  const disk = createMemoryDisk();
  const { wal } = await open(disk);
  await write(wal, [{ kind: "compacted", index: 0, term: 0, data }]);
  return { disk, wal };
}

function write(wal: WalWriter, records: readonly WalRecord[]): Promise<void> {
  return new Promise((resolve) => wal.append(records, resolve));
}

test("a commit index never comes back without the entries that it was said of", async () => {
  for (let seed = 0; seed < 60; seed++) {
    const { disk, wal } = await begin();
    // 8 to 10 reached nobody else.
    await write(wal, [...entries(1, 10, { term: 1, size: 500 }), { kind: "hard-state", term: 1, vote: 1n, commit: 7 }]);
    // The next leader replaces them and says at once that all is committed. The segment is full; the power fails.
    const release = disk.holdSyncs();
    const hardState: WalRecord = { kind: "hard-state", term: 3, vote: 0n, commit: 12 };
    wal.append([...entries(8, 12, { term: 3, size: 500 }), hardState], () => undefined);
    await turn();
    disk.crash(createPrng(`power-${seed}`));
    release();
    await turn();
    const { recovered } = await open(disk);
    const raft = new Raft({
      id: 1n,
      timing: { heartbeatTicks: 2, electionTicks: 10, successionTicks: 3 },
      prng: createPrng("unit"),
      ...restoreMember(recovered, 0, first),
    });
    const committed = raft.takeEffects().flatMap((effect) => (effect.kind === "commit" ? effect.entries : []));
    expect(committed.filter(({ index, term }) => index >= 8 && term === 1)).toEqual([]);
  }
});

test("an installed snapshot is known although the log had entries of its own there", async () => {
  const { disk, wal } = await begin();
  await write(wal, entries(1, 30, { term: 1, size: 20 }));
  await write(wal, [{ kind: "restoring", index: 20, term: 3, data }]);
  const { recovered } = await open(disk);
  expect(restoreMember(recovered, 20, first).snapshot).toEqual({ index: 20, term: 3 });
});

test("no segment grows beyond its zeros, however much comes at once", async () => {
  const { disk, wal } = await begin();
  await write(wal, entries(1, 40, { term: 1, size: 1_000 }));
  const sizes = disk.paths().map((path) => disk.peek(path).length);
  expect(must(sizes.sort((a, b) => b - a)[0], "there are segments")).toBeLessThanOrEqual(segmentBytes);
  const { recovered } = await open(disk);
  expect(recovered.entries).toHaveLength(40);
});
