// Proves the assembled store on virtual time, in-memory disks and an in-memory network: writes through any member are
// answered from local apply and readable everywhere; leases expire on time, keep what is left of them across a leader's
// death, and are renewed in batches; a member that missed too much gets a snapshot, and its watchers continue.
import { assert, text, utf8 } from "@keelson/base";
import { RpcError } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { Cluster, ids } from "../../../../test/sim/store/virtual-cluster.ts";
import { quotaCacheMs } from "./limits.ts";
import type { StoreNode } from "./store-node.ts";

let cluster: Cluster;
beforeEach(async () => {
  cluster = new Cluster();
  for (const id of ids) await cluster.start(id);
  await cluster.leader();
});

afterEach(() => {
  assert(cluster.failures.length === 0, "no loop failed", { failures: cluster.failures });
  for (const id of [...cluster.nodes.keys()]) cluster.kill(id);
});

describe("writes", () => {
  it("through any member are answered by it and readable on every other", async () => {
    for (const [id, node] of cluster.nodes) await cluster.put(node, `from-${id}`);
    for (const node of cluster.nodes.values()) {
      for (const id of ids) expect(await cluster.has(node, `from-${id}`)).toBe(true);
      expect(node.state.revision).toBe(4);
    }
  });

  it("fail with etcd's words when there is no majority", async () => {
    const leader = await cluster.leader();
    for (const id of ids) if (id !== leader.options.raft.memberId) cluster.kill(id);
    await cluster.clock.advance(2_000);
    const error = await cluster.put(leader, "k").catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(RpcError);
    expect((error as RpcError).message).toBe("etcdserver: no leader");
    const read = await cluster.done(leader.barrier.wait()).catch((thrown: unknown) => thrown);
    expect(read).toBeInstanceOf(RpcError);
  });

  it("beyond the quota are refused before they are proposed", async () => {
    const leader = await cluster.leader();
    expect(leader.overQuota()).toBe(false);
    const big = new Uint8Array(500_000);
    for (let i = 0; !leader.overQuota(); i++) {
      await cluster.done(leader.proposeGrowth({ put: { key: utf8(`big-${i}`), value: big } }));
      await cluster.clock.advance(quotaCacheMs);
    }
    const revision = leader.state.revision;
    const error = await cluster.put(leader, "more").catch((thrown: unknown) => thrown);
    expect((error as RpcError).message).toBe("etcdserver: mvcc: database space exceeded");
    expect(leader.state.revision).toBe(revision);
    await cluster.done(leader.proposer.propose({ deleteRange: { key: utf8("big-"), rangeEnd: utf8("big.") } }));
    await cluster.clock.advance(quotaCacheMs);
    await expect(cluster.put(leader, "more")).rejects.toThrow("space exceeded"); // they are history now
    await cluster.done(leader.proposer.propose({ compaction: { revision: leader.state.revision } }));
    await cluster.done(leader.sweep.finished());
    await cluster.clock.advance(quotaCacheMs);
    await cluster.put(leader, "more");
  });

  it("that overwrite one key reach the quota, too, until its history is compacted", async () => {
    const leader = await cluster.leader();
    const value = new Uint8Array(400_000);
    for (let i = 0; i < 10 && !leader.overQuota(); i++) {
      await cluster.done(leader.proposeGrowth({ put: { key: utf8("one"), value } }));
      await cluster.clock.advance(quotaCacheMs);
    }
    expect(leader.overQuota()).toBe(true);
    expect(leader.state.liveBytes).toBeLessThan(500_000);
    await cluster.done(leader.proposer.propose({ compaction: { revision: leader.state.revision } }));
    await cluster.done(leader.sweep.finished());
    await cluster.clock.advance(quotaCacheMs);
    expect(leader.overQuota()).toBe(false);
  });
});

