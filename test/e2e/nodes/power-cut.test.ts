// PostgreSQL as a StatefulSet keeps every committed row when its node loses power in the middle of writes. The node's whole
// disk loses its page cache. A second database with fsync=off loses rows in the same cut, which shows that the cut is real.
import { spawn } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  cliMain,
  eventually,
  type LocalCluster,
  type Ran,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";
import { type LoopDisk, mountLoopDisk } from "./loop-disk.ts";
import { buildPostgresImage, postgresImage, postgresPrograms } from "./postgres-image.ts";

const programs = postgresPrograms() ?? "";
const problem = whyNoMachine() ?? (programs === "" ? "needs Debian's postgresql" : undefined);
const scratch = temporaryDirectory("power-cut");
const dataDir = join(scratch, "cluster");
const rowsBeforeCut = 500;
const rowsPerWriterMax = 10_000_000;
const waitMs = 180_000;
let machine: OfflineMachine;
let disk: LoopDisk;
let cluster: LocalCluster;

beforeAll(async () => {
  if (problem !== undefined) return;
  machine = createOfflineMachine(`keelson-cut-${process.pid}`);
  disk = mountLoopDisk(join(scratch, "disk.img"), join(dataDir, "data", "node-1"));
  const images = join(scratch, "images");
  mkdirSync(images);
  const flags = [...smallControlPlane, "--nodes=1", "--runtime=containerd"];
  cluster = await startLocalCluster(flags, dataDir, machine.enter);
  await cluster.ctrImages("import", await buildPostgresImage(images, programs));
}, 300_000);

afterAll(async () => {
  await cluster?.down();
  disk?.unmount();
  machine?.remove();
  rmSync(scratch, { recursive: true, force: true });
});

test.skipIf(problem !== undefined)("every committed row survives power cuts", { timeout: 900_000 }, async () => {
  await createDatabase("unsafe", ["-c", "fsync=off"]);
  await query("unsafe", "CHECKPOINT");
  // The image and the unsafe database's empty table are on the disk. From here on, only the programs themselves sync.
  disk.sync();
  await createDatabase("safe", []);

  const [first, unsafe] = await cutDuringWrites(1, ["safe", "unsafe"]);
  expect(first?.lost).toBe(0);
  expect(unsafe?.lost).toBeGreaterThan(0);

  // Again, right after the recovery. The unsafe database would now be too damaged to start.
  await succeed(cluster.kubectl("delete", "statefulset/unsafe"));
  const [second] = await cutDuringWrites(2, ["safe"]);
  expect(second?.lost).toBe(0);
  await succeed(cluster.kubectl("rollout", "status", "statefulset/safe", `--timeout=${waitMs}ms`));
});

/** Cuts the power while each database commits rows, restarts the node, and counts the committed rows that are missing. */
async function cutDuringWrites(cut: number, names: readonly string[]): Promise<readonly { readonly lost: number }[]> {
  const writers = await Promise.all(names.map((name) => startWriter(name, cut)));
  await eventually("commits", async () => writers.every(({ committed }) => committed() >= rowsBeforeCut), waitMs);
  disk.cutPower();
  await nodeCommand("stop");
  const counts = await Promise.all(writers.map(({ stop }) => stop()));
  disk.restorePower();
  await nodeCommand("start");
  return Promise.all(
    names.map(async (name, i) => {
      const committed = counts[i] ?? 0;
      const lost = committed - (await countRows(name, cut, committed));
      process.stdout.write(`cut ${cut}: ${name} lost ${lost} of ${committed} committed rows\n`);
      return { lost };
    }),
  );
}

async function createDatabase(name: string, args: readonly string[]): Promise<void> {
  await succeed(
    cluster.kubectlApply(`
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ${name}}
spec:
  serviceName: ${name}
  selector: {matchLabels: {app: ${name}}}
  template:
    metadata: {labels: {app: ${name}}}
    spec:
      containers:
      - name: postgres
        image: ${postgresImage}
        args: ${JSON.stringify(args)}
        readinessProbe: {exec: {command: [pg_isready, --host=localhost]}, periodSeconds: 2, timeoutSeconds: 10}
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`),
  );
  await query(name, "CREATE TABLE IF NOT EXISTS rows (cut int, n int, PRIMARY KEY (cut, n))");
}

/** How many of the rows 1 to `last` exist. */
async function countRows(name: string, cut: number, last: number): Promise<number> {
  return Number(await query(name, `SELECT count(*) FROM rows WHERE cut = ${cut} AND n <= ${last}`));
}

/** Retries until the database accepts connections. */
async function query(name: string, sql: string): Promise<string> {
  const attempt = async (): Promise<string> =>
    succeed(cluster.run(join(programs, "psql"), [...(await psqlFlags(name)), "--command", sql]));
  try {
    return await eventually(`${name} to answer`, attempt, waitMs);
  } catch (cause) {
    const pod = await cluster.kubectl("describe", "pod", `${name}-0`);
    const log = await cluster.kubectl("logs", `${name}-0`, "--tail=20");
    throw new Error(`${name} does not answer\n${pod.out}\n${log.out}`, { cause });
  }
}

async function psqlFlags(name: string): Promise<readonly string[]> {
  const address = await succeed(cluster.kubectl("get", "pod", `${name}-0`, "-o", "jsonpath={.status.podIP}"));
  if (address === "") throw new Error(`${name}-0 has no address`);
  return ["-XAtq", "--set=ON_ERROR_STOP=1", `--dbname=host=${address} user=postgres connect_timeout=3`];
}

type Writer = {
  /** The last row whose commit the server has acknowledged. */
  readonly committed: () => number;
  /** Returns the final value of `committed`. */
  readonly stop: () => Promise<number>;
};

/** Inserts the rows 1, 2, 3 … from outside the node, one transaction each. psql prints a row after its commit. */
async function startWriter(name: string, cut: number): Promise<Writer> {
  const [enter = "", ...words] = machine.enter;
  const psql = spawn(enter, [...words, join(programs, "psql"), ...(await psqlFlags(name))]);
  const closed = new Promise((resolve) => psql.once("close", resolve));
  let committed = 0;
  const insertNext = (): void =>
    void psql.stdin.write(`INSERT INTO rows VALUES (${cut}, ${committed + 1}) RETURNING n;\n`);
  // psql exits when the server fails.
  psql.stdin.on("error", () => undefined);
  createInterface({ input: psql.stdout }).on("line", (line) => {
    committed = Number(line);
    if (committed < rowsPerWriterMax) insertNext();
  });
  insertNext();
  return {
    committed: () => committed,
    stop: async () => {
      psql.kill();
      await closed;
      return committed;
    },
  };
}

async function nodeCommand(action: "start" | "stop"): Promise<void> {
  const force = action === "stop" ? ["--force"] : [];
  await succeed(cluster.run(process.execPath, [cliMain, "node", action, ...force, "node-1", "--data-dir", dataDir]));
}

async function succeed(running: Promise<Ran>): Promise<string> {
  const { code, out, err } = await running;
  if (code !== 0) throw new Error(err);
  return out.trim();
}
