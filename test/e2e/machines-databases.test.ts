// Proves with PostgreSQL and Patroni, and the manifests of the manual, that a database outlives its machine in both ways, and that
// a fenced primary acknowledges no write after its successor's first. KEELSON_FAULTS sets how often each fault meets the database
// on network storage. The times are printed.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { tryReadText } from "@keelson/adapters/node";
import { neverSuspendedLabel } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test } from "vitest";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { NetworkDisks, whyNoNetworkDisks } from "../fixtures/machines/network-disk.ts";
import { type Commit, RowWriter } from "../fixtures/machines/row-writer.ts";
import { faults } from "./failover/faults.ts";
import { eventually, onPath } from "./local-cluster.ts";
import { buildPostgresImage, postgresImage, postgresPrograms } from "./nodes/postgres-image.ts";
import { whyNoMachine } from "./offline-machine.ts";

const programs = postgresPrograms() ?? "";
const hasDatabases = programs !== "" && onPath("patroni");
const obstacle = whyNoMachine() ?? whyNoNetworkDisks() ?? (hasDatabases ? undefined : "needs postgresql and patroni");
const faultsOfEachKind = Number(process.env["KEELSON_FAULTS"] ?? 2);
const page = readFileSync(join(import.meta.dirname, "../../docs/workloads/databases.md"), "utf8");
const [onNetworkStorage = "", replicated = ""] = [...page.matchAll(/```yaml\n([^]*?)```/g)].map(([, text = ""]) =>
  text.replace(/image: .*/, `image: ${postgresImage}`),
);
const by = "cp-1";
const workers = ["worker-1", "worker-2"];
const password = "of-the-test";
const limitMs = 180_000;
const patience = { timeout: limitMs, interval: 500 };
const say = (line: string): void => void process.stdout.write(`${line}\n`);

let lab: Lab;
let disks: NetworkDisks;

describe.skipIf(obstacle !== undefined)("a database", { timeout: 3_000_000 }, () => {
  beforeAll(async () => {
    lab = new Lab();
    disks = new NetworkDisks(lab);
    await lab.act("up", "1", "2");
    await lab.kubectl(by, "label", "nodes", "--all", `${neverSuspendedLabel}=true`);
    const archive = await buildPostgresImage(lab.folder, programs, { hasPatroni: true });
    outputOf(await lab.keelson(by, "image", "load", archive), ["image load"]);
    await lab.kubectl(by, "create", "secret", "generic", "db", `--from-literal=password=${password}`);
    await disks.start([by]);
    await Promise.all(workers.map((name) => disks.startPlugin(name, by)));
  }, 600_000);
  afterAll(async () => {
    await disks.stop();
    await lab.close();
  });

  test("on network storage commits again on another node, and has lost no commit", async () => {
    await disks.create("db", by, 256);
    const psql = await deploy(onNetworkStorage, "postgres");
    const writer = startWriter("row", psql, 2_000);
    for (const fault of ["power cut", "partition"] as const) {
      const seconds: number[] = [];
      for (let i = 1; i <= faultsOfEachKind; i++) {
        const { node, address } = await podOf("app=postgres");
        await awaitCommits(writer, ({ server }) => server === address);
        const startedMs = performance.now();
        const heal = await inject(fault, node);
        const first = await awaitCommits(writer, ({ server }) => server !== address);
        seconds.push((first.atMs - startedMs) / 1_000);
        say(`${fault} ${i} of ${node}: commits again after ${seconds.at(-1)?.toFixed(1)} s`);
        await heal();
        expect(writer.commits.filter(({ server, atMs }) => server === address && atMs > first.atMs)).toEqual([]);
        expect(await lostCommits(psql, writer)).toEqual([]);
      }
      const sorted = seconds.toSorted((a, b) => a - b).map((one) => one.toFixed(1));
      say(`${fault}: median ${sorted[sorted.length >> 1]} s, worst ${sorted.at(-1)} s of ${sorted.length}`);
    }
    say(`${writer.commits.length} commits, none lost`);
  });

  test("with its own replication commits again on the replica, and has lost no commit", async () => {
    const psql = await deploy(replicated, "primary");
    const standby = ["get", "configmap", "patroni-sync", "-o", "jsonpath={.metadata.annotations.sync_standby}"];
    await expect.poll(() => lab.kubectl(by, ...standby), patience).toContain("patroni-");
    const { node, address } = await podOf("role=master");
    const writer = startWriter("row", psql, 2_000);
    await awaitCommits(writer, ({ server }) => server === address);
    const startedMs = performance.now();
    const heal = await inject("power cut", node);
    const first = await awaitCommits(writer, ({ server }) => server !== address);
    say(`Patroni commits again after ${((first.atMs - startedMs) / 1_000).toFixed(1)} s`);
    expect(await lostCommits(psql, writer)).toEqual([]);
    await heal();
    await awaitReplica(psql);
  });

  test("under Patroni, a fenced primary acknowledges no write after its successor's first", async () => {
    expect(await lateCommitsOfHungPrimary({ "keelson.dev/failover": "fence" })).toEqual([]);
  });

  test("the same primary does so without the fence", async () => {
    expect((await lateCommitsOfHungPrimary({})).length).toBeGreaterThan(0);
  });
});

