// Runs a shipper and its maintenance until the scope stops, and says how they are doing. Machines, local clusters and the
// standalone store all use this.
import { backoffMs, formatDuration, messageOf } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import { lagWarningMs, noticeMs, retryMsMax, shipEveryMs, maintenanceEveryMs, maintenanceRetryMs } from "./limits.ts";
import { Shipper, type ShipperOptions } from "./shipper.ts";
import { Maintenance, type MaintenanceOptions } from "./maintenance.ts";

export type ContinuousBackupOptions = Omit<ShipperOptions & MaintenanceOptions, "onNotice">;

export type ContinuousStatus = {
  readonly state: "starting" | "shipping" | "standby";
  /** The last revision at the location. */
  readonly revision: number;
  readonly lagMs: number;
  readonly warnings: readonly string[];
  /** The warnings that mean a gap in the protection, without figures that change. */
  readonly failures: readonly string[];
  /** Whether the backup has read its newest base and the segments after it back. */
  readonly isChecked: boolean;
  /** One line with the location, and what that check found. */
  readonly summary: string;
};

/** One failure may be a leader change. */
const silentMaintenanceFailuresMax = 2;
const noticesMax = 5;
/** At a stop, a longer backlog is left to the next shipper. */
const lastStepsMax = 8;

export class ContinuousBackup {
  readonly #options: ContinuousBackupOptions;
  readonly #shipper: Shipper;
  readonly #maintenance: Maintenance;
  #notices: readonly { readonly text: string; readonly atMs: number }[] = [];
  #shipProblem: string | undefined;
  #maintenanceProblem: string | undefined;
  #maintenanceFailures = 0;
  #maintenanceDueMs = -Infinity;

  constructor(options: ContinuousBackupOptions) {
    const onNotice = (text: string): void => {
      const others = this.#notices.filter((notice) => notice.text !== text);
      this.#notices = [...others, { text, atMs: options.clock.monoMs() }].slice(-noticesMax);
    };
    this.#options = options;
    this.#shipper = new Shipper({ ...options, onNotice });
    this.#maintenance = new Maintenance(this.#shipper, { ...options, onNotice });
  }

  /** When the scope stops, the last revisions are still shipped. */
  start(scope: Scope): void {
    scope.run("ship", (own) => this.#ship(own));
    scope.run("maintenance", (own) => this.#maintain(own));
  }

  status(): ContinuousStatus {
    const { clock, repository } = this.#options;
    const { revision, lagMs, isStandingBy, hasBase, position } = this.#shipper;
    const warnings = this.#notices.filter(({ atMs }) => clock.monoMs() - atMs < noticeMs).map(({ text }) => text);
    const subject = `the continuous backup to ${repository.storage.locate("")}`;
    const isBehind = lagMs > (isStandingBy ? lagWarningMs.standby : lagWarningMs.shipping);
    if (isBehind)
      warnings.unshift(
        `${subject} is ${formatDuration(1000 * Math.floor(lagMs / 1000))} behind: ${this.#reasonOfLag()}`,
      );
    else if (this.#maintenanceFailures > silentMaintenanceFailuresMax)
      warnings.unshift(`${subject} cannot take a base snapshot, merge or remove files: ${this.#maintenanceProblem}`);
    const state = isStandingBy ? "standby" : position !== undefined && hasBase ? "shipping" : "starting";
    const { checked, rivals } = this.#maintenance;
    if (state === "shipping" && rivals.length > 0)
      warnings.push(
        `${subject} shares its location with timeline ${rivals.join(" and ")}, which this cluster does not replace, so a restore needs --timeline; stop the other's backup, and set this one again with --claim-location`,
      );
    const problems = state === "shipping" ? (checked?.problems ?? []) : [];
    warnings.push(...problems.map((problem) => `a cluster restored from ${subject} would not work: ${problem}`));
    const failures = [
      ...(isBehind ? [`${subject} is behind`] : []),
      ...(this.#maintenanceFailures > silentMaintenanceFailuresMax ? [`${subject} cannot maintain its files`] : []),
      ...(problems.length > 0 ? [`a cluster restored from ${subject} would not work`] : []),
    ];
    const summary = `${repository.storage.locate("")}: ${this.#findings(state)}`;
    return {
      state,
      revision,
      lagMs,
      warnings,
      failures,
      isChecked: state === "shipping" && checked !== undefined,
      summary,
    };
  }

  #findings(state: ContinuousStatus["state"]): string {
    const { checked } = this.#maintenance;
    if (state === "standby") return "another control plane ships and checks it";
    if (state === "starting" || checked === undefined) return "not checked yet";
    const ago = formatDuration(1000 * Math.floor((this.#options.clock.monoMs() - checked.atMs) / 1000));
    const proof = checked.isProved
      ? "intact and of one past"
      : "intact, but some files have no hashes that prove one past";
    return `checked ${ago} ago: the base at revision ${checked.from} and the changes up to ${checked.to} are ${proof}`;
  }

  #reasonOfLag(): string {
    if (this.#shipProblem !== undefined) return this.#shipProblem;
    const { position, hasBase } = this.#shipper;
    if (position !== undefined && !hasBase) return this.#maintenanceProblem ?? "its base snapshot is being written";
    return "the location is slow, or the store has no leader";
  }

  async #ship(scope: Scope): Promise<void> {
    const { clock } = this.#options;
    for (let failures = 0; !scope.stopped;) {
      const startMs = clock.monoMs();
      try {
        const hasMore = await this.#shipper.step();
        // After an outage, the location may have come back without its files.
        if (failures > 1) this.#maintenanceDueMs = -Infinity;
        failures = 0;
        this.#shipProblem = undefined;
        await scope.sleep(hasMore ? 0 : Math.max(0, startMs + shipEveryMs - clock.monoMs()));
      } catch (error) {
        this.#shipProblem = messageOf(error);
        await scope.sleep(backoffMs(++failures, 25, retryMsMax));
      }
    }
    try {
      for (let left = lastStepsMax; left > 0 && (await this.#shipper.step({ isLast: true }));) left--;
    } catch (error) {
      this.#shipProblem = messageOf(error);
    }
  }

  async #maintain(scope: Scope): Promise<void> {
    const { clock } = this.#options;
    for (; !scope.stopped; await scope.sleep(shipEveryMs)) {
      const { position, hasBase } = this.#shipper;
      const isUrgent = !hasBase && this.#maintenanceFailures === 0;
      if (position === undefined || (!isUrgent && clock.monoMs() < this.#maintenanceDueMs)) continue;
      try {
        await this.#maintenance.run();
        this.#maintenanceFailures = 0;
        this.#maintenanceProblem = undefined;
        this.#maintenanceDueMs = clock.monoMs() + maintenanceEveryMs;
      } catch (error) {
        this.#maintenanceProblem = messageOf(error);
        this.#maintenanceDueMs =
          clock.monoMs() + backoffMs(++this.#maintenanceFailures, maintenanceRetryMs.min, maintenanceRetryMs.max);
      }
    }
  }
}
