// What `keelson upgrade --all`, `reconfigure --all` and `reboot --all` share: their flags, and the coordinator with its backup.
import { join } from "node:path";
import { backupSourceFlags } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { type Change, rollBackRollout, rollOut, type RolloutRequest } from "@keelson/lifecycle";
import { type FlagFile, loadSettings, machineFiles, rolloutPorts, type VerifiedPackage } from "@keelson/machine";
import type { FlagSpec, FlagValues } from "@keelson/process";
import type { CommandContext } from "../../command.ts";
import { backupCommand } from "../backup.ts";

export const rolloutFlags = {
  all: { kind: "bool", default: false, help: "change all machines, one at a time; run it as root on a control plane" },
  skip: { kind: "list", default: [], help: "with --all: machines to leave as they are" },
  drain: { kind: "bool", default: false, help: "with --all: evict each node's pods before it restarts" },
  backup: {
    kind: "string",
    default: undefined,
    help: "with --all: file, directory or S3 prefix for the backup that is taken first (default: /var/lib/keelson/before-rollout.db)",
  },
  ...backupSourceFlags,
  "min-ready": {
    kind: "duration",
    default: 10_000,
    help: "with --all: how long a machine's processes must keep running before the next machine begins",
  },
  timeout: {
    kind: "duration",
    default: 300_000,
    help: "with --all: how long to wait for a drain, or for machines to be healthy",
  },
  "on-failure": {
    kind: "string",
    default: "rollback",
    oneOf: ["rollback", "pause"],
    help: "with --all: roll back all machines, or only the one that failed and pause",
  },
  rollback: { kind: "bool", default: false, help: "with --all: roll back the unfinished change" },
} as const satisfies FlagSpec;

/** The coordinator's limit for one machine allows for this much. */
const minReadyMsMax = 10 * 60_000;

type Values = FlagValues<typeof rolloutFlags> & { readonly root: string; readonly "dry-run": boolean };

export type RolloutCommand = {
  readonly kind: Change["kind"];
  /** A reboot takes no backup and is not rolled back, so it has fewer flags. */
  readonly values: Pick<Values, "root" | "dry-run" | "skip" | "drain" | "min-ready" | "timeout"> & Partial<Values>;
  /** Undefined with `--rollback` or `--cancel`. */
  readonly change: Change | undefined;
  readonly packages?: readonly VerifiedPackage[];
  readonly flagFiles?: readonly FlagFile[];
  readonly allowsDowngrade?: boolean;
};

/** Throws AppError `cli.usage` for a flag that would have no effect. `ofAll`: the command's further flags that need `--all`. */
export function checkRolloutFlags(values: Values, given: ReadonlySet<string>, ofAll: readonly string[] = []): void {
  const needsAll = [...Object.keys(rolloutFlags), ...ofAll].find((name) => name !== "all" && given.has(name));
  if (!values.all && needsAll !== undefined) throw new AppError("cli.usage", `--${needsAll} needs --all`);
  const ofRollback = ["all", "rollback", "root", "skip", "min-ready", "dry-run"];
  const other = [...given].find((name) => !ofRollback.includes(name));
  if (values.rollback && other !== undefined) throw new AppError("cli.usage", `--rollback takes no --${other}`);
  checkMinReady(values["min-ready"]);
}

/** Throws AppError `cli.usage`. */
export function checkMinReady(ms: number): void {
  if (ms > minReadyMsMax) throw new AppError("cli.usage", "--min-ready can be 10m at most");
}

export async function runRollout(command: RolloutCommand, context: CommandContext): Promise<number> {
  const { kind, values, change, packages = [], flagFiles = [], allowsDowngrade = false } = command;
  const files = machineFiles(values.root);
  const { dataDir } = files.layout;
  const say = (text: string): void => context.out(`[${kind}] ${text}\n`);
  const backUp = async (): Promise<void> => {
    const passedOn = (Object.keys(backupSourceFlags) as (keyof typeof backupSourceFlags)[]).flatMap((flag) =>
      values[flag] === undefined ? [] : `--${flag}=${values[flag]}`,
    );
    const words = ["--data-dir", dataDir, ...passedOn, "--", values.backup ?? join(dataDir, "before-rollout.db")];
    await backupCommand.run(words, { ...context, out: (text) => say(text.trimEnd()) });
  };
  const ports = rolloutPorts(files, { packages, flagFiles, backUp, drainTimeoutMs: values.timeout, say });
  const ownName = loadSettings(files.settings).name;
  const request: RolloutRequest = {
    holder: `${ownName} (process ${process.pid})`,
    ownName,
    skip: values.skip,
    drains: values.drain,
    allowsDowngrade,
    onFailure: values["on-failure"] === "pause" ? "pause" : "rollback",
    isDryRun: values["dry-run"],
    minReadyMs: values["min-ready"],
    timeoutMs: values.timeout,
  };
  await (change === undefined ? rollBackRollout(ports, kind, request) : rollOut(ports, change, request));
  return 0;
}
