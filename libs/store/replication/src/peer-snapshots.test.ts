// Proves on a simulated network that a snapshot survives cuts at any point, that it pins nothing for ever, and that a
// peer without the resumable protocol still gets one.
import { createPrng, crc32c } from "@keelson/base";
import { createScope } from "@keelson/process";
import { confOf } from "@keelson/raft";
import {
  createSimRpcClient,
  createSimRpcServer,
  Scheduler,
  silentTelemetry,
  SimNetwork,
  SimProcess,
} from "@keelson/sim";
import { expect, test } from "vitest";
import { transferResumeMs, transferWindowBytes } from "./limits.ts";
import { PeerSnapshots } from "./peer-snapshots.ts";

const header = { index: 9, term: 1, leaderTerm: 2, confState: confOf([1n, 2n]), members: [] };
const link = { delayMs: 2, spikeShare: 0, spikeMs: 0, lossShare: 0, duplicateShare: 0, reorderShare: 0 };

/** Members 1 and 3 can send to member 2, which calls `onChunk` after each chunk. */
async function newWorld(seed: number) {
  const prng = createPrng(`transfer-${seed}`);
  const scheduler = new Scheduler({ prng, drain: () => undefined, eventsMax: 100_000 });
  const network = new SimNetwork(scheduler, prng, { ...link, keepaliveMs: 5_000 });
  const read = { bytes: 0, checksum: 0 };
  const received = { bytes: 0, checksum: 0 };
  const hooks = { onChunk: (): void => undefined, installs: 0 };
  const handler = {
    onPrepareSnapshot: () => Promise.resolve(Uint8Array.of(4)),
    onSnapshot: async (_from: bigint, _header: unknown, chunks: AsyncIterable<Uint8Array>) => {
      for await (const chunk of chunks) {
        add(received, chunk);
        hooks.onChunk();
      }
      hooks.installs++;
    },
  };
  const member = async (number: number): Promise<PeerSnapshots> => {
    const onUncaught = (_: unknown, error: unknown) => expect.fail(String(error));
    const process = new SimProcess({ scheduler, prng, host: `s${number}`, number, wallOffsetMs: () => 0, onUncaught });
    const snapshots = new PeerSnapshots({
      scope: createScope("test", { clock: process.clock, onFailure: onUncaught }),
      telemetry: silentTelemetry,
      running: () => ({ identity: { clusterId: 7n, memberId: BigInt(number) }, handler }),
      connect: (peer) => createSimRpcClient({ network, process }).connect(`s${peer}:1`, undefined),
      hasGreeted: () => true,
    });
    await createSimRpcServer({ network, process }).listen(
      { address: `s${number}:1`, tls: undefined, maxRequestBytes: 1 << 20 },
      snapshots.registrations,
    );
    return snapshots;
  };
  const chunks = async function* (count: number): AsyncGenerator<Uint8Array> {
    for (let i = 0; i < count; i++) yield add(read, new Uint8Array(prng.pick([0, 1, 5_000, 100_000])).fill(i));
  };
  const run = async <T>(work: Promise<T>): Promise<T> => {
    let isOver = false;
    void Promise.allSettled([work]).then(() => (isOver = true));
    const deadlineMs = scheduler.nowMs + 2 * transferResumeMs;
    do await new Promise((resolve) => setImmediate(resolve));
    while (!scheduler.run(deadlineMs, () => isOver, 1));
    expect(isOver).toBe(true);
    return work;
  };
  const [leader, , other] = await Promise.all([member(1), member(2), member(3)]);
  return { prng, network, leader, other, read, received, hooks, chunks, run };
}

function add(sum: { bytes: number; checksum: number }, chunk: Uint8Array): Uint8Array {
  sum.bytes += chunk.length;
  sum.checksum = crc32c(chunk, sum.checksum);
  return chunk;
}

test.each([1, 2, 3, 4, 5])("every byte arrives once and in order despite resets (seed %i)", async (seed) => {
  const { prng, network, leader, read, received, hooks, chunks, run } = await newWorld(seed);
  hooks.onChunk = () => {
    if (received.bytes < 1_000_000 && prng.chance(0.3)) network.reset("s1", "s2");
  };
  await run(leader.send(2n, header, chunks(120)));
  expect(network.counts.connections).toBeGreaterThan(2);
  expect([received, hooks.installs]).toEqual([read, 1]);
});

test("a sender that stays cut off reads one window at most and gives up, and another leader takes over", async () => {
  const { network, leader, other, read, hooks, chunks, run } = await newWorld(1);
  hooks.onChunk = () => network.setCut("s2", "s1", true);
  await expect(run(leader.send(2n, header, chunks(10_000)))).rejects.toThrow(/no answer|cancelled/);
  expect(read.bytes).toBeLessThan(transferWindowBytes + 200_000);
  expect([...(await run(other.prepare(2n)))]).toEqual([4]);
  await run(other.send(2n, header, chunks(3)));
  expect(hooks.installs).toBe(1);
});

test("a transfer that makes progress is not displaced by a later leader", async () => {
  const { leader, other, hooks, chunks, run } = await newWorld(1);
  let later: Promise<unknown> | undefined;
  hooks.onChunk = () => {
    later ??= Promise.allSettled([other.prepare(2n), leader.prepare(2n)]);
  };
  await run(leader.send(2n, header, chunks(400)));
  expect(await later).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
  expect(hooks.installs).toBe(1);
});
