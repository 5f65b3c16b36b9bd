// What `keelson init` tells the owner of a new cluster about its backups. It names files, and never shows the passphrase.
import { backupPassphraseFile, type MachineFiles } from "@keelson/machine";
import { defaultBackupDirectory } from "@keelson/machine/backup";

export type BackupAdvice = {
  /** Where each control plane saves the default backups. */
  readonly directory: string;
  readonly passphraseFile: string;
  /** Several lines for a terminal. */
  readonly advice: string;
};

export function backupAdvice(files: MachineFiles): BackupAdvice {
  const directory = defaultBackupDirectory(files);
  const passphraseFile = files.pki(backupPassphraseFile);
  const advice = `The cluster backs itself up twice a day, encrypted, to ${directory}. Copy this file now, and keep it
away from the machines, because no backup can be restored without it:

  ${passphraseFile}

To survive the loss of all control planes, also copy the backups elsewhere, or run keelson backup schedule --to LOCATION.`;
  return { directory, passphraseFile, advice };
}
