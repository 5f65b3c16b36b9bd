// `keelson restore` on a machine: from a backup, or from the machine's own data when the other control planes are lost.
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { openLmdbStorage } from "@keelson/adapters/lmdb";
import { lastWrittenMs } from "@keelson/adapters/node";
import { backupSourceFlags, type FetchedSource } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { clockWaitMs, recoveryRevision } from "@keelson/etcd";
import {
  type BackupOrigin,
  findSettings,
  goOnAlone,
  machineFiles,
  type MachineFiles,
  machineOf,
  type MachineSettings,
  newMachineFlags,
  reconfigureFlags,
  type Restored,
  restoreMachine,
  withExtraArgs,
} from "@keelson/machine";
import { flagsHelp, type FlagSpec, type FlagValues, parseFlags } from "@keelson/process";
import { openState, recoveryRevisionBump } from "@keelson/service-store";
import { layoutOf, usualDataDir } from "@keelson/supervisor";
import type { CommandContext } from "../../command.ts";
import { printable } from "../../history/output.ts";
import { withPreviousStoreEncrypted } from "../../previous-store.ts";
import { incomingKeyring, keyringFileFlag, readObjects } from "../../restored-keyring.ts";
import { describePoint, momentFlags, skipHistoryFlag, withBackup } from "../../with-backup.ts";
import { ignoreClockFlag, restoreMember, skipHashCheckFlag } from "../snapshot.ts";

export const machineRestoreFlags = {
  ...newMachineFlags,
  "remove-extra-args": reconfigureFlags["remove-extra-args"],
  ...backupSourceFlags,
  ...keyringFileFlag,
  ...momentFlags,
  ...skipHistoryFlag,
  ...skipHashCheckFlag,
  ...ignoreClockFlag,
  "force-new-cluster": {
    kind: "bool",
    default: false,
    help: "recover from this machine's own data, without a backup, when the other control planes are permanently lost",
  },
  json: { kind: "bool", default: false, help: "print one JSON object instead of text" },
} as const satisfies FlagSpec;

export const machineRestoreHelp = `On a control plane, or on a new machine if the backup includes the cluster's keys, the cluster restarts with this machine as its
only control plane. The restore is rejected while another control plane is running, and is rolled back if it fails. The files that the
cluster's flags name come from the backup; --extra-args and --remove-extra-args change those flags.

${flagsHelp(machineRestoreFlags)}`;

/** Unless a flag decides, the restore is for a machine, except where only a local cluster exists. */
export function isForMachine(argv: readonly string[]): boolean {
  const asks = (name: string): boolean => argv.some((word) => new RegExp(`^--?${name}(=|$)`).test(word));
  if (asks("root") || asks("force-new-cluster")) return true;
  if (asks("data-dir")) return false;
  return existsSync(machineFiles().settings) || !existsSync(layoutOf(resolve(usualDataDir)).clusterFile);
}

