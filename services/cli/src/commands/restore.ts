// `keelson restore`: restores a local cluster from a backup. On a machine it delegates to machine/restore.ts.
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { backupSourceFlags } from "@keelson/backup";
import { AppError } from "@keelson/base";
import {
  addToKeyringFile,
  type Keyring,
  keyringFileName,
  mergeKeyrings,
  readKeyring,
} from "@keelson/components/encryption";
import { clearCluster, restoreCluster, userEncryptionConfigOf } from "@keelson/local";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { layoutOf } from "@keelson/supervisor";
import { usageError } from "../arguments.ts";
import type { Command } from "../command.ts";
import { isRunning } from "../is-running.ts";
import { incomingKeyring, keyringFileFlag, readObjects } from "../restored-keyring.ts";
import { describePoint, momentFlags, skipHistoryFlag, withBackup } from "../with-backup.ts";
import { isForMachine, machineRestoreFlags, machineRestoreHelp, restoreOnMachine } from "./machine/restore.ts";
import { dataDirFlag } from "./running.ts";
import { ignoreClockFlag, restoreMember, skipHashCheckFlag } from "./snapshot.ts";

const flags = {
  ...dataDirFlag,
  ...backupSourceFlags,
  ...keyringFileFlag,
  ...momentFlags,
  ...skipHistoryFlag,
  ...skipHashCheckFlag,
  ...ignoreClockFlag,
} as const satisfies FlagSpec;

export const restoreCommand: Command = {
  name: "restore",
  summary: "restore a cluster from a backup",
  help: `keelson restore BACKUP: restore a cluster from a backup written by keelson backup or etcdctl snapshot save. BACKUP is a file, an S3
object, or a directory or S3 prefix. Of single backups the newest is used; a continuous backup is restored --to any moment.

A local cluster must be down. It keeps its certificates, ports and nodes, and its previous state stays in the data directory.

${flagsHelp(flags)}

${machineRestoreHelp}`,
  flags: { ...flags, ...machineRestoreFlags },
  run: async (argv, context) => {
    if (isForMachine(argv)) return restoreOnMachine(argv, context);
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const { values } = parsed;
    const [location, ...more] = parsed.positional;
    if (location === undefined || more.length > 0) throw usageError("specify one backup");
    const dataDir = resolve(values["data-dir"]);
    const skipHashCheck = values["skip-hash-check"];
    if (await isRunning(dataDir))
      throw new AppError("cli.already-running", `a cluster runs on ${dataDir}; first: keelson down`);
    let revision = 0;
    const old = await withBackup({ location, values, env: context.env }, async (backup) => {
      for (const warning of backup.warnings) context.err(`warning: ${warning}\n`);
      if (backup.point !== undefined) context.out(`restoring ${describePoint(backup.point)}\n`);
      const keyring = incomingKeyring(backup.manifest, values["keyring-file"]);
      await clearCluster(dataDir);
      const nowMs = Date.now();
      return restoreCluster(dataDir, async ({ peerUrl, ...member }) => {
        revision = await restoreMember(backup, {
          ...member,
          advertisePeerUrls: [peerUrl],
          skipHashCheck,
          nowMs,
          ignoresClock: values["ignore-clock"],
        });
        if (member.name === member.initialCluster.at(-1)?.name)
          await adoptKeys(dataDir, { keyring, memberDir: member.dataDir });
      });
    });
    context.out(`restored at revision ${revision}; start it with keelson up\n`);
    if (old.length > 0) context.out(`the previous state can be deleted:\n${old.map((path) => `  ${path}\n`).join("")}`);
    return 0;
  },
};

/** Adds the backup's keys to the cluster's. Throws AppError `backup.undecryptable` if the objects would still be unreadable. */
async function adoptKeys(
  dataDir: string,
  { keyring, memberDir }: { readonly keyring: Keyring; readonly memberDir: string },
): Promise<void> {
  const file = layoutOf(dataDir).pki(keyringFileName);
  const merged = mergeKeyrings(readKeyring(file), keyring);
  // A store from `keelson store up` has no keys, and its clients decrypt their own values.
  if (merged.keys.length === 0) return;
  const configuration = userEncryptionConfigOf(dataDir);
  const { problems } = await readObjects(
    memberDir,
    configuration === undefined ? undefined : readFileSync(configuration),
    merged,
  );
  if (problems.length > 0)
    throw new AppError(
      "backup.undecryptable",
      `${problems.join("; ")}. Name their cluster's pki/${keyringFileName} with --keyring-file FILE, or first give this cluster their configuration with keelson up --extra-args apiserver.encryption-provider-config=FILE`,
    );
  addToKeyringFile(file, keyring);
}
