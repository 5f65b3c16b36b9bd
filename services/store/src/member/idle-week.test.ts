// Proves that heartbeats do not fill a disk: over a week of an idle cluster with a hundred nodes the store grows for as long
// as history was asked for, and not at all afterwards; a small bound on history is kept as well. Virtual time.
import { createPrng, logIndex, term, utf8 } from "@keelson/base";
import { createStoreState, encodeProposal, type StoreState, stampClusterTime } from "@keelson/etcd";
import { createVirtualClock, MemoryStorage, silentTelemetry, type VirtualClock } from "@keelson/sim";
import { expect, test, vi } from "vitest";
import { createScope } from "@keelson/process";
import { runAutoCompaction, type AutoCompactionPolicy } from "./auto-compaction.ts";
import { SweepLoop } from "./sweep-loop.ts";

vi.setConfig({ testTimeout: 120_000 }); // for busy machines

const dayMs = 86_400_000;
const nodes = 100;
/** A real node renews its lease every ten seconds; here every hundred minutes, so that a week is over in seconds. */
const renewEveryMs = 6_000_000;
const lease = new Uint8Array(400);

/** One member that is told what it commits, and nothing more. */
class Member {
  readonly clock: VirtualClock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  readonly #storage = new MemoryStorage();
  readonly #state: StoreState = createStoreState({ storage: this.#storage });
  readonly #prng = createPrng("idle-week");
  readonly #scope = createScope("store", {
    clock: this.clock,
    onFailure: (_path, error) => {
      throw error;
    },
  });
  readonly #sweep = new SweepLoop({
    state: this.#state,
    scope: this.#scope,
    clock: this.clock,
    metrics: silentTelemetry.metrics,
    storage: {},
  });

  constructor(policy: AutoCompactionPolicy) {
    runAutoCompaction({
      scope: this.#scope,
      logger: silentTelemetry.logger,
      clock: this.clock,
      storage: this.#storage,
      state: this.#state,
      policy,
      leads: () => true,
      proposer: { propose: async (proposal) => this.#commit(proposal) },
    });
    for (let node = 0; node < nodes; node++) this.#renew(`/registry/leases/kube-node-lease/node-${node}`);
  }

  get bytes(): number {
    return this.#storage.size().usedBytes;
  }

  stop(): Promise<void> {
    return this.#scope.stop();
  }

  #renew(key: string): void {
    this.#commit({ put: { key: utf8(key), value: lease } });
    this.clock.after(renewEveryMs - this.#prng.below(renewEveryMs / 10), () => this.#renew(key));
  }

  #commit(proposal: Parameters<typeof encodeProposal>[0]) {
    const payload = stampClusterTime(encodeProposal(proposal), this.clock.monoMs());
    const entry = { index: logIndex(this.#state.appliedIndex + 1), term: term(1), payload };
    const [result] = this.#state.applyBatch([entry]);
    this.#sweep.poke();
    if (result === undefined) throw new Error("an entry has a result");
    return result;
  }
}

async function week(policy: AutoCompactionPolicy): Promise<readonly number[]> {
  const member = new Member(policy);
  const bytes: number[] = [];
  for (let day = 0; day < 7; day++) {
    await member.clock.advance(dayMs);
    bytes.push(member.bytes);
  }
  await member.stop();
  return bytes;
}

test("what is older than the history goes, and its space with it", async () => {
  const [first = 0, second = 0, ...later] = await week({
    mode: "periodic",
    retentionMs: dayMs,
  });
  expect(first).toBeGreaterThan(nodes * lease.length * 10);
  for (const bytes of later) expect(bytes).toBeLessThan(second * 1.05);
});

test("history that would take too much room goes earlier", async () => {
  const historyBytesMax = 500_000;
  const sizes = await week({ mode: "periodic", retentionMs: 7 * dayMs, historyBytesMax });
  for (const bytes of sizes) expect(bytes).toBeLessThan(historyBytesMax * 1.2);
});
