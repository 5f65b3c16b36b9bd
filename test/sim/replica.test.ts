// Proves in the simulator that a distant replica passes the checkers of reads, watches and leases, and that a takeover
// keeps what the replica had, although its machine loses power again and again, and never mixes with the old store.
import { must, text, utf8 } from "@keelson/base";
import { RpcError } from "@keelson/ports";
import type { StoreNode } from "@keelson/service-store/member";
import { SimBusServers, SimNetwork } from "@keelson/sim";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { pass, runWorld } from "./run-world.ts";
import { plainChannels } from "./store/channels.ts";
import { type ClientParts, clientProcess, sleep } from "./store/clients.ts";
import { SimContext } from "./store/context.ts";
import { deposed, snapshots } from "./store/corners.ts";
import { Member, type MemberParts } from "./store/members.ts";
import { Operator } from "./store/operator.ts";
import { generateOptions, type SimOptions } from "./store/options.ts";
import { runSeed } from "./store/run-seed.ts";

const seeds = Array.from({ length: Number(process.env["KEELSON_REPLICA_SEEDS"] ?? 1) }, (_, i) => i + 1);

test.each(seeds)("a replica serves clients while leaders are deposed, seed %i", { timeout: 300_000 }, async (seed) => {
  const corner = { ...(seed % 2 === 1 ? deposed : snapshots), hasReplica: true, faultEveryMs: 1_000 };
  const { violations, counts } = await runSeed(seed, { change: (options) => ({ ...options, ...corner }) });
  expect(violations).toEqual([]);
  expect(counts.get("member starts")).toBeGreaterThan(3);
});

test.each(seeds)("a takeover survives power cuts, seed %i", { timeout: 300_000 }, async (seed) => {
  const options: SimOptions = { ...generateOptions(seed), ...snapshots, archive: "whole" };
  const { violations } = await runWorld({
    seed: `takeover-${seed}`,
    options,
    contextOf: (parts) => new SimContext(options, { ...parts, tell: () => undefined }),
    live: async (context) => {
      const sites = new TwoSites(context);
      await refuseWhileVotersRun(sites);
      await loseTheVoters(sites);
    },
  });
  expect(violations).toEqual([]);
});

async function refuseWhileVotersRun(sites: TwoSites): Promise<void> {
  const { replica, voters, context } = sites;
  await sites.until(() => sites.hasFile("replica.json"));
  sites.restartReplica({ takesOver: true });
  await sites.until(() => context.counts.has("ended itself: store.cannot-take-over"));
  // Its supervisor goes on restarting it, and the voters are silent for a while.
  for (const voter of voters) voter.kill();
  await sites.wait(5_000);
  expect(replica.isUp).toBe(false);
  for (const voter of voters) voter.start();
  sites.restartReplica({ takesOver: false });
  await sites.wait(5_000);
  expect(nodeOf(replica).isReplica()).toBe(true);
}

async function loseTheVoters(sites: TwoSites): Promise<void> {
  const { replica, voters, context } = sites;
  const lostAtMs = context.scheduler.nowMs;
  for (const voter of voters) voter.powerLoss();
  await sites.wait(15_000);
  const { revision, lineage } = nodeOf(replica).state;
  const keys = keysOf(replica);
  const due = sites.acknowledged.filter(({ atMs }) => atMs < lostAtMs - 1_000).map(({ key }) => key);
  expect(due.length).toBeGreaterThan(10);
  expect(keys).toEqual(expect.arrayContaining(due));

  sites.restartReplica({ takesOver: true });
  await sites.until(() => sites.hasFile("takeover.db"));
  await sites.wait(3 * context.prng.float());
  // Each attempt gets a little further than the one before. Once it is decided, the takeover needs no flag.
  let interrupted = 0;
  for (let runMs = 0; runMs === 0 || !replica.isUp; runMs += 0.1 + 2 * context.prng.float()) {
    replica.powerLoss();
    const isDecided = sites.hasFile("takeover.json");
    if (isDecided) interrupted++;
    sites.restartReplica({ takesOver: !isDecided });
    await sites.until(() => sites.hasFile("takeover.json") || replica.isUp);
    await sites.wait(runMs);
  }
  expect(interrupted).toBeGreaterThan(2);

  const before = sites.acknowledged.length;
  for (const voter of voters) voter.start();
  await sites.until(() => sites.acknowledged.length > before + 20);
  const { state, group, archive } = nodeOf(replica);
  // It also keeps the writes in its log that it did not know to be committed. Each is one revision and one new key.
  const kept = keysOf(replica);
  expect(kept).toEqual(expect.arrayContaining([...keys]));
  const parentRevision = revision + kept.length - keys.length;
  expect(state.lineage).toMatchObject({ ancestors: [lineage.id], parentRevision });
  expect(state.compactedRevision).toBe(state.lineage.firstRevision);
  expect(state.compactedRevision).toBeGreaterThan(revision + 1_000_000_000);
  expect(group.status()).toMatchObject({ role: "leader", members: [{ name: replica.name, isLearner: false }] });
  expect([archive?.catchUp.holes, archive?.parts.archive.faults]).toEqual([[], []]);
  expect(sites.hasFile("takeover.db")).toBe(false);
}

