// The backup schedule, its results and the settings of the continuous backup, as keys of the store outside /registry: they
// are replicated and part of every snapshot, and no Kubernetes client can read them. Settings hold a passphrase and
// credentials, so they are sealed.
import { readFileSync } from "node:fs";
import { type ContinuousSettings, fileError } from "@keelson/backup";
import { AppError, messageOf } from "@keelson/base";
import { type EtcdClient, prefixRange, type StoreEntry } from "@keelson/etcd-client";
import { open, seal, sealingKey } from "../api/sealed.ts";
import type { MachineFiles } from "../files.ts";
import { backupPassphraseFile, natsSeedFile } from "../pki/shared-keys.ts";
import { KeptStoreClient } from "../store/store-client.ts";
import { type BackupSchedule, defaultSchedule } from "./default-schedule.ts";

export type { BackupSchedule };

export type RunResult = {
  readonly ok: boolean;
  readonly machine: string;
  /** By that machine's clock. */
  readonly endedAtMs: number;
  readonly message: string;
  /** Absent in a result of release 0.8 or earlier. */
  readonly isEncrypted?: boolean;
};

export type RunRecord = {
  readonly scheduleId: string;
  /** The machine that is taking a backup now. */
  readonly claimedBy?: string;
  readonly last?: RunResult;
};

/** `revision` is 0 when there is no record. */
export type StoredRun = { readonly record: RunRecord | undefined; readonly revision: number };

type SealedSettings = { readonly key: string; readonly what: string; readonly command: string };

const sealedSettings = {
  schedule: {
    key: "/keelson/backup/schedule",
    what: "the backup schedule",
    command: "keelson backup schedule --every 6h",
  },
  continuous: {
    key: "/keelson/backup/continuous",
    what: "the continuous backup's configuration",
    command: "keelson backup continuous",
  },
} as const satisfies Record<string, SealedSettings>;
/** Exists while the operator wants no default schedule. It is not sealed, so it outlasts a change of the cluster's keys. */
const offKey = "/keelson/backup/off";
const runsPrefix = "/keelson/backup/runs/";

export class ScheduleStore {
  readonly #client: ScheduleClient;
  readonly #key: Buffer;
  readonly #defaultSchedule: () => BackupSchedule | undefined;

  constructor(client: ScheduleClient, key: Buffer, defaultSchedule: () => BackupSchedule | undefined) {
    this.#client = client;
    this.#key = key;
    this.#defaultSchedule = defaultSchedule;
  }