describe("leases", () => {
  it("end on time, and their keys with them, in one revision", async () => {
    const follower = await cluster.follower();
    await cluster.grant(follower, 5n, 3);
    await cluster.put(follower, "a", 5n);
    await cluster.put(follower, "b", 5n);
    const revision = follower.state.revision;
    await cluster.clock.advance(2_800);
    expect(await cluster.has(follower, "a")).toBe(true);
    await cluster.clock.advance(1_000);
    expect(await cluster.has(follower, "a")).toBe(false);
    expect(await cluster.has(follower, "b")).toBe(false);
    expect(follower.state.revision).toBe(revision + 1);
  });

  it.each([0, 170, 340])("end at their deadline, also if granted %d ms later", async (laterMs) => {
    const leader = await cluster.leader();
    await cluster.clock.advance(laterMs);
    await cluster.grant(leader, 5n, 3);
    const leftMs = (leader.state.leases.get(5n)?.deadlineMs ?? 0) - leader.clusterTimeMs();
    await cluster.clock.advance(leftMs - 1);
    expect(leader.state.leases.count).toBe(1);
    await cluster.clock.advance(30);
    expect(leader.state.leases.count).toBe(0);
  });

  it("last their whole TTL, although cluster time is rounded down", async () => {
    const leader = await cluster.leader();
    await cluster.clock.advance(0.9);
    const askedMs = cluster.clock.monoMs();
    await cluster.grant(leader, 5n, 3);
    // Replication would hide a fraction of a millisecond, so the test times the proposal.
    const propose = vi.spyOn(leader.proposer, "propose");
    const isExpiring = (): boolean => propose.mock.calls.some(([{ leaseExpire }]) => leaseExpire !== undefined);
    expect(await cluster.clock.until(isExpiring, 4_000)).toBe(true);
    expect(cluster.clock.monoMs() - askedMs).toBeGreaterThanOrEqual(3_000);
  });

  it("live for as long as they are renewed, many in one proposal", async () => {
    const follower = await cluster.follower();
    const many = Array.from({ length: 50 }, (_, i) => BigInt(i + 1));
    for (const id of many) await cluster.grant(follower, id, 3);
    for (let second = 0; second < 5; second++) {
      const before = follower.state.appliedIndex;
      const ttls = await cluster.done(Promise.all(many.map((id) => follower.renewals.renew(id))));
      expect(ttls).toEqual(many.map(() => 3));
      expect(follower.state.appliedIndex - before).toBeLessThanOrEqual(3);
      await cluster.clock.advance(1_000);
    }
    expect(follower.state.leases.count).toBe(50);
    expect(await cluster.done(follower.renewals.renew(999n))).toBe(0);
    await cluster.clock.advance(5_000);
    expect(follower.state.leases.count).toBe(0);
  });

  it("keep what was left of them when the leader dies", async () => {
    const leader = await cluster.leader();
    await cluster.grant(leader, 7n, 20);
    await cluster.put(leader, "k", 7n);
    for (let i = 0; i < 15; i++) {
      await cluster.clock.advance(1_000);
      await cluster.put(leader, "tick");
    }
    cluster.kill(leader.options.raft.memberId);
    const next = await cluster.leader();
    const left = (next.state.leases.get(7n)?.deadlineMs ?? 0) - next.clusterTimeMs();
    expect(left).toBeGreaterThan(4_000);
    expect(left).toBeLessThan(5_500);
    await cluster.clock.advance(4_000);
    expect(await cluster.has(next, "k")).toBe(true);
    await cluster.clock.advance(3_000);
    expect(await cluster.has(next, "k")).toBe(false);
  });
});

describe("a member that was away", () => {
  it("gets the state as a whole, and its watchers go on behind it", async () => {
    for (const id of ids) {
      cluster.kill(id);
      await cluster.start(id, 20);
    }
    const leader = await cluster.leader();
    const away = (await cluster.follower()).options.raft.memberId;
    const node = cluster.nodes.get(away) as StoreNode;
    const seen: string[] = [];
    const stream = node.hub.open({
      send: (bytes) => {
        for (const { kv } of etcdserverpb.WatchResponse.decode(bytes).events) seen.push(text(kv?.key ?? utf8("")));
        return true;
      },
      drained: () => Promise.resolve(),
    });
    const createRequest = etcdserverpb.WatchCreateRequest.encode({ key: utf8("k"), rangeEnd: utf8("l") });
    stream.handle(etcdserverpb.WatchRequest.decode(etcdserverpb.WatchRequest.encode({ createRequest })));
    for (const id of ids) if (id !== away) cluster.network.cut(away, id, true);
    for (let i = 0; i < 200; i++) await cluster.put(leader, `k${i}`);
    expect(seen).toEqual([]);
    for (const id of ids) if (id !== away) cluster.network.cut(away, id, false);
    await cluster.clock.until(() => node.state.revision === leader.state.revision, 10_000);
    await cluster.clock.advance(10);
    expect(seen).toEqual(Array.from({ length: 200 }, (_, i) => `k${i}`));
    expect(node.state.stateHash).toBe(leader.state.stateHash);
  }, 30_000);

  it("ends the leases of that state once it leads", async () => {
    for (const id of ids) {
      cluster.kill(id);
      await cluster.start(id, 20);
    }
    const leader = await cluster.leader();
    const away = (await cluster.follower()).options.raft.memberId;
    const node = cluster.nodes.get(away) as StoreNode;
    for (const id of ids) if (id !== away) cluster.network.cut(away, id, true);
    for (let i = 0; i < 100; i++) await cluster.put(leader, `k${i}`);
    await cluster.grant(leader, 9n, 3);
    await cluster.put(leader, "leased", 9n);
    for (const id of ids) if (id !== away) cluster.network.cut(away, id, false);
    await cluster.clock.until(() => node.state.revision === leader.state.revision, 10_000);
    await cluster.done(leader.group.transferLeadership(away));
    await cluster.clock.advance(5_000);
    expect(node.group.isConfirmedLeader()).toBe(true);
    expect(node.state.leases.count).toBe(0);
    expect(await cluster.has(leader, "leased")).toBe(false);
  }, 30_000);
});

describe("a member whose WAL cannot grow", () => {
  it.each(["leader", "follower"])("as %s lets the others go on, and catches up when there is space", async (role) => {
    const leader = await cluster.leader();
    const follower = [...cluster.nodes.values()].find((node) => node !== leader) as StoreNode;
    const [full, other] = role === "leader" ? [leader, follower] : [follower, leader];
    cluster.fullDisks.add(full.options.raft.memberId);
    const value = new Uint8Array(300_000);
    for (let i = 0; i < 8; i++) await cluster.done(other.proposer.propose({ put: { key: utf8(`k${i}`), value } }));
    await cluster.clock.advance(2_000);
    expect([full.diskFull(), full.group.leader, other.diskFull()]).toEqual([true, undefined, false]);
    cluster.fullDisks.clear();
    await cluster.clock.advance(2_000);
    expect(full.diskFull()).toBe(false);
    for (let i = 0; i < 8; i++) expect(await cluster.has(full, `k${i}`)).toBe(true);
  });
});
