// Proves, on a stepped clock, that machines share a schedule: one backup per interval despite wrong clocks, restarts and losses.
import type { BackupLocation } from "@keelson/backup";
import type { StoreEntry, StoreWrite } from "@keelson/etcd-client";
import { expect, test } from "vitest";
import { awaitedBackupIn } from "./first-backup.ts";
import { pollMs } from "./limits.ts";
import { type BackupSchedule, type ScheduleClient, ScheduleStore } from "./schedule-store.ts";
import { BackupScheduler, type RunOutcome } from "./scheduler.ts";

const hourMs = 3_600_000;
const yearMs = 365 * 24 * hourMs;
const access = { endpoint: "https://s3.test", region: "r", accessKeyId: "a", secretAccessKey: "very secret" };
const bucket: BackupLocation = { kind: "s3", bucket: "b", path: "", access };
const usual: BackupSchedule = {
  id: "default",
  everyMs: 12 * hourMs,
  keep: 4,
  location: { kind: "local", path: "/var/lib/keelson/backups" },
  passphrase: "the cluster's",
  isDefault: true,
};
const succeed = (): Promise<RunOutcome> => Promise.resolve({ ok: true, message: "saved" });

class Cluster {
  readonly entries = new Map<string, StoreEntry>();
  readonly runs: string[] = [];
  readonly client: ScheduleClient = {
    get: (key) => Promise.resolve({ entry: this.entries.get(key), revision: this.#revision }),
    range: (from, end) => {
      const isInRange = ({ key }: StoreEntry) => Buffer.compare(from, key) <= 0 && Buffer.compare(key, end) < 0;
      const entries = [...this.entries.values()].filter(isInRange);
      return Promise.resolve({ entries, revision: this.#revision, count: entries.length });
    },
    create: (key, value) => this.#swap(key, value, 0),
    update: (key, value, revision) => this.#swap(key, value, revision),
    delete: (key, revision) => this.#swap(key, undefined, revision),
  };
  readonly store = new ScheduleStore(this.client, Buffer.alloc(32), () => this.defaultSchedule);
  defaultSchedule: BackupSchedule | undefined;
  lacksDefaultBackup = false;
  #revision = 1;
  #nowMs = 0;

  schedule(location: BackupLocation): Promise<void> {
    return this.store.write({ id: `${this.#revision}`, everyMs: hourMs, keep: 3, location });
  }

  agent(machine: string, skewMs = 0, run: (signal: AbortSignal) => Promise<RunOutcome> = succeed): BackupScheduler {
    return new BackupScheduler({
      machine,
      monotonicMs: () => this.#nowMs,
      wallMs: () => 50 * yearMs + this.#nowMs + skewMs,
      withStore: (use) => use(this.store),
      lacksDefaultBackup: () => this.lacksDefaultBackup,
      run: (signal) => {
        this.lacksDefaultBackup = false;
        this.runs.push(machine);
        return run(signal);
      },
    });
  }

  async pass(hours: number, ...agents: readonly BackupScheduler[]): Promise<void> {
    for (const endMs = this.#nowMs + hours * hourMs; this.#nowMs < endMs; this.#nowMs += pollMs)
      await Promise.all(agents.map((agent) => agent.poll()));
  }

  #swap(key: string, value: Uint8Array | undefined, expected: number): Promise<StoreWrite> {
    const current = this.entries.get(key);
    if ((current?.modRevision ?? 0) !== expected)
      return Promise.resolve({ ok: false, current, revision: this.#revision });
    const modRevision = ++this.#revision;
    if (value === undefined) this.entries.delete(key);
    else this.entries.set(key, { key: Buffer.from(key), value, modRevision, createRevision: 1, version: 1 });
    return Promise.resolve({ ok: true, revision: modRevision });
  }
}

test("S3 gets one backup per interval from machines whose clocks are years apart", async () => {
  const cluster = new Cluster();
  await cluster.schedule(bucket);
  await cluster.pass(5.5, cluster.agent("a", -yearMs), cluster.agent("b"), cluster.agent("c", yearMs));
  expect(cluster.runs).toHaveLength(6);
});

test("a directory gets a backup from each machine, until the schedule ends", async () => {
  const cluster = new Cluster();
  const agents = [cluster.agent("a"), cluster.agent("b")];
  await cluster.schedule({ kind: "local", path: "/backups" });
  await cluster.pass(1.5, ...agents);
  await cluster.store.write("off");
  await cluster.pass(2, ...agents);
  expect(cluster.runs).toEqual(["a", "b", "a", "b"]);
});

test("restarts neither postpone nor repeat backups", async () => {
  const cluster = new Cluster();
  await cluster.schedule(bucket);
  for (let i = 0; i < 10; i++) await cluster.pass(0.25, cluster.agent("a"));
  expect(cluster.runs).toHaveLength(3);
});

test("a slow backup keeps its turn; a lost machine's turn is taken over, and it stops when it returns", async () => {
  const cluster = new Cluster();
  await cluster.schedule(bucket);
  let isAborted = false;
  const slow = cluster.agent("slow", 0, async (signal) => {
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    isAborted = true;
    return { ok: false, message: "interrupted" };
  });
  const other = cluster.agent("other");
  await cluster.pass(1.5, slow, other);
  expect(cluster.runs).toEqual(["slow"]);
  await cluster.pass(0.1, other);
  await cluster.pass(0.1, slow, other);
  expect([cluster.runs, isAborted]).toEqual([["slow", "other"], true]);
});

test("a failure is a warning on every machine until another one succeeds", async () => {
  const cluster = new Cluster();
  await cluster.schedule(bucket);
  const agents = [cluster.agent("a", 0, () => Promise.resolve({ ok: false, message: "no route" })), cluster.agent("b")];
  await cluster.pass(0.05, ...agents);
  for (const agent of agents) expect(agent.warnings()).toEqual([expect.stringMatching(/on a failed .*no route/)]);
  await cluster.pass(0.5, ...agents);
  expect([cluster.runs, agents.flatMap((agent) => agent.warnings())]).toEqual([["a", "b"], []]);
});

test("the stored schedule is sealed, and one sealed with other keys is a warning", async () => {
  const cluster = new Cluster();
  await new ScheduleStore(cluster.client, Buffer.alloc(32, 1), () => undefined).write({
    id: "1",
    everyMs: hourMs,
    keep: 1,
    location: bucket,
  });
  const stored = Buffer.concat([...cluster.entries.values()].map(({ value }) => value)).toString();
  expect(stored + Buffer.from(stored, "base64").toString()).not.toContain("very secret");
  const agent = cluster.agent("a");
  await cluster.pass(0.05, agent);
  expect(agent.warnings()).toEqual([expect.stringContaining("set it again")]);
});

test("a rotation of the keys does not bring back a schedule that is turned off meanwhile", async () => {
  const cluster = new Cluster();
  await cluster.schedule(bucket);
  const get: ScheduleClient["get"] = (key) => cluster.client.get(key).finally(() => cluster.store.write("off"));
  const rotating = new ScheduleStore({ ...cluster.client, get }, Buffer.alloc(32), () => undefined);
  await expect(rotating.sealAgain("seed")).rejects.toMatchObject({ code: "backup.schedule-conflict" });
  expect(await cluster.store.read()).toBeUndefined();
});

test("the default begins with the cluster's passphrase, gives way to the operator's, and stays off", async () => {
  const cluster = new Cluster();
  await cluster.pass(1, cluster.agent("a"));
  expect(cluster.runs).toEqual([]);
  cluster.defaultSchedule = usual;
  await cluster.pass(13, cluster.agent("a"));
  expect(cluster.runs).toHaveLength(2);
  await cluster.schedule(bucket);
  expect((await cluster.store.read())?.location).toEqual(bucket);
  await cluster.store.write("off");
  await cluster.pass(13, cluster.agent("a"));
  expect(cluster.runs).toHaveLength(2);
  await cluster.store.write("default");
  expect(await cluster.store.read()).toEqual(usual);
});

test("a machine that has lost its default backups takes one at once", async () => {
  const cluster = new Cluster();
  cluster.defaultSchedule = usual;
  await cluster.pass(1, cluster.agent("a"));
  cluster.lacksDefaultBackup = true;
  await cluster.pass(1, cluster.agent("a"));
  expect(cluster.runs).toHaveLength(2);
});

test("an earlier release's schedule without a passphrase gets the cluster's, and its owner is told", async () => {
  const cluster = new Cluster();
  cluster.defaultSchedule = usual;
  await cluster.schedule(bucket);
  const agent = cluster.agent("a");
  await cluster.pass(0.05, agent);
  expect((await cluster.store.read())?.passphrase).toBe(usual.passphrase);
  expect(agent.warnings()).toEqual([expect.stringContaining("pki/backup-passphrase")]);
  await cluster.store.write({ id: "plain", everyMs: hourMs, keep: 1, location: bucket, isPlain: true });
  expect((await cluster.store.read())?.passphrase).toBeUndefined();
});

test("the erasure of plain Secrets waits for an encrypted backup, which is taken at once", async () => {
  const cluster = new Cluster();
  const agent = cluster.agent("a");
  await cluster.schedule(bucket);
  await cluster.pass(0.1, agent);
  cluster.defaultSchedule = usual;
  expect(cluster.runs).toHaveLength(1);
  expect(await awaitedBackupIn(cluster.store)).toContain("scheduled backup");
  await cluster.pass(0.1, agent);
  expect(cluster.runs).toHaveLength(2);
  expect(await awaitedBackupIn(cluster.store)).toBeUndefined();
});

test("a plain backup allows that erasure if the operator has asked for plain ones", async () => {
  const cluster = new Cluster();
  await cluster.store.write({ id: "plain", everyMs: hourMs, keep: 1, location: bucket, isPlain: true });
  expect(await awaitedBackupIn(cluster.store)).toContain("scheduled backup");
  await cluster.pass(0.1, cluster.agent("a"));
  expect(await awaitedBackupIn(cluster.store)).toBeUndefined();
});

test("the default stands in for a schedule that was sealed with other keys", async () => {
  const cluster = new Cluster();
  await cluster.schedule(bucket);
  const restored = new ScheduleStore(cluster.client, Buffer.alloc(32, 1), () => usual);
  expect(await restored.read()).toEqual({ ...usual, warning: expect.stringContaining("set it again") as string });
});
