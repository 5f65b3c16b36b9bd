// A member's recent repairs, in `repairs.json` of its data directory. They are reported, and they show a failing disk.
import { AppError } from "@keelson/base";
import type { Clock, Disk, Telemetry } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import { checkedJson, hasValidChecksum, isDiskFull } from "@keelson/replication";
import { readFields } from "../read-fields.ts";
import { type RepairKind, repairKinds } from "./damage-note.ts";
import { repairsKeptMax, repairsMax, repairWindowMs, valueRepairsMax } from "./limits.ts";

export const repairHistoryFile = "repairs.json";

export type Repair = { readonly kind: RepairKind; readonly cause: string; readonly atMs: number };

type Stored = { readonly repairs: readonly Repair[]; readonly isDiskFailing?: boolean };

export type RepairHistoryOptions = {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly dataDir: string;
};

export class RepairHistory {
  readonly #options: RepairHistoryOptions;
  readonly #path: string;
  #stored: Stored = { repairs: [] };

  constructor(options: RepairHistoryOptions) {
    this.#options = options;
    this.#path = `${options.dataDir}/${repairHistoryFile}`;
  }

  /** The oldest comes first. */
  get repairs(): readonly Repair[] {
    return this.#stored.repairs;
  }

  /** Reads the file, and starts the metrics with what it has. */
  async open(): Promise<void> {
    await this.#read();
    for (const kind of repairKinds) this.#counter.add(0, { kind });
    for (const repair of this.repairs) this.#count(repair);
  }

  /** Throws AppError `store.disk-failing` once `admit` has. */
  requireSoundDisk(): void {
    if (this.#stored.isDiskFailing !== true) return;
    const what = `the disk of ${this.#options.dataDir} is failing: this member was damaged again and again within an hour`;
    const remedy = `replace the disk, and start the member with an empty directory. To go on with this disk, remove ${this.#path}`;
    throw new AppError("store.disk-failing", `${what}; ${remedy}`);
  }

  /** Call it before a repair. Throws AppError `store.disk-failing` if that would be one too many. */
  async admit(kind: RepairKind): Promise<void> {
    await this.#read();
    const nowMs = this.#options.clock.wallMs();
    const isValue = kind === "value";
    const isAlike = (repair: Repair): boolean => (repair.kind === "value") === isValue;
    const recent = this.repairs.filter((repair) => isAlike(repair) && Math.abs(nowMs - repair.atMs) < repairWindowMs);
    if (recent.length >= (isValue ? valueRepairsMax : repairsMax))
      await this.#write({ ...this.#stored, isDiskFailing: true });
    this.requireSoundDisk();
  }

  async record(kind: RepairKind, cause: string): Promise<void> {
    const repair = { kind, cause, atMs: Math.round(this.#options.clock.wallMs()) };
    this.#count(repair);
    await this.#write({ repairs: [...this.repairs, repair].slice(-repairsKeptMax) });
  }

  /** A damaged history is an empty one. */
  async #read(): Promise<void> {
    const fields = await readFields(this.#options.disk, this.#path);
    const { repairs, isDiskFailing } = fields;
    const isSound = Array.isArray(repairs) && hasValidChecksum(fields);
    this.#stored = isSound ? { repairs: repairs as Repair[], isDiskFailing: isDiskFailing === true } : { repairs: [] };
  }

  /** A full disk must not keep a repair from being done. */
  async #write(stored: Stored): Promise<void> {
    this.#stored = stored;
    await writeAtomically(this.#options.disk, { path: this.#path, text: checkedJson(stored) }).catch(
      (error: unknown) => {
        if (!isDiskFull(error)) throw error;
      },
    );
  }

  #count({ kind, atMs }: Repair): void {
    this.#counter.add(1, { kind });
    this.#options.telemetry.metrics
      .gauge("keelson_store_last_repair_timestamp_seconds", "When this member last repaired its files.")
      .set(atMs / 1000);
  }

  get #counter(): ReturnType<Telemetry["metrics"]["counter"]> {
    return this.#options.telemetry.metrics.counter(
      "keelson_store_repairs_total",
      "Repairs of this member's files, by kind.",
    );
  }
}
