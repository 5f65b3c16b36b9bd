// Proves that members compare what they really hold, that only a member in the minority is told so, and that writes stop
// only while no majority agrees. The rows are changed above the checksums, as a bug would.
import { emptyBytes, must, utf8 } from "@keelson/base";
import { erasuresPrefix, etcdserverpb } from "@keelson/wire";
import { afterEach, beforeEach, expect, test } from "vitest";
import { Cluster, ids } from "../../../../test/sim/store/virtual-cluster.ts";
import { verdictOf } from "./corruption-check.ts";
import { comparisonIntervalMsMin, corruptionCheckMs, disputedRoundsMax } from "./limits.ts";
import type { StoreNode } from "./store-node.ts";

/** The members ask for a comparison when they have started. This is long enough for its verdict. */
const roundMs = (disputedRoundsMax + 4) * corruptionCheckMs;

let cluster: Cluster;
let leader: StoreNode;
let follower: StoreNode;

beforeEach(async () => {
  cluster = new Cluster({ stepSize: { rows: 2, bytes: 100 } });
  for (const id of ids) await cluster.start(id);
  leader = await cluster.leader();
  follower = await cluster.follower();
  await cluster.grant(leader, 7n, 10_000);
  await cluster.done(leader.proposer.propose({ auth: { roleAdd: { name: "reader" } } }));
  for (const key of ["a", "b", "c"])
    await cluster.done(leader.proposer.propose({ put: { key: utf8(key), value: utf8(key) } }));
  await cluster.clock.advance(100);
});

afterEach(() => {
  for (const id of [...cluster.nodes.keys()]) cluster.kill(id);
});

/** Changes the last byte of a table's first row, or deletes the row. For a key, that byte is its value's ID. */
function harm({ options: { storage } }: StoreNode, table: string, how: "change" | "delete"): void {
  const rows = storage.table(`a.${table}`);
  const { key, value } = must([...rows.range(emptyBytes, undefined)][0], "the table has a row");
  storage.write(() => (how === "delete" ? rows.delete(key) : rows.put(key, value.with(-1, (value.at(-1) ?? 0) + 1))));
}

const reports = (): string[] => [...new Set(cluster.failures.map((error) => String(error).replace(/\d+/, "N")))];

test("sound members agree while keys are written, compacted and erased", { timeout: 60_000 }, async () => {
  for (let ms = 0; ms < 60_000; ms += 1_000) {
    await cluster.put(leader, `key ${ms % 7_000}`, ms % 3_000 === 0 ? 7n : 0n);
    if (ms % 11_000 === 0) await cluster.done(leader.proposer.propose({ timeMark: { comparesContents: true } }));
    if (ms % 25_000 === 0) await cluster.put(leader, `${erasuresPrefix}key 0`);
    if (ms % 20_000 === 0)
      await cluster.done(leader.proposer.propose({ compaction: { revision: leader.state.revision } }));
    await cluster.clock.advance(1_000);
  }
  const last = leader.state.appliedIndex;
  await cluster.clock.advance(comparisonIntervalMsMin + roundMs);
  expect(leader.state.contentMark?.index).toBeGreaterThan(last);
  const hashes = [...cluster.nodes.values()].map(({ state }) => state.contentMark?.result);
  expect(hashes).toEqual(ids.map(() => must(hashes[0], "the contents were hashed")));
  expect([reports(), leader.state.alarms]).toEqual([[], []]);
});

test.each([
  { what: "another key's value", role: "follower", table: "current", how: "change" },
  { what: "a missing key", role: "leader", table: "current", how: "delete" },
  { what: "a wrong role", role: "follower", table: "settings", how: "change" },
  { what: "a missing lease", role: "follower", table: "leases", how: "delete" },
] as const)("a $role with $what finds that it differs, and the others go on", async ({ role, table, how }) => {
  let victim = role === "leader" ? leader : follower;
  const { memberId } = victim.options.raft;
  harm(victim, table, how);
  if (table === "leases") {
    await victim.state.flush();
    cluster.kill(memberId);
    victim = await cluster.start(memberId);
  }
  const told: unknown[] = [];
  Object.assign(victim.options, { onFatal: (error: unknown) => told.push(error) });
  await cluster.clock.advance(roundMs);
  expect(told[0]).toMatchObject({ code: "storage.damaged", problem: expect.stringMatching(/^its contents at entry/) });
  expect([reports(), leader.state.alarms]).toEqual([[], []]);
});

test("a member that applies an entry differently finds out within seconds", async () => {
  await cluster.clock.advance(4 * corruptionCheckMs);
  harm(follower, "current", "delete");
  await cluster.put(leader, "a");
  await cluster.clock.advance(2 * corruptionCheckMs);
  expect(reports()).toEqual(["AppError: data is damaged: its changes at revision N differ from those of the majority"]);
  expect(leader.state.alarms).toEqual([]);
});

test("without a majority writes stop, until a third member decides", async () => {
  const absent = must(
    ids.find((id) => ![leader, follower].some(({ options }) => options.raft.memberId === id)),
    "a third",
  );
  cluster.kill(absent);
  harm(follower, "current", "change");
  await cluster.clock.advance(roundMs);
  expect([reports(), leader.corrupt(), leader.state.alarms.length]).toEqual([[], true, 2]);

  await cluster.start(absent);
  await cluster.clock.advance(roundMs);
  expect(reports()).toEqual([expect.stringContaining("differ from those of the majority")]);
  // That member disarms its own alarm once it has been repaired.
  const { memberId: memberID } = follower.options.raft;
  expect(leader.state.alarms).toEqual([{ memberID, alarm: etcdserverpb.AlarmType.CORRUPT }]);
});

test.each([
  { own: 5, votes: [5], voters: 1, verdict: "sound" },
  { own: 5, votes: [5, 6, 5], voters: 3, verdict: "sound" },
  { own: 5, votes: [5, 6, 6], voters: 3, verdict: "outvoted" },
  { own: 5, votes: [6], voters: 1, verdict: "outvoted" },
  { own: 5, votes: [5], voters: 3, verdict: "undecided" },
  { own: 5, votes: [5, 6], voters: 2, verdict: "disputed" },
  { own: 5, votes: [5, 6, 7], voters: 3, verdict: "disputed" },
  { own: 5, votes: [5, 6, 6], voters: 5, verdict: "disputed" },
])("$own is $verdict by the votes $votes of $voters", ({ own, votes, voters, verdict }) => {
  expect(verdictOf(own, votes, voters)).toBe(verdict);
});
