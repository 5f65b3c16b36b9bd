// Proves how a replica differs from a learner: it has a limit of its own, and the leader keeps less of its log for it.
import { createPrng } from "@keelson/base";
import { expect, test } from "vitest";
import { firstMember, newWorlds } from "../test/raft-world.ts";
import { replicasMax } from "./limits.ts";
import type { Member } from "./member.ts";
import { learnerLimitProblem } from "./membership.ts";
import { isReplicaId, memberIdFrom } from "./replica-id.ts";

const newWorld = newWorlds();

function learner(number: number, kind: "replica" | "member"): Member {
  return { ...firstMember(memberIdFrom(BigInt(number), kind)), isLearner: true };
}

test("only the ID of a replica has the prefix, whatever the random bits are", () => {
  const prng = createPrng("replica-ids");
  const drawn = Array.from({ length: 200 }, () => (BigInt(prng.below(2 ** 30)) << 34n) | BigInt(prng.below(2 ** 30)));
  for (const random of [0n, 2n ** 64n - 1n, memberIdFrom(5n, "replica"), ...drawn]) {
    const ids = [memberIdFrom(random, "replica"), memberIdFrom(random, "member")];
    expect(ids.map(isReplicaId)).toEqual([true, false]);
    expect(ids.every((id) => id > 0n && id < 2n ** 64n)).toBe(true);
  }
});

test("replicas and learners do not count towards each other's limit", () => {
  const replicas = Array.from({ length: replicasMax }, (_, i) => learner(i + 1, "replica"));
  const problem = (members: readonly Member[], kind: "replica" | "member") =>
    learnerLimitProblem(members, { kind: "add", member: learner(99, kind) }, 1);
  expect(problem(replicas, "member")).toBeUndefined();
  expect(problem(replicas, "replica")).toBe("too-many-replicas");
  expect(problem([learner(1, "member")], "replica")).toBeUndefined();
  expect(problem([learner(1, "member")], "member")).toBe("too-many-learners");
});

test.each([
  { kind: "replica", megabytes: 40, isKept: true },
  { kind: "replica", megabytes: 60, isKept: false },
  { kind: "member", megabytes: 60, isKept: true },
] as const)(
  "$megabytes MB of log for a stalled $kind: kept is $isKept",
  async ({ kind, megabytes, isKept }) => {
    const world = newWorld();
    const config = { walSegmentBytes: 4 << 20, initialMembers: [firstMember(1n), learner(2, kind)] };
    const { id } = learner(2, kind);
    world.addMachine(id);
    const machine = world.state(1n);
    const apply = machine.apply.bind(machine);
    machine.apply = (entries) => apply(entries.map((entry) => ({ ...entry, payload: entry.payload.subarray(0, 1) })));
    const leader = await world.start(1n, config);
    await world.start(id, config);
    await world.clock.advance(2_000);
    world.slow.set(id, 3_600_000);
    for (let i = 0; i < megabytes; i++) await world.done(leader.propose(new Uint8Array(1 << 20)));
    const segments = world
      .disk(1n)
      .paths()
      .filter((path) => path.endsWith(".wal"));
    const walBytes = segments.reduce((sum, path) => sum + world.disk(1n).peek(path).length, 0);
    expect(walBytes > megabytes << 20).toBe(isKept);
  },
  60_000,
);
