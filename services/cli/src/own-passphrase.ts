// The passphrase that a cluster has generated for its backups. Commands on that cluster use it unless they are given another.
import { accessSync, constants, existsSync } from "node:fs";
import { resolve } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { readPassphrase } from "@keelson/backup";
import { backupPassphraseFile, machineAt, machineFiles } from "@keelson/machine";
import { newBackupPassphrase } from "@keelson/machine/backup";
import { layoutOf, usualDataDir } from "@keelson/supervisor";

export type OwnPassphrase = { readonly file: string; readonly passphrase: string };

/** The flags with which commands name a cluster on this host. */
export type ClusterFlags = { readonly root?: string | undefined; readonly "data-dir"?: string | undefined };

/** Returns the file of the cluster that the flags name, or else of this host's, if this user can read it. */
export function findPassphraseFile({ root, "data-dir": dataDir }: ClusterFlags): string | undefined {
  const named = root === undefined ? dataDir : machineFiles(root).layout.dataDir;
  return [named ?? [], usualDataDir].flat().map(passphraseFileOf).find(isReadable);
}

/** A local cluster gets its passphrase with its first backup. Undefined on a machine that has none. */
export function ownPassphrase(dataDir: string): OwnPassphrase | undefined {
  const file = passphraseFileOf(dataDir);
  const isLocal = machineAt(resolve(dataDir)) === undefined && existsSync(layoutOf(dataDir).clusterFile);
  if (isLocal && !existsSync(file)) writeWhole(file, `${newBackupPassphrase()}\n`);
  const passphrase = existsSync(file) ? readPassphrase(file, {}) : undefined;
  return passphrase === undefined ? undefined : { file, passphrase };
}

/** For stderr, after a command has used the cluster's own passphrase. */
export function keepNote({ file }: OwnPassphrase): string {
  return `note: no restore is possible without the passphrase in ${file}; keep a copy of it away from the cluster\n`;
}

function passphraseFileOf(dataDir: string): string {
  return (machineAt(resolve(dataDir)) ?? layoutOf(resolve(dataDir))).pki(backupPassphraseFile);
}

function isReadable(file: string): boolean {
  try {
    accessSync(file, constants.R_OK);
    return true;
  } catch {
    return false;
  }
}
