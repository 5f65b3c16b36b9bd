// Restarts a server of a NATS cluster in the middle of a relay's snapshot, and compares the replicas of the stream. The server
// misses so much that it catches up from the leader's stream instead of its Raft log, which loses the last message's ID.
import { rmSync } from "node:fs";
import { openMessageStream } from "@keelson/adapters/nats";
import { createNodeClock } from "@keelson/adapters/node";
import { text, utf8 } from "@keelson/base";
import { type FeedLog, type FeedSource, readFeed, Relay, resumePosition } from "@keelson/history/internal";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { expect } from "vitest";
import { FeedPipeline, streamName } from "../../chaos/cluster/feed-pipeline.ts";
import { eventually, temporaryDirectory } from "../e2e/local-cluster.ts";

const keys = Array.from({ length: 2_500 }, (_, i) => `/keys/${String(i).padStart(4, "0")}`);
const after = { value: "x".repeat(8_000) };
const clock = createNodeClock();

/** The server is down from the first of these keys to the second. */
const [keysBeforeStop, keysBeforeReturn] = [100, 1_900];

/** A snapshot of the keys, and no changes. `beforePage` gets the number of keys that were read so far. */
const sourceOf =
  (beforePage: (keysRead: number) => Promise<void>): FeedSource =>
  (cursor, scope) => {
    const view: FeedLog["view"] = async () => ({
      lineage: "1",
      scope: "1",
      head: 1,
      snapshot: async (_, afterKey) => {
        const rest = keys.filter((key) => key > text(afterKey));
        await beforePage(keys.length - rest.length);
        const page = rest.slice(0, 100);
        const entries = page.map((key) => ({ key: utf8(key), names: { key }, after }));
        return { entries, last: entries.at(-1)?.key };
      },
      changes: async () => ({ changes: [], through: 1 }),
    });
    return readFeed(
      { clock, view, isOpen: () => !scope.stopped, changed: () => scope.sleep(1_000) },
      resumePosition(cursor),
    );
  };

export async function expectRestartedReplicaToCatchUp(natsServer: string, firstPort: number): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const directory = temporaryDirectory("replica");
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  const pipeline = new FeedPipeline({ directory, firstPort, natsServer, keelson: [], kubeconfig: "", namespace: "" });
  cleanup.defer(() => pipeline.stop());
  pipeline.start(...pipeline.servers);
  await pipeline.admin((streams) => streams.add({ name: streamName, subjects: ["keelson.>"], num_replicas: 3 }));
  const leader = await pipeline.leader();
  const follower = pipeline.servers.find((name) => name !== leader) ?? "";

  const servers = pipeline.urls.filter((_, i) => pipeline.servers[i] === leader);
  const access = { servers, caFile: undefined, seedFile: undefined };
  const world = { telemetry: silentTelemetry, readFile: () => "" };
  const stream = openMessageStream(world, access, { service: "relay", name: streamName });
  cleanup.defer(() => stream.close());
  const failures: unknown[] = [];
  const scope = createScope("relay", { clock, onFailure: (_, error) => void failures.push(error) });
  cleanup.defer(() => scope.stop());
  const patience = { timeout: 40_000, interval: 500 };
  const areLevel = async (): Promise<boolean> => new Set(await pipeline.replicaEnds()).size === 1;
  const faults = new Map<number, () => Promise<void>>([
    [keysBeforeStop, () => pipeline.kill(follower)],
    [
      keysBeforeReturn,
      async () => {
        pipeline.start(follower);
        await eventually("the replica to catch up", areLevel, patience.timeout);
      },
    ],
  ]);
  const source = sourceOf(async (keysRead) => {
    const fault = faults.get(keysRead);
    faults.delete(keysRead);
    await fault?.();
  });
  const relay = new Relay({
    source,
    stream,
    subjectPrefix: "keelson",
    clock,
    logger: silentTelemetry.logger,
    onStored: () => undefined,
  });
  scope.run("relay", () => relay.run(scope));

  // The reset and `synced` come on top of the keys.
  const whole = pipeline.servers.map(() => keys.length + 2);
  await expect.poll(() => pipeline.replicaEnds(), patience).toEqual(whole);
  expect([...faults.keys()]).toEqual([]);
  expect(failures).toEqual([]);
}
