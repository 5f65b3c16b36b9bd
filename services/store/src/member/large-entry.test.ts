// Proves on three members in virtual time what a large delete may delay and what it may not. The delete is held in one of
// its pauses by a storage whose commits lag, for longer than every timeout.
import { assert, prefixEnd, utf8 } from "@keelson/base";
import { afterEach, beforeEach, expect, it } from "vitest";
import { Cluster, has, ids } from "../../../../test/sim/store/virtual-cluster.ts";
import type { StoreNode } from "./store-node.ts";

const keys = Array.from({ length: 9 }, (_, i) => `k/${i}`);
const all = { key: utf8("k/"), rangeEnd: prefixEnd(utf8("k/")) };

let cluster: Cluster;
beforeEach(async () => {
  cluster = new Cluster({ stepSize: { rows: 2, bytes: 1_000 } });
  for (const id of ids) await cluster.start(id);
  const leader = await cluster.leader();
  await cluster.grant(leader, 1n, 100);
  for (const key of keys) await cluster.put(leader, key, 1n);
  for (const node of cluster.nodes.values()) await cluster.done(node.barrier.wait());
});

afterEach(() => {
  assert(cluster.failures.length === 0, "no loop failed", { failures: cluster.failures });
  for (const id of [...cluster.nodes.keys()]) cluster.kill(id);
});

/** Starts a proposal, and resolves once every member has paused in it. */
async function pauseIn(node: StoreNode, proposal: Parameters<StoreNode["proposer"]["propose"]>[0]) {
  cluster.pressure = "high";
  const result = node.proposer.propose(proposal);
  result.catch(() => undefined); // a test that kills the member does not await it
  await cluster.clock.until(() => [...cluster.nodes.values()].every(({ state }) => state.isApplying), 1_000);
  return { result };
}

it("delays later writes and linearizable reads, but no serializable read, renewal or heartbeat, and times nothing out", async () => {
  const follower = await cluster.follower();
  await cluster.grant(follower, 2n, 2);
  const { revision } = follower.state;
  const { term } = follower.group.status();
  const { result } = await pauseIn(follower, { deleteRange: all });
  const finished: string[] = [];
  const put = follower.proposer.propose({ put: { key: utf8("later") } }).finally(() => finished.push("put"));
  const read = follower.barrier.wait().finally(() => finished.push("read"));

  for (let second = 0; second < 8; second++) {
    expect(await cluster.done(follower.renewals.renew(2n), 50)).toBe(2);
    await cluster.clock.advance(900);
  }
  expect(keys.filter((key) => has(follower, key))).toEqual(keys);
  expect([finished, follower.state.revision, follower.group.status().term]).toEqual([[], revision, term]);

  cluster.pressure = "low";
  expect((await cluster.done(result)).outcome).toMatchObject({ value: { message: { deleted: keys.length } } });
  await cluster.done(Promise.all([put, read]));
  expect(keys.filter((key) => has(follower, key))).toEqual([]);
  await cluster.clock.advance(600);
  expect(follower.state.leases.get(2n)).toBeDefined();
});

it("tells a lease that is being revoked that it is gone", async () => {
  const leader = await cluster.leader();
  await pauseIn(leader, { leaseRevoke: { ID: 1n } });
  expect(await cluster.done(leader.renewals.renew(1n), 50)).toBe(0);
});

it("is applied once by members that all lose their power in the middle of it", async () => {
  const leader = await cluster.leader();
  const { revision } = leader.state;
  await pauseIn(leader, { leaseRevoke: { ID: 1n } });
  for (const { state } of cluster.nodes.values()) await state.flush();
  for (const id of ids) cluster.kill(id);
  cluster.pressure = "low";
  for (const id of ids) await cluster.start(id);
  for (const node of cluster.nodes.values()) {
    expect(await cluster.has(node, "k/0")).toBe(false);
    expect(node.state.revision).toBe(revision + 1);
    expect(node.state.readRevision(revision + 1)?.events).toHaveLength(keys.length);
  }
});

it("answers a renewal that was lost with the leader, and repeats no write that is committed", async () => {
  const leader = await cluster.leader();
  const follower = await cluster.follower();
  const { revision } = follower.state;
  await pauseIn(follower, { deleteRange: all });
  const put = follower.proposer.propose({ put: { key: utf8("later") } });
  await cluster.clock.advance(100);
  cluster.kill(leader.options.raft.memberId);
  expect(await cluster.done(follower.renewals.renew(1n), 1_000)).toBe(100);
  expect(follower.state.isApplying).toBe(true);
  cluster.pressure = "low";
  await cluster.done(put);
  await cluster.clock.advance(1_000);
  expect(follower.state.revision).toBe(revision + 2);
});

it("renews a lease whose grant waits behind it", async () => {
  const leader = await cluster.leader();
  await pauseIn(leader, { deleteRange: all });
  for (const ID of [1n, 2n]) leader.proposer.propose({ leaseGrant: { ID, TTL: 7 } }).catch(() => undefined);
  expect(await cluster.done(Promise.all([1n, 2n].map((id) => leader.renewals.renew(id))), 50)).toEqual([100, 7]);
});

it("is swept in an idle store once its last reader has ended", async () => {
  const leader = await cluster.leader();
  const { state, proposer } = leader;
  const reader = state.pinRetained(state.revision);
  await cluster.done(proposer.propose({ leaseRevoke: { ID: 1n } }));
  await cluster.done(proposer.propose({ compaction: { revision: state.revision } }));
  await cluster.clock.advance(2_000);
  expect(state.retainedRevision).toBe(0);
  reader.release();
  await cluster.clock.advance(2_000);
  expect(state.retainedRevision).toBe(state.revision);
});