  /**
   * Returns the schedule in effect: the operator's, or else the default. Throws AppError `backup.schedule-unreadable` after a
   * restore without the cluster's keys, unless the default can stand in.
   */
  async read(): Promise<BackupSchedule | undefined> {
    const { entry } = await this.#client.get(sealedSettings.schedule.key);
    if (entry === undefined)
      return (await this.#client.get(offKey)).entry === undefined ? this.#defaultSchedule() : undefined;
    let stored: BackupSchedule;
    try {
      stored = this.#decrypt(sealedSettings.schedule, entry) as BackupSchedule;
    } catch (error) {
      const fallback = this.#defaultSchedule();
      if (fallback === undefined) throw error;
      return { ...fallback, warning: messageOf(error) };
    }
    const passphrase =
      stored.isPlain === true || stored.passphrase !== undefined ? undefined : this.#defaultSchedule()?.passphrase;
    if (passphrase === undefined) return stored;
    const warning = `scheduled backups are now encrypted, and a restore needs /etc/kubernetes/pki/${backupPassphraseFile}; keep a copy of it away from the cluster, and then set the schedule again`;
    return { ...stored, passphrase, warning };
  }

  /** The two words remove the operator's schedule. Until that is done it stays in effect, so an interruption changes nothing. */
  async write(schedule: BackupSchedule | "default" | "off"): Promise<void> {
    if (typeof schedule === "object") return this.#seal(sealedSettings.schedule, schedule);
    const { entry } = await this.#client.get(offKey);
    // A conflict means that another command has just made the same change.
    if (schedule === "off" && entry === undefined) await this.#put(offKey, "true", 0);
    if (schedule === "default" && entry !== undefined) await this.#client.delete(offKey, entry.modRevision);
    return this.#seal(sealedSettings.schedule, undefined);
  }

  /** Throws AppError `backup.schedule-unreadable` after a restore without the cluster's keys. */
  readContinuous(): Promise<ContinuousSettings | undefined> {
    return this.#open(sealedSettings.continuous);
  }

  /** Undefined turns the continuous backup off. */
  writeContinuous(settings: ContinuousSettings | undefined): Promise<void> {
    return this.#seal(sealedSettings.continuous, settings);
  }

  /**
   * Call before the seed is replaced. Settings that cannot be decrypted were already re-encrypted by another control
   * plane.
   */
  async sealAgain(newSeed: string): Promise<void> {
    for (const sealed of Object.values(sealedSettings)) {
      try {
        // The write is conditional on this read, or it would bring back settings that a user has just changed.
        const { entry } = await this.#client.get(sealed.key);
        if (entry === undefined) continue;
        const over = { secret: sealingKey(newSeed, keyPurpose), revision: entry.modRevision };
        await this.#replace(sealed, this.#decrypt(sealed, entry), over);
      } catch (error) {
        if (!(error instanceof AppError && error.code === "backup.schedule-unreadable")) throw error;
      }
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

  async #open<T>(sealed: SealedSettings): Promise<T | undefined> {
    const { entry } = await this.#client.get(sealed.key);
    return entry && (this.#decrypt(sealed, entry) as T);
  }

  #decrypt({ what, command }: SealedSettings, entry: StoreEntry): object {
    try {
      return JSON.parse(open(Buffer.from(entry.value).toString(), this.#key)) as object;
    } catch (error) {
      const text = `${what} was sealed with keys that this cluster lacks; set it again: ${command} --to LOCATION`;
      throw new AppError("backup.schedule-unreadable", text, { cause: error });
    }
  }

  async #seal(sealed: SealedSettings, settings: object | undefined): Promise<void> {
    const revision = (await this.#client.get(sealed.key)).entry?.modRevision ?? 0;
    await this.#replace(sealed, settings, { secret: this.#key, revision });
  }

  async #replace(
    { key, what }: SealedSettings,
    settings: object | undefined,
    { secret, revision }: { readonly secret: Buffer; readonly revision: number },
  ): Promise<void> {
    const isDone =
      settings === undefined
        ? revision === 0 || (await this.#client.delete(key, revision)).ok
        : await this.#put(key, seal(Buffer.from(JSON.stringify(settings)), secret), revision);
    if (!isDone)
      throw new AppError("backup.schedule-conflict", `${what} was changed concurrently; check it and try again`);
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

/** The key is derived from the seed of the NATS system user: only control planes have it, and an encrypted backup carries it. */
const keyPurpose = "backup schedule";

/** The schedule store through this machine's member, on a connection that stays open between calls. */
export class OwnScheduleStore {
  readonly #files: MachineFiles;
  readonly #client: KeptStoreClient;

  constructor(files: MachineFiles, address: string) {
    this.#files = files;
    this.#client = new KeptStoreClient(() => ({
      hosts: [address],
      tls: {
        ca: this.#read("etcd/ca.crt"),
        certificate: this.#read("etcd/healthcheck-client.crt"),
        key: this.#read("etcd/healthcheck-client.key"),
      },
    }));
  }

  async call<T>(use: (store: ScheduleStore) => Promise<T>): Promise<T> {
    const key = sealingKey(this.#read(natsSeedFile("system")), keyPurpose);
    return this.#client.call((client) => use(new ScheduleStore(client, key, () => defaultSchedule(this.#files))));
  }

  close(): void {
    this.#client.close();
  }

  #read(name: string): string {
    const path = this.#files.pki(name);
    try {
      return readFileSync(path, "utf8");
    } catch (error) {
      throw fileError(`read ${path}`, error);
    }
  }
}

/** For a single use, with the certificates as they are now. */
export function withScheduleStore<T>(
  files: MachineFiles,
  address: string,
  use: (store: ScheduleStore) => Promise<T>,
): Promise<T> {
  const own = new OwnScheduleStore(files, address);
  return own.call(use).finally(() => own.close());
}
