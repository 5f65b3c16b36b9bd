// The manual's PostgreSQL on network storage as a further workload of the timed faults, with a client outside the cluster.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "@keelson/base";
import { outputOf } from "../../fixtures/machines/lab.ts";
import { RowWriter } from "../../fixtures/machines/row-writer.ts";
import { eventually } from "../local-cluster.ts";
import { buildPostgresImage, postgresImage, postgresPrograms } from "../nodes/postgres-image.ts";
import type { FailoverLab } from "./failover-lab.ts";

const password = "of-the-test";
const nodePort = 30_432;
const limitMs = 120_000;

/** Resolves once it has a table for the rows. `by`: a machine. */
export async function deployPostgres({ disks, lab }: FailoverLab, by: string): Promise<void> {
  const page = readFileSync(join(import.meta.dirname, "../../../docs/workloads/databases.md"), "utf8");
  const manifests = must(/```yaml\n([^]*?)```/.exec(page)?.[1], "the page has manifests");
  const archive = await buildPostgresImage(lab.folder, programs());
  outputOf(await lab.keelson(by, "image", "load", archive), ["image load"]);
  await lab.kubectl(by, "create", "secret", "generic", "db", `--from-literal=password=${password}`);
  await disks.create("db", by, 256);
  await lab.apply(by, manifests.replace(/image: .*/, `image: ${postgresImage}`));
  const spec = { type: "NodePort", ports: [{ port: 5432, nodePort }] };
  await lab.kubectl(by, "patch", "service", "postgres", "-p", JSON.stringify({ spec }));
  const create = [...psqlAt(lab.address(by)), "--command=CREATE TABLE IF NOT EXISTS rows (key text PRIMARY KEY)"];
  try {
    await eventually("a table", () => lab.runOutside(create), limitMs);
  } catch (cause) {
    throw new Error(`PostgreSQL does not answer:\n${await lab.kubectl(by, "describe", "pod/postgres-0")}`, { cause });
  }
}

export type PostgresClient = {
  /** Resolves with the wall-clock time of the first commit at another pod than the first. */
  readonly awaitSuccessor: () => Promise<number>;
  /** Returns the keys of the acknowledged rows that the database does not have. */
  readonly stop: () => Promise<readonly string[]>;
};

/** Commits rows through the node port of the machine `by`. Resolves after the first. */
export async function startClient({ lab }: FailoverLab, by: string): Promise<PostgresClient> {
  const psql = psqlAt(lab.address(by));
  const writer = new RowWriter({ name: String(Date.now()), psql: [...lab.outside, ...psql], timeoutMs: 2_000 });
  const first = await eventually("a commit", () => Promise.resolve(writer.commits[0]), limitMs);
  const successor = () => Promise.resolve(writer.commits.find(({ server }) => server !== first.server));
  return {
    awaitSuccessor: async () => {
      const { atMs } = await eventually("a commit at the successor", successor, limitMs);
      return Math.round(Date.now() - (performance.now() - atMs));
    },
    stop: async () => {
      await writer.stop();
      const rows = await eventually("the rows", () => lab.runOutside([...psql, "--command=SELECT key FROM rows"]));
      const stored = new Set(rows.split("\n"));
      return writer.commits.map(({ key }) => key).filter((key) => !stored.has(key));
    },
  };
}

function programs(): string {
  return must(postgresPrograms(), "PostgreSQL is installed");
}

function psqlAt(host: string): readonly string[] {
  const database = `host=${host} port=${nodePort} user=postgres password=${password} connect_timeout=2`;
  return [join(programs(), "psql"), "-XAtq", "--set=ON_ERROR_STOP=1", `--dbname=${database}`];
}
