// Proves with real processes that a member joins over a link of 2 Mbit/s, from a snapshot or from the log.
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { loopbackUrls, StoreMembers } from "../harness/store-members.ts";
import { retried, sleep } from "./store-processes.ts";

const { Cluster, KV, Maintenance } = etcdserverpb;
const bytesPerMs = 250;

async function* slowly(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of source) {
    await sleep(chunk.length / bytesPerMs);
    yield chunk;
  }
}

test.each([
  { from: "a snapshot", flags: { "snapshot-count": "10", "snapshot-catchup-entries": "1" } },
  { from: "the log", flags: {} },
])("a member gets 5 MB from $from", { timeout: 240_000 }, async ({ flags }) => {
  const [relayPort = 0, ...ports] = await freePorts(7);
  const far = { ...loopbackUrls(ports.slice(3)), advertisedPeer: `http://127.0.0.1:${relayPort}` };
  const relay = createServer((near) => {
    const member = connect(Number(new URL(far.peer).port), "127.0.0.1");
    void Promise.allSettled([pipeline(near, slowly, member), pipeline(member, near)]);
  }).listen(relayPort, "127.0.0.1");
  const directory = mkdtempSync(join(tmpdir(), "keelson-slow-link-"));
  const members = new StoreMembers({
    directory,
    token: "slow",
    urlsOf: (id: number) => (id === 1 ? loopbackUrls(ports) : far),
  });
  onTestFinished(async () => {
    await members.stop();
    relay.close();
    rmSync(directory, { recursive: true });
  });
  members.spawn(1, { cluster: [1], flags });
  await members.ready([1], 60_000);
  const leader = members.channel(1);
  for (let i = 0; i < 50; i++) await leader.unary(KV.Put, { key: utf8(`k${i}`), value: randomBytes(100_000) });
  // Its flush lets the leader shorten its log.
  await leader.unary(KV.Compact, { revision: 51, physical: true });
  await retried(() => leader.unary(Cluster.MemberAdd, { peerURLs: [far.advertisedPeer], isLearner: true }));

  members.spawn(2, { cluster: [1, 2], state: "existing" });
  const revision = async () => (await members.channel(2).unary(Maintenance.Status, {})).header?.revision;
  await expect.poll(revision, { timeout: 150_000, interval: 500 }).toBe(51);
  expect(members.log(1)).not.toContain("stalled");
});
