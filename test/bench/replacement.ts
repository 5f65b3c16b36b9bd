// Three members hold a large store and take writes. The leader is killed and replaced by an empty member, whose transfer
// is cut twice: by a reset of its connections, and by SIGKILL. The run fails unless the transfer resumed both times, every
// acknowledged write is there, and all members have the same hash.
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { etcdserverpb } from "@keelson/wire";
import { PeerProxies } from "../../chaos/faults/peer-proxy.ts";
import { callPatiently, CheckedWrites } from "./replacement/checked-writes.ts";
import { type BenchCluster, type Member, startCluster } from "./store/cluster.ts";

const help = `npm run bench -- replacement [FLAGS]
  --gigabytes N     the data, in random values (10)
  --value-bytes N   (8000)
  --data-dir DIR    needs 3.6 times the data, and 8 GB for the archives; --port-base N (22820)
`;

const options = {
  gigabytes: { type: "string", default: "10" },
  "value-bytes": { type: "string", default: "8000" },
  "data-dir": { type: "string", default: tmpdir() },
  "port-base": { type: "string", default: "22820" },
  help: { type: "boolean", default: false },
} as const;

const diskPerByte = 3.6;
/** The default of --archive-bytes. */
const archiveBytes = 2 * 1024 ** 3;
const txnBytes = 1_000_000;
const txnKeysMax = 125;
const transferMsMax = 1_800_000;

type Run = { readonly bytes: number; readonly valueBytes: number; readonly proxyPort: number };

export async function replacement(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const bytes = Number(values.gigabytes) * 1e9;
  const valueBytes = Number(values["value-bytes"]);
  const portBase = Number(values["port-base"]);
  if (values.help || !(bytes > 0 && valueBytes >= 1 && valueBytes <= txnBytes)) {
    process.stderr.write(help);
    process.exitCode = values.help ? 0 : 1;
    return;
  }
  mkdirSync(values["data-dir"], { recursive: true });
  const { bavail, bsize } = statfsSync(values["data-dir"]);
  const needed = diskPerByte * (bytes + Math.min(bytes, archiveBytes));
  assert(bavail * bsize >= needed, `${values["data-dir"]} has less than ${Math.ceil(needed / 1e9)} GB free`);
  const directory = mkdtempSync(join(values["data-dir"], "bench-replacement-"));
  say(`data and logs are in ${directory}, which is removed unless the run fails`);
  const flags = { archive: "true", "quota-backend-bytes": "-1" };
  const cluster = await startCluster({ kind: "keelson", directory, portBase, flags });
  try {
    await check(cluster, { bytes, valueBytes, proxyPort: portBase + 6 });
  } finally {
    await cluster.stop();
  }
  rmSync(directory, { recursive: true });
}

async function check(cluster: BenchCluster, run: Run): Promise<void> {
  const { bytes, valueBytes } = run;
  const ports = cluster.members.map(({ clientPort }) => clientPort);
  const keysPerTxn = Math.min(txnKeysMax, Math.floor(txnBytes / valueBytes));
  const bulk = new CheckedWrites({ prefix: "/bench/bulk/", valueBytes, keysPerTxn, pauseMs: 0 });
  await bulk.write(ports, () => bulk.acknowledged * valueBytes < bytes);
  for (const port of ports) await callPatiently(port, etcdserverpb.KV.Range, { key: Uint8Array.of(1) }); // none may lag
  say(`loaded ${bulk.acknowledged} values of ${valueBytes} bytes`);

  const steady = new CheckedWrites({ prefix: "/bench/steady/", valueBytes: 512, keysPerTxn: 1, pauseMs: 20 });
  const leader = await cluster.leader();
  const proxies = new PeerProxies(() => undefined);
  try {
    let isWriting = true;
    const replaced = killAndReplace(cluster, { ...run, leader, proxies }).finally(() => (isWriting = false));
    await Promise.all([replaced, steady.write(ports, () => isWriting)]);
    say(`${steady.acknowledged} puts were acknowledged meanwhile, at most ${steady.longestGapMs.toFixed(0)} ms apart`);

    for (const port of ports) await steady.verify(port);
    await bulk.verify(leader.clientPort);
    say("each member has all of these puts, and the new one every loaded value, at the acknowledged revisions");
    const { revision } = steady;
    const hashOf = async (port: number): Promise<number> =>
      (await callPatiently(port, etcdserverpb.Maintenance.HashKV, { revision })).hash;
    const hashes = await Promise.all(ports.map(hashOf));
    say(`hashes at revision ${revision}: ${hashes.join(", ")}`);
    assert.equal(new Set(hashes).size, 1, "the hashes differ");
  } finally {
    proxies.close();
  }
}

async function killAndReplace(
  cluster: BenchCluster,
  { bytes, proxyPort, leader, proxies }: Run & { readonly leader: Member; readonly proxies: PeerProxies },
): Promise<void> {
  const { name, clientPort } = leader;
  await sleep(2_000);
  await cluster.kill(name, "SIGKILL");
  say(`killed the leader ${name}; ${(await cluster.leader()).name} leads`);
  await proxies.listen(name, proxyPort, clientPort + 1);
  const id = await cluster.startReplacement(name, proxyPort);
  say("started an empty member in its place");

  const senders = cluster.members.filter((member) => member.name !== name);
  const total = (metric: string): Promise<number> => sumOf(senders, `${metric}{To="${id.toString(16)}"}`);
  const sentBytes = (): Promise<number> => total("etcd_network_peer_sent_bytes_total");
  const untilSent = async (share: number): Promise<void> => {
    const deadline = performance.now() + transferMsMax;
    for (; (await sentBytes()) < share * bytes; await sleep(Math.max(50, bytes / 1e7)))
      assert(performance.now() < deadline, "it has stalled");
    assert.equal(await total("etcd_network_snapshot_send_success"), 0, "the transfer ended before the cut");
  };
  await untilSent(0.3);
  say(`reset its ${proxies.reset("unknown", name)} connections after ${megabytes(await sentBytes())}`);
  await untilSent(0.6);
  await cluster.kill(name, "SIGKILL");
  say(`killed it after ${megabytes(await sentBytes())}`);
  await cluster.restart(name, transferMsMax);
  const sent = await sentBytes();
  const { dbSize } = await callPatiently(clientPort, etcdserverpb.Maintenance.Status, {});
  say(`it answers after ${megabytes(sent)} in all, and its database has ${megabytes(dbSize)}`);
  if ((await total("keelson_raft_snapshot_resumptions_total")) > 0 && sent < dbSize + 0.3 * bytes) return;
  say("FAILED: the transfer began again instead of resuming");
  process.exitCode = 1;
}

async function sumOf(members: readonly Member[], series: string): Promise<number> {
  let sum = 0;
  for (const { clientPort } of members) {
    const lines = (await (await fetch(`http://127.0.0.1:${clientPort}/metrics`)).text()).split("\n");
    sum += Number(lines.find((line) => line.startsWith(series))?.slice(series.length) ?? 0);
  }
  return sum;
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(0)} MB`;
}

function say(line: string): void {
  process.stdout.write(`${(performance.now() / 1_000).toFixed(1).padStart(7)} s  ${line}\n`);
}