/** The worst case: replication is asynchronous, Patroni hangs and so cannot demote, and a client still reaches the old primary. */
async function lateCommitsOfHungPrimary(annotations: object): Promise<readonly Commit[]> {
  const manifests = replicated
    .replace("synchronous_mode: true", "synchronous_mode: false")
    .replace(/ +volumeClaimTemplates:[^]*?(?=---)/, "      volumes: [{name: data, emptyDir: {}}]\n")
    .replace(/(?= {6}labels:)/, `      annotations: ${JSON.stringify(annotations)}\n`);
  const psql = await deploy(manifests, "primary");
  await awaitReplica(psql);
  const primary = await podOf("role=master");
  const replica = await podOf("role=replica");
  const writerAt = async (name: string, { node, address }: Placement): Promise<RowWriter> => {
    await lab.runOutside(["ip", "route", "replace", address, "via", lab.address(node)]);
    return startWriter(name, psqlAt(address, "5432"), limitMs);
  };
  const [atOld, atNew] = [await writerAt("old", primary), await writerAt("new", replica)];
  await awaitCommits(atOld, () => true);

  const task = ["ctr", "-a", "/run/keelson/containerd/containerd.sock", "-n", "k8s.io", "task"];
  const pids = outputOf(await lab.run(primary.node, [...task, "ps", primary.container]), task).match(/^\d+/gm) ?? [];
  for (const pid of pids) if (tryReadText(`/proc/${pid}/comm`) === "patroni\n") process.kill(Number(pid), "SIGSTOP");
  const startedMs = performance.now();
  const heal = await inject("partition", primary.node);
  const first = await awaitCommits(atNew, () => true);
  await sleep(3_000);
  await heal();
  await sleep(3_000);
  await lab.run(primary.node, [...task, "kill", "-s", "SIGKILL", primary.container]);
  const after = ({ atMs }: Commit): string => `${((atMs - startedMs) / 1_000).toFixed(1)} s`;
  say(
    `the old primary's last commit was after ${after(atOld.commits.at(-1) ?? first)}, the new one's first after ${after(first)}`,
  );
  return atOld.commits.filter(({ atMs }) => atMs > first.atMs);
}

