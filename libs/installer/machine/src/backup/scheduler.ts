// Decides when this machine takes a scheduled backup. Machines compete for a record in the store by compare-and-swap: one
// record for S3, one per machine for a directory. Each measures on its monotonic clock how long the record has been unchanged,
// so a wrong wall clock costs at most one early backup when an agent starts.
import { messageOf } from "@keelson/base";
import type { Problem } from "../problem.ts";
import { claimLifeMs, pollMs, retryMs, silentPollsMax } from "./limits.ts";
import type { BackupSchedule, RunRecord, RunResult, ScheduleStore, StoredRun } from "./schedule-store.ts";

export type RunOutcome = Pick<RunResult, "ok" | "message">;

export type SchedulerPorts = {
  readonly machine: string;
  readonly monotonicMs: () => number;
  readonly wallMs: () => number;
  readonly withStore: (use: (store: ScheduleStore) => Promise<void>) => Promise<void>;
  /** Whether the default schedule's directory has no backup, as on a machine that was reset and has joined again. */
  readonly lacksDefaultBackup: () => boolean;
  /** Takes one backup. Never rejects. */
  readonly run: (signal: AbortSignal) => Promise<RunOutcome>;
};

type ActiveRun = { readonly abort: AbortController; readonly ended: Promise<void>; result: RunResult | undefined };

export class BackupScheduler {
  readonly #ports: SchedulerPorts;
  #seen: { readonly revision: number; readonly sinceMs: number } | undefined;
  #active: ActiveRun | undefined;
  #last: RunResult | undefined;
  #scheduleWarning: string | undefined;
  #failedPolls = 0;
  #pollProblem = "";
  #isStopped = false;

  constructor(ports: SchedulerPorts) {
    this.#ports = ports;
  }

  /** One step; it does not wait for the backup that it starts. Never rejects. Calls must not overlap. */
  async poll(): Promise<void> {
    try {
      await this.#ports.withStore((store) => this.#reconcile(store));
      this.#failedPolls = 0;
    } catch (error) {
      this.#failedPolls++;
      this.#pollProblem = messageOf(error);
    }
  }

  warnings(): readonly string[] {
    if (this.#failedPolls >= silentPollsMax) return [`scheduled backups cannot run: ${this.#pollProblem}`];
    const ofSchedule = this.#scheduleWarning === undefined ? [] : [this.#scheduleWarning];
    if (this.#last === undefined || this.#last.ok) return ofSchedule;
    const { machine, endedAtMs, message } = this.#last;
    return [
      ...ofSchedule,
      `the scheduled backup on ${machine} failed at ${new Date(endedAtMs).toISOString()}: ${message}`,
    ];
  }

  /** A backup that is due and was not taken leaves only older ones. */
  problems(): readonly Problem[] {
    const remedy = "This shows the last result and its cause:\n    keelson backup schedule";
    if (this.#failedPolls >= silentPollsMax)
      return [{ check: "Backup", message: "scheduled backups cannot run", remedy }];
    if (this.#last === undefined || this.#last.ok) return [];
    return [{ check: "Backup", message: `the last scheduled backup on ${this.#last.machine} has failed`, remedy }];
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#cancel();
  }

  async #reconcile(store: ScheduleStore): Promise<void> {
    const { machine } = this.#ports;
    const schedule = await store.read();
    this.#scheduleWarning = schedule?.warning;
    if (schedule === undefined) {
      this.#last = undefined;
      return this.#cancel();
    }
    const scope = schedule.location.kind === "s3" ? "cluster" : `machines/${machine}`;
    const stored = await store.readRun(scope);
    const record = stored.record?.scheduleId === schedule.id ? stored.record : undefined;
    const unchangedMs = this.#unchangedMs(stored);
    const write = (next: Omit<RunRecord, "scheduleId">): Promise<boolean> =>
      store.writeRun(scope, { ...next, scheduleId: schedule.id }, stored.revision);
    this.#last = record?.last;

    if (this.#active === undefined) {
      if (unchangedMs >= this.#waitMs(schedule, record) && (await write({ ...record, claimedBy: machine })))
        this.#start(schedule);
    } else if (record?.claimedBy !== machine) await this.#cancel();
    else if (this.#active.result === undefined) await write(record);
    else {
      const last = this.#active.result;
      if (!(await write({ last }))) return;
      this.#last = last;
      this.#active = undefined;
    }
  }

  #unchangedMs({ record, revision }: StoredRun): number {
    const nowMs = this.#ports.monotonicMs();
    if (this.#seen === undefined && record?.last !== undefined && record.claimedBy === undefined) {
      // Only the wall clock knows what passed before this agent started. A result from the future proves a wrong clock, and
      // counts as old: otherwise machines that restart often would never take a backup.
      const ageMs = this.#ports.wallMs() - record.last.endedAtMs;
      this.#seen = { revision, sinceMs: ageMs < -retryMs ? -Infinity : nowMs - Math.max(0, ageMs) };
    } else if (this.#seen?.revision !== revision) this.#seen = { revision, sinceMs: nowMs };
    return nowMs - this.#seen.sinceMs;
  }

  #waitMs({ everyMs, location, passphrase, isDefault = false }: BackupSchedule, record: RunRecord | undefined): number {
    if (record?.claimedBy !== undefined) return claimLifeMs;
    if (record?.last === undefined) return 0;
    // An upgraded cluster keeps its plain Secrets until the first encrypted backup, so that does not wait for the interval.
    if (record.last.ok && passphrase !== undefined && record.last.isEncrypted !== true) return pollMs;
    if (record.last.ok) return isDefault && this.#ports.lacksDefaultBackup() ? pollMs : everyMs;
    // The fault may be this machine's alone, so the others try first.
    const yields = location.kind === "s3" && record.last.machine === this.#ports.machine;
    return Math.min(everyMs, retryMs) * (yields ? 2 : 1);
  }

  #start({ passphrase }: BackupSchedule): void {
    if (this.#isStopped) return;
    const { machine, run, wallMs } = this.#ports;
    const abort = new AbortController();
    const finish = (outcome: RunOutcome): void => {
      active.result = { ...outcome, machine, endedAtMs: wallMs(), isEncrypted: passphrase !== undefined };
    };
    const active: ActiveRun = { abort, result: undefined, ended: run(abort.signal).then(finish) };
    this.#active = active;
  }

  async #cancel(): Promise<void> {
    const active = this.#active;
    this.#active = undefined;
    active?.abort.abort();
    await active?.ended;
  }
}
