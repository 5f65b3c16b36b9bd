// `keelson takeover --dry-run`: plans a takeover as if the control planes were lost, runs its checks, and changes nothing.
import { AppError } from "@keelson/base";
import { isSuperseded, type MachineSettings, obstacleToTakingOver, withoutOperation } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { isIgnored } from "../host/preflight.ts";
import { checkExtraArgs } from "../lifecycle/check-extra-args.ts";
import { machineFacts } from "../lifecycle/machine-facts.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { checkStandby } from "../standby/check-standby.ts";
import type { StandbyCheck } from "../standby/checks.ts";
import { hostsWithStore, storeAccess } from "../store/store-access.ts";

export type Rehearsal = {
  /** The worst result of the checks. */
  readonly result: StandbyCheck["result"];
  readonly checks: readonly StandbyCheck[];
  /** Sentences about what the checks do not cover. */
  readonly notes: readonly string[];
};

const worstFirst = ["failed", "unknown", "warning"] as const;

/** Throws the AppError with which a takeover would be rejected on this machine, whatever the other machines do. */
export async function rehearseTakeover(
  files: MachineFiles,
  change: (settings: MachineSettings) => MachineSettings,
  ignored: readonly string[],
): Promise<Rehearsal> {
  const present = loadSettings(files.settings);
  const machine = await machineFacts(files);
  const obstacle = obstacleToTakingOver(machine);
  if (obstacle !== undefined) throw new AppError(obstacle.code, obstacle.reason);
  const settings = change(withoutOperation(present));
  await checkExtraArgs(files, { wanted: settings, present, incoming: new Map() });
  const checks = (await checkStandby({ files, settings, introducesItself: false })).map((check) =>
    check.result === "failed" && isIgnored(check.name, ignored) ? { ...check, result: "warning" as const } : check,
  );
  const worst = worstFirst.find((one) => checks.some((check) => check.result === one)) ?? "passed";
  const notes: string[] = [];
  if (isSuperseded(machine))
    notes.push("The cluster was restored on another machine. This standby has none of the writes since then.");
  // Without an answer from its own store, this machine may also lack the certificates to ask others.
  const canAsk = checks.some(({ name, result }) => name === "Lag" && result !== "unknown");
  const running = canAsk ? await hostsWithStore(storeAccess(files, machine.otherControlPlanes)) : [];
  if (running.length > 0) notes.push(`A takeover is rejected as long as the cluster runs at ${running.join(", ")}.`);
  return { result: worst, checks, notes };
}
