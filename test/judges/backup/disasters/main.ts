// `node test/judges/backup/disasters/main.ts [--rounds N]`: destroys all disks of a store of three members under load, again and
// again, and restores it from its continuous backup: in a directory for half of the rounds, then in S3. Each restore must
// lose at most the last second, and equal what a watch observed at its revision. The next round runs on the restored store.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual, parseArgs, promisify } from "node:util";
import { ensureBundles, ownModulesFlag } from "@keelson/supervisor";
import { endProcess } from "../../../harness/end-process.ts";
import { freePorts } from "../../../harness/free-ports.ts";
import { loopbackUrls, storeMain, StoreMembers, thisCheckout } from "../../../harness/store-members.ts";
import { hasSeaweedFs, noSeaweedFs, type SeaweedFs, startSeaweedFs } from "../seaweedfs.ts";
import { Traffic } from "./traffic.ts";

const lossMsMax = 1_000;
const readyMs = 120_000;
const cluster = [1, 2, 3];
const keelson = [ownModulesFlag, join(thisCheckout, "services/cli/src/main.ts")];
const launch = { cluster, command: [process.execPath, ownModulesFlag, storeMain] };

const rounds = Number(parseArgs({ options: { rounds: { type: "string", default: "20" } } }).values.rounds);
if (!Number.isInteger(rounds) || rounds < 2) throw new Error("--rounds must be at least 2");
if (!hasSeaweedFs()) throw new Error(noSeaweedFs);
await ensureBundles();
const directory = mkdtempSync(join(tmpdir(), "keelson-disasters-"));
const ports = await freePorts(3 * cluster.length);
const members = new StoreMembers({
  directory,
  token: "disasters",
  urlsOf: (member: number) => loopbackUrls(ports.slice(3 * (member - 1), 3 * member)),
});
const endpoints = cluster.map((member) => members.endpoint(member));
const env: NodeJS.ProcessEnv = { ...process.env, KEELSON_BACKUP_PASSPHRASE: "correct horse battery staple" };
const shippers = new Set<ChildProcess>();
let s3: SeaweedFs | undefined;

try {
  s3 = await startSeaweedFs({ host: "127.0.0.1", directory: join(directory, "s3") });
  Object.assign(env, s3.env);
  const locations = {
    directory: [join(directory, "backup")],
    S3: [`s3://${s3.bucket}/store`, `--s3-endpoint=${s3.endpoint}`],
  };
  await startMembers();
  let failures = 0;
  for (let round = 1; round <= rounds; round++) {
    const kind = round <= rounds / 2 ? "directory" : "S3";
    const { line, isOk } = await disaster(locations[kind]);
    say(`${String(round).padStart(2)} ${kind.padEnd(9)} ${isOk ? "ok    " : "FAILED"} ${line}`);
    if (!isOk) failures++;
  }
  for (const location of Object.values(locations)) say((await run("backup", "verify", ...location)).trim());
  say(`${rounds - failures} of ${rounds} restores lost at most ${lossMsMax} ms and equal the observed state`);
  process.exitCode = failures === 0 ? 0 : 1;
} finally {
  await Promise.all([...[...shippers].map(kill), members.stop(), s3?.stop()]);
  rmSync(directory, { recursive: true, force: true });
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function disaster(location: readonly string[]): Promise<{ readonly line: string; readonly isOk: boolean }> {
  const traffic = new Traffic(endpoints);
  let disasterMs: number;
  try {
    const [first] = await Promise.all([startShipper(location), startShipper(location)]);
    await traffic.start();
    await sleep(randomInt(500, 1_500));
    await Promise.all([killLeader(), kill(first)]);
    await sleep(randomInt(1_000, 3_000));
    // The backup ends at this instant. The members outlive it only until the watch has recorded what they committed.
    disasterMs = performance.now();
    await Promise.all([...shippers].map(kill));
    await traffic.stop();
  } finally {
    await traffic.close();
  }
  await members.stop();
  for (const member of cluster) rmSync(members.dataDir(member), { recursive: true });

  const revision = await restore(1, location, []);
  await Promise.all([2, 3].map((member) => restore(member, location, [`--to=${revision}`])));
  await startMembers();
  const restored = new Traffic(endpoints);
  const contents = await restored.contents().finally(() => restored.close());
  const isEqual = contents.size > 0 && isDeepStrictEqual(contents, traffic.observedAt(revision));
  const lostMs = Math.round(traffic.lostMs(revision, disasterMs));
  const state = `${contents.size} keys ${isEqual ? "as observed" : "DIFFER from those observed"}`;
  return {
    line: `${traffic.writes} writes, lost ${lostMs} ms, revision ${revision}, ${state}`,
    isOk: isEqual && lostMs <= lossMsMax,
  };
}

async function startMembers(): Promise<void> {
  for (const member of cluster) members.spawn(member, launch);
  await members.ready(cluster, readyMs);
}

/** Resolves when the member is back. */
async function killLeader(): Promise<void> {
  const roles = await Promise.all(cluster.map((member) => members.isLeader(member)));
  const leader = cluster[roles.indexOf(true)];
  if (leader === undefined) throw new Error("the store has no leader");
  await members.end(leader, "SIGKILL");
  members.spawn(leader, launch);
  await members.ready(cluster, readyMs);
}

/** Resolves when its base is written. */
async function startShipper(location: readonly string[]): Promise<ChildProcess> {
  const words = ["store", "backup", `--endpoints=${endpoints.join(",")}`, "--to", ...location];
  const child = spawn(process.execPath, [...keelson, ...words], { env, stdio: ["ignore", "pipe", "inherit"] });
  shippers.add(child);
  const limit = setTimeout(() => child.kill("SIGKILL"), readyMs);
  try {
    for await (const output of child.stdout.iterator({ destroyOnReturn: false }))
      if (String(output).includes("shipping")) return child;
  } finally {
    clearTimeout(limit);
  }
  throw new Error("keelson store backup did not begin to ship");
}

async function kill(shipper: ChildProcess): Promise<void> {
  shippers.delete(shipper);
  await endProcess(shipper, "SIGKILL", 5_000);
}

/** Resolves with the revision of the backup that it restored. */
async function restore(member: number, location: readonly string[], more: readonly string[]): Promise<number> {
  const flags = [
    `--name=m${member}`,
    `--data-dir=${members.dataDir(member)}`,
    `--initial-cluster=${cluster.map((other) => `m${other}=${members.peerUrl(other)}`).join(",")}`,
    `--initial-advertise-peer-urls=${members.peerUrl(member)}`,
    "--initial-cluster-token=disasters",
  ];
  const output = await run("store", "snapshot", "restore", ...location, ...flags, ...more);
  return Number(/^restoring revision (\d+)/.exec(output)?.[1]);
}

async function run(...words: readonly string[]): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...keelson, ...words], {
    env,
    timeout: 300_000,
  });
  if (stderr !== "") throw new Error(`keelson ${words.join(" ")} warned: ${stderr}`);
  return stdout;
}