export async function restoreOnMachine(argv: readonly string[], context: CommandContext): Promise<number> {
  const parsed = parseFlags(machineRestoreFlags, { argv, env: context.env });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  const { values, given } = parsed;
  const {
    root,
    "force-new-cluster": isForced,
    "skip-hash-check": skipHashCheck,
    "ignore-clock": ignoresClock,
  } = values;
  const [location, ...more] = parsed.positional;
  if (more.length > 0 || (location === undefined) !== isForced)
    throw new AppError("cli.usage", isForced ? "--force-new-cluster takes no backup" : "specify one backup");
  if (isForced && Object.keys(momentFlags).some((flag) => given.has(flag)))
    throw new AppError(
      "cli.usage",
      "--force-new-cluster goes on with the newest data; --to and --timeline need a backup",
    );
  if (isForced && given.has("keyring-file")) throw new AppError("cli.usage", "--keyring-file needs a backup");
  const files = machineFiles(root);
  const present = findSettings(files.settings);
  const isNew = present === undefined || (present.operation?.kind === "restore" && !present.operation.previous);
  if (!isNew) requireOwnSettings(present, values, given);
  const say = (text: string): void => (values.json ? undefined : context.out(`[restore] ${text}\n`));
  const change = (settings: MachineSettings): MachineSettings => withExtraArgs(settings, values);
  const fromBackup = (backup: FetchedSource): Promise<Restored> => {
    const { name, manifest, point } = backup;
    const origin = manifest?.isLocal === true ? undefined : (manifest as BackupOrigin | undefined);
    for (const warning of backup.warnings) context.err(`warning: ${warning}\n`);
    const made = manifest === undefined ? "" : `, made at ${manifest.createdAt}`;
    say(`verified ${name}${point === undefined ? made : `: ${describePoint(point)}`}`);
    return restoreMachine(
      files,
      async ({ peerUrl, ...member }) => {
        await restoreMember(backup, {
          ...member,
          advertisePeerUrls: [peerUrl],
          skipHashCheck,
          ignoresClock,
          stopsParent: true,
        });
      },
      {
        origin,
        keyring: incomingKeyring(manifest, values["keyring-file"]),
        machine: isNew && origin !== undefined ? machineOf(values, "control-plane") : undefined,
        change,
        readObjects,
        ignored: values["ignore-preflight-errors"],
        say,
      },
    );
  };
  const restoring =
    location === undefined
      ? goOnAlone(files, {
          say,
          change,
          ignored: values["ignore-preflight-errors"],
          ...clockCheck(files, ignoresClock),
        })
      : withBackup({ location, values, env: context.env }, fromBackup);
  const restored = await withPreviousStoreEncrypted(files, await restoring);
  for (const warning of restored.warnings) context.err(`warning: ${warning}\n`);
  context.out(values.json ? `${JSON.stringify(restored, null, 2)}\n` : restoreSummary(restored));
  return 0;
}

/** A machine of a cluster keeps its settings, so a flag may only repeat them. Throws AppError `cli.usage`. */
function requireOwnSettings(
  settings: MachineSettings,
  values: FlagValues<typeof newMachineFlags>,
  given: ReadonlySet<string>,
): void {
  const address = values["apiserver-advertise-address"] ?? settings.address;
  const wanted = machineOf({ ...values, "apiserver-advertise-address": address }, "control-plane");
  const fields = {
    "apiserver-advertise-address": "address",
    "apiserver-bind-port": "apiPort",
    "node-ipv6": "ipv6Address",
    "node-name": "name",
    "node-labels": "labels",
    "node-taints": "taints",
    "cri-socket": "criSocket",
  } as const;
  for (const [flag, field] of Object.entries(fields))
    if (given.has(flag) && !isDeepStrictEqual(wanted[field], settings[field]))
      throw new AppError(
        "cli.usage",
        `--${flag} differs from this machine's setting, which a restore keeps; leave it out`,
      );
}

/** The store would refuse a wrong clock too, but only the timeout of its start would show that. */
export function clockCheck(files: MachineFiles, ignoresClock: boolean): Parameters<typeof goOnAlone>[1] {
  const checkOwnData = async (dataDir: string): Promise<void> => {
    const storage = openLmdbStorage({ directory: join(dataDir, "data") });
    try {
      const { revision } = await openState({ storage });
      const nowMs = Date.now() + clockWaitMs(revision, Date.now());
      const writtenMs = lastWrittenMs(files.layout.data("store"));
      recoveryRevision(revision, { nowMs, writtenMs, isIgnored: ignoresClock }, recoveryRevisionBump);
    } finally {
      await storage.close();
    }
  };
  return { ignoresClock, checkOwnData };
}

export function restoreSummary({ join: joinLines, before, leftToDo }: Restored): string {
  const steps = leftToDo.map((step) => `  - ${step.split("\n").map(printable).join("\n      ")}\n`).join("");
  return `The cluster runs with this machine as its only control plane.${before === "" ? "" : ` Its previous store is in ${before}`}

To add a control plane, run this on the machine (after keelson reset, if it was a control plane before):

  ${joinLines.controlPlane}

To add a worker:

  ${joinLines.worker}
${steps === "" ? "" : `\nLeft to do:\n\n${steps}`}`;
}
