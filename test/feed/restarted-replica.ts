// Restarts a server of a NATS cluster while a relay's messages are in flight, and compares the replicas of the stream.
import { rmSync } from "node:fs";
import { openMessageStream } from "@keelson/adapters/nats";
import { createNodeClock } from "@keelson/adapters/node";
import { text, utf8 } from "@keelson/base";
import { type FeedLog, type FeedSource, readFeed, Relay, resumePosition } from "@keelson/history/internal";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { expect } from "vitest";
import { FeedPipeline, streamName } from "../../chaos/cluster/feed-pipeline.ts";
import { temporaryDirectory } from "../e2e/local-cluster.ts";

const keys = Array.from({ length: 2_500 }, (_, i) => `/keys/${String(i).padStart(4, "0")}`);
const after = { value: "x".repeat(8_000) };
const clock = createNodeClock();

/** A snapshot of the keys, and no changes. */
const source: FeedSource = (cursor, scope) => {
  const view: FeedLog["view"] = async () => ({
    lineage: "1",
    scope: "1",
    head: 1,
    snapshot: async (_, afterKey) => {
      const page = keys.filter((key) => key > text(afterKey)).slice(0, 100);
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
  let stored = 0;
  const onStored = (): void => {
    if (++stored === 1_930) scope.run("restart", () => pipeline.restart(follower));
  };
  const relay = new Relay({
    source,
    stream,
    subjectPrefix: "keelson",
    clock,
    logger: silentTelemetry.logger,
    onStored,
  });
  scope.run("relay", () => relay.run(scope));

  // The reset and `synced` come on top of the keys.
  const whole = pipeline.servers.map(() => keys.length + 2);
  await expect.poll(() => pipeline.replicaEnds(), { timeout: 40_000, interval: 500 }).toEqual(whole);
  expect(failures).toEqual([]);
}
