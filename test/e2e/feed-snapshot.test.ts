// Proves that readers of a large snapshot cost the API server a few pages of memory, and not the snapshot's size.
import { Agent, get } from "node:https";
import { expect, onTestFinished, test } from "vitest";
import { adminKeys, connect } from "../bench/apiserver/client.ts";
import { anonymousMb, cpuSeconds } from "../harness/process-usage.ts";
import { startLocalCluster } from "./local-cluster.ts";

const objects = 1_250;
const objectBytes = 400_000;
const readers = 6;
const growthMbMax = 100;
const counts = ["store-members", "apiservers", "schedulers", "controller-managers"];

/** Resolves with the size of the snapshot. */
function readSnapshot(server: string, agent: Agent): Promise<number> {
  return new Promise((resolve, reject) => {
    let bytes = 0;
    let tail = Buffer.alloc(0);
    const request = get(`${server}/apis/history.keelson.io/v1/feed?watch=true&kinds=cm`, { agent }, (response) => {
      response.on("data", (chunk: Buffer) => {
        bytes += chunk.length;
        tail = Buffer.concat([tail.subarray(-500), chunk.subarray(-1_000)]);
        if (!tail.includes('{"type":"synced"')) return;
        resolve(bytes);
        request.destroy();
      });
      response.on("close", () => reject(new Error(`the feed ended with status ${response.statusCode}`)));
    });
    request.on("error", reject);
  });
}

test("six readers take a snapshot of 500 MB at once", { timeout: 900_000 }, async () => {
  const shape = [
    "--port-base=26400",
    "--runtime=hollow",
    "--nodes=0",
    "--nats-servers=0",
    ...counts.map((name) => `--${name}=1`),
  ];
  const cluster = await startLocalCluster(shape);
  onTestFinished(() => cluster.remove());
  const [server = ""] = cluster.report.apiservers;
  const keys = adminKeys(cluster.dataDir);
  const api = connect(server, keys, 1);
  onTestFinished(api.close);
  const data = { text: "x".repeat(objectBytes) };
  for (let i = 0; i < objects; i++) {
    const answer = await api.ask("POST", "/api/v1/namespaces/default/configmaps", {
      metadata: { name: `map-${i}` },
      data,
    });
    expect(answer.status).toBe(201);
  }

  const { pid = 0 } = await cluster.process("apiserver-1");
  const cpuBefore = cpuSeconds(pid);
  const startMb = anonymousMb(pid);
  let peakMb = startMb;
  const sampler = setInterval(() => (peakMb = Math.max(peakMb, anonymousMb(pid))), 20);
  onTestFinished(() => clearInterval(sampler));
  const agent = new Agent({ ...keys, servername: "" });
  const sizes = await Promise.all(Array.from({ length: readers }, () => readSnapshot(server, agent)));
  const cpu = (cpuSeconds(pid) - cpuBefore).toFixed(0);
  process.stdout.write(
    `the API server went from ${startMb.toFixed(0)} to ${peakMb.toFixed(0)} MB, in ${cpu} s of CPU time\n`,
  );
  expect(Math.min(...sizes)).toBeGreaterThan(objects * objectBytes);
  expect(peakMb - startMb).toBeLessThan(growthMbMax);
});
