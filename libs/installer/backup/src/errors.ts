// Errors that several parts of this package raise, each with its cause and the next step.
import { AppError, messageOf } from "@keelson/base";

export function damaged(name: string, reason: string): AppError {
  return new AppError("backup.damaged", `${name} is damaged: ${reason}; copy it again, or use another backup`);
}

export const passphraseHint =
  "give the one it was written with in --passphrase-file or KEELSON_BACKUP_PASSPHRASE. By default that is a copy of its cluster's /etc/kubernetes/pki/backup-passphrase, or of pki/backup-passphrase in a local cluster's data directory";

export function needsPassphrase(name: string): AppError {
  return new AppError("backup.encrypted", `${name} is encrypted, and needs a passphrase; ${passphraseHint}`);
}

const remedies: Readonly<Record<string, string>> = {
  ENOSPC: "the disk is full; free some space or choose another location",
  EDQUOT: "the disk quota is used up; free some space or choose another location",
  ENOENT: "no such file or directory; check the path",
  ENOTDIR: "a part of the path is not a directory; check the path",
  EISDIR: "it is a directory; name a file",
  EACCES: "permission denied; check its owner and mode, or use sudo",
  EROFS: "the file system is read-only; choose another location",
};

/** Explains a failed system call. `action` is such as `write /backups/a.db`. Other errors are returned as they are. */
export function fileError(action: string, error: unknown): unknown {
  if (!(error instanceof Error) || !("syscall" in error)) return error;
  const reason = remedies[(error as NodeJS.ErrnoException).code ?? ""] ?? messageOf(error);
  return new AppError("backup.file-error", `cannot ${action}: ${reason}`, { cause: error });
}