/** Three voters with a client that keeps writing new keys, and a replica. */
class TwoSites {
  readonly context: SimContext;
  readonly voters: readonly Member[];
  readonly replica: Member;
  readonly acknowledged: { readonly key: string; readonly atMs: number }[] = [];

  constructor(context: SimContext) {
    const { scheduler, prng } = context;
    const calm = { delayMs: 1, lossShare: 0, duplicateShare: 0 };
    const weather = { ...calm, spikeShare: 0, spikeMs: 0, reorderShare: 0, keepaliveMs: 3_000 };
    const network = new SimNetwork(scheduler, prng.fork("network"), weather);
    const bus = new SimBusServers(prng.fork("bus"), { ...calm, lateShare: 0 });
    const parts: MemberParts = {
      context,
      network,
      // The ledger follows one store, and here there are two.
      ledger: { observe: () => undefined },
      diskCounts: { syncs: 0, failedSyncs: 0, stalledSyncs: 0, fullWrites: 0, writes: 0 },
      openEventBus: (process) => bus.connect(process),
    };
    this.context = context;
    this.voters = [1, 2, 3].map((number) => new Member(parts, number));
    this.replica = new Member(parts, 4);
    network.slowHost(this.replica.name, 50);
    for (const voter of this.voters) voter.start();
    const clients = { context, network, addresses: this.voters.map(({ clientAddress }) => clientAddress), history: [] };
    new Operator(clients, [...this.voters, this.replica]).add(this.replica);
    this.#keepWriting(clients);
  }

  hasFile(name: string): boolean {
    return this.replica.disk.paths().includes(`/${this.replica.name}/${name}`);
  }

  restartReplica({ takesOver }: { readonly takesOver: boolean }): void {
    this.replica.kill();
    this.replica.takesOver = takesOver;
    this.replica.start();
  }

  wait(ms: number): Promise<void> {
    return pass(this.context, this.context.scheduler.nowMs + ms);
  }

  async until(holds: () => boolean): Promise<void> {
    await pass(this.context, this.context.scheduler.nowMs + 60_000, holds);
    if (!holds()) throw new Error(`waited in vain for ${String(holds)}`);
  }

  #keepWriting(parts: ClientParts): void {
    const process = clientProcess(parts, "c1", 100);
    const channel = must(plainChannels(parts, process)[0], "there is a voter");
    const write = async (): Promise<void> => {
      for (let i = 0; process.alive; i++) {
        try {
          await channel.unary(etcdserverpb.KV.Put, { key: utf8(`k${i}`) }, { timeoutMs: 1_000 });
          this.acknowledged.push({ key: `k${i}`, atMs: this.context.scheduler.nowMs });
        } catch (error) {
          if (!(error instanceof RpcError)) throw error;
        }
        await sleep(process, 100);
      }
    };
    process.wake("work", 1, () => void write());
  }
}

function nodeOf({ node }: Member): StoreNode {
  return must(node, "the member runs");
}

function keysOf(member: Member): readonly string[] {
  const { RangeRequest } = etcdserverpb;
  const outcome = nodeOf(member).state.range(
    RangeRequest.decode(RangeRequest.encode({ key: utf8("k"), rangeEnd: utf8("l") })),
  );
  return outcome.ok ? outcome.value.kvs.map((kv) => text(mvccpb.KeyValue.decode(kv).key)) : [];
}
