// The backup schedule and its results, as keys of the store outside /registry: they are replicated and part of every
// snapshot, and no Kubernetes client can read them. The schedule holds a passphrase and credentials, so it is sealed.
import { hkdfSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import { type BackupLocation, fileError } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { createEtcdClient, type EtcdClient, prefixRange, type StoreEntry } from "@keelson/feeds";
import type { Logger } from "@keelson/ports";
import { open, seal } from "../api/sealed.ts";
import type { MachineFiles } from "../files.ts";
import { clientUrl } from "../listeners.ts";
import { natsSeedFile } from "../pki/shared-keys.ts";

export type BackupSchedule = {
  /** New each time the schedule is set; results of another schedule do not count. */
  readonly id: string;
  readonly everyMs: number;
  readonly keep: number;
  readonly location: BackupLocation;
  readonly passphrase?: string;
};

export type RunResult = {
  readonly ok: boolean;
  readonly machine: string;
  /** By that machine's clock. */
  readonly endedAtMs: number;
  readonly message: string;
};

export type RunRecord = {
  readonly scheduleId: string;
  /** The machine that is taking a backup now. */
  readonly claimedBy?: string;
  readonly last?: RunResult;
};

/** `revision` is 0 when there is no record. */
export type StoredRun = { readonly record: RunRecord | undefined; readonly revision: number };

const scheduleKey = "/keelson/backup/schedule";
const runsPrefix = "/keelson/backup/runs/";

export class ScheduleStore {
  readonly #client: ScheduleClient;
  readonly #key: Buffer;

  constructor(client: ScheduleClient, key: Buffer) {
    this.#client = client;
    this.#key = key;
  }

  /** Throws AppError `backup.schedule-unreadable` after a restore without the cluster's keys. */
  async read(): Promise<BackupSchedule | undefined> {
    const { entry } = await this.#client.get(scheduleKey);
    if (entry === undefined) return undefined;
    try {
      return JSON.parse(open(Buffer.from(entry.value).toString(), this.#key)) as BackupSchedule;
    } catch (error) {
      const text =
        "the backup schedule was sealed with keys that this cluster lacks; set it again: keelson backup schedule";
      throw new AppError("backup.schedule-unreadable", `${text} --every 6h --to LOCATION`, { cause: error });
    }
  }

  /** Undefined disables the schedule. */
  async write(schedule: BackupSchedule | undefined): Promise<void> {
    const revision = (await this.#client.get(scheduleKey)).entry?.modRevision ?? 0;
    const isDone =
      schedule === undefined
        ? revision === 0 || (await this.#client.delete(scheduleKey, revision)).ok
        : await this.#put(scheduleKey, seal(Buffer.from(JSON.stringify(schedule)), this.#key), revision);
    if (!isDone)
      throw new AppError("backup.schedule-conflict", "the schedule was changed concurrently; check it and try again");
  }

  /**
   * Call before the seed is replaced. A schedule that cannot be decrypted was already re-encrypted by another control
   * plane.
   */
  async sealAgain(newSeed: string): Promise<void> {
    try {
      const schedule = await this.read();
      if (schedule !== undefined) await new ScheduleStore(this.#client, sealingKey(newSeed)).write(schedule);
    } catch (error) {
      if (!(error instanceof AppError && error.code === "backup.schedule-unreadable")) throw error;
    }
  }

  async readRun(scope: string): Promise<StoredRun> {
    const { entry } = await this.#client.get(runsPrefix + scope);
    return { record: entry === undefined ? undefined : recordOf(entry), revision: entry?.modRevision ?? 0 };
  }

  /** False when the record is no longer at `revision`. */
  writeRun(scope: string, record: RunRecord, revision: number): Promise<boolean> {
    return this.#put(runsPrefix + scope, JSON.stringify(record), revision);
  }

  async listRuns({ id }: BackupSchedule): Promise<readonly RunRecord[]> {
    const { from, end } = prefixRange(runsPrefix);
    const { entries } = await this.#client.range(from, end);
    return entries.map(recordOf).filter(({ scheduleId }) => scheduleId === id);
  }

  async #put(key: string, text: string, revision: number): Promise<boolean> {
    const value = Buffer.from(text);
    return (await (revision === 0 ? this.#client.create(key, value) : this.#client.update(key, value, revision))).ok;
  }
}

export type ScheduleClient = Pick<EtcdClient, "get" | "range" | "create" | "update" | "delete">;

function recordOf({ value }: StoreEntry): RunRecord {
  return JSON.parse(Buffer.from(value).toString()) as RunRecord;
}

/** From the seed of the NATS system user: only control planes have it, and an encrypted backup carries it. */
function sealingKey(seed: string): Buffer {
  return Buffer.from(hkdfSync("sha256", seed.trim(), "", "keelson backup schedule", 32));
}

const silent: Logger = { log: () => undefined, with: () => silent };

/** Through this machine's member of the store, with the certificates as they are now. */
export async function withScheduleStore<T>(
  files: MachineFiles,
  address: string,
  use: (store: ScheduleStore) => Promise<T>,
): Promise<T> {
  const read = (name: string): string => {
    try {
      return readFileSync(files.pki(name), "utf8");
    } catch (error) {
      throw fileError(`read ${files.pki(name)}`, error);
    }
  };
  const key = sealingKey(read(natsSeedFile("system")));
  const client = createEtcdClient({
    rpcClient: createGrpcClient(),
    endpoints: [clientUrl(address)],
    tls: {
      ca: read("etcd/ca.crt"),
      certificate: read("etcd/healthcheck-client.crt"),
      key: read("etcd/healthcheck-client.key"),
    },
    clock: createNodeClock(),
    telemetry: { logger: silent },
  });
  try {
    return await use(new ScheduleStore(client, key));
  } finally {
    client.close();
  }
}