/** Runs until the test ends. Returns the command line of a client of `service`, once that has a table for the rows. */
async function deploy(manifests: string, service: string): Promise<readonly string[]> {
  onTestFinished(async () => {
    await lab.kubectl(by, "delete", "statefulsets", "--all", "--cascade=foreground");
    await lab.kubectl(by, "delete", "configmaps", "-l", "app=patroni");
    await lab.kubectl(by, "delete", "service", service);
  });
  onTestFailed(async () => say(await lab.kubectl(by, "get", "events", "--sort-by=.lastTimestamp")));
  await lab.apply(by, manifests);
  await lab.kubectl(by, "patch", "service", service, "-p", JSON.stringify({ spec: { type: "NodePort" } }));
  const port = await lab.kubectl(by, "get", "service", service, "-o", "jsonpath={.spec.ports[0].nodePort}");
  const psql = psqlAt(lab.address(by), port);
  try {
    await eventually("a table", () => query(psql, "CREATE TABLE IF NOT EXISTS rows (key text PRIMARY KEY)"), limitMs);
  } catch (cause) {
    throw new Error(await lab.kubectl(by, "logs", "-l", "app", "--tail=40", "--ignore-errors"), { cause });
  }
  return psql;
}

function psqlAt(host: string, port: string): readonly string[] {
  const database = `host=${host} port=${port} user=postgres password=${password} connect_timeout=2`;
  return [join(programs, "psql"), "-XAtq", "--set=ON_ERROR_STOP=1", `--dbname=${database}`];
}

async function query(psql: readonly string[], sql: string): Promise<readonly string[]> {
  await sleep(patience.interval);
  return (await lab.runOutside([...psql, "--command", sql])).trim().split("\n");
}

function startWriter(name: string, psql: readonly string[], timeoutMs: number): RowWriter {
  const writer = new RowWriter({ name, psql: [...lab.outside, ...psql], timeoutMs });
  onTestFinished(() => writer.stop());
  return writer;
}

/** Waits for 20 more commits that match, and returns the first. */
async function awaitCommits(writer: RowWriter, matches: (commit: Commit) => boolean): Promise<Commit> {
  const before = writer.commits.length;
  const first = (): Promise<Commit | undefined> => {
    const found = writer.commits.slice(before).filter(matches);
    return Promise.resolve(found.length >= 20 ? found[0] : undefined);
  };
  return eventually("commits", first, limitMs);
}

async function lostCommits(psql: readonly string[], writer: RowWriter): Promise<readonly Commit[]> {
  const acknowledged = [...writer.commits];
  const stored = new Set(await eventually("the rows", () => query(psql, "SELECT key FROM rows"), limitMs));
  return acknowledged.filter(({ key }) => !stored.has(key));
}

async function awaitReplica(psql: readonly string[]): Promise<void> {
  const sql = "SELECT state FROM pg_stat_replication WHERE application_name LIKE 'patroni-%'";
  await expect.poll(() => query(psql, sql), patience).toEqual(["streaming"]);
}

/** In a partition, the clients and the storage server still reach the machine. The result heals it, until it can take a pod again. */
async function inject(fault: "power cut" | "partition", machine: string): Promise<() => Promise<void>> {
  const others = [by, ...workers].filter((name) => name !== machine);
  const heal = await faults[fault].inject({ lab, machine, others, prng: createPrng(1) });
  return async () => {
    await heal();
    if (fault === "power cut") await Promise.all([disks.startPlugin(machine, by), lab.awaitProcesses(machine)]);
    await awaitReturn(machine);
  };
}

async function awaitReturn(node: string): Promise<void> {
  const state = "jsonpath={.status.conditions[?(@.type=='Ready')].status}{.spec.taints}{.status.volumesInUse}";
  await expect.poll(() => lab.kubectl(by, "get", "node", node, "-o", state), patience).toBe("True");
}

type Placement = { readonly node: string; readonly address: string; readonly container: string };

async function podOf(selector: string): Promise<Placement> {
  const row =
    "jsonpath={range .items[*]}{.spec.nodeName} {.status.podIP} {.status.containerStatuses[0].containerID}{end}";
  const find = async (): Promise<Placement | undefined> => {
    const text = await lab.kubectl(by, "get", "pods", "-l", selector, "-o", row);
    const [, node, address = "", container = ""] = /^(\S+) (\S+) containerd:..(\w{64})$/.exec(text) ?? [];
    return node === undefined ? undefined : { node, address, container };
  };
  return eventually(`one pod with ${selector}`, find, limitMs);
}
