// Log rotation. Processes keep their log files open in append mode, so a full file is copied and truncated, as with
// logrotate's copytruncate.
import {
  appendFileSync,
  closeSync,
  copyFileSync,
  existsSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
} from "node:fs";
import { join } from "node:path";

/** Of one file; a process that logs has up to `1 + olderFiles` of them. */
const logBytesMax = 10 * 1024 * 1024;
export const olderFiles = 3;
const checkEveryMs = 10_000;

/** Rotates every `*.log` in these folders until the returned function is called. */
export function keepLogsSmall(folders: readonly string[]): () => void {
  const timer = setInterval(() => {
    for (const folder of new Set(folders)) rotateFull(folder);
  }, checkEveryMs).unref();
  return () => clearInterval(timer);
}

export function rotateFull(folder: string, bytesMax = logBytesMax): void {
  if (!existsSync(folder)) return;
  for (const name of readdirSync(folder)) {
    const file = join(folder, name);
    if (name.endsWith(".log") && (statSync(file, { throwIfNoEntry: false })?.size ?? 0) > bytesMax) rotate(file);
  }
}

function rotate(file: string): void {
  const older = (n: number): string => `${file}.${n}`;
  try {
    for (let n = olderFiles; n > 1; n--) if (existsSync(older(n - 1))) renameSync(older(n - 1), older(n));
    copyFileSync(file, older(1));
    empty(file, older(1));
  } catch {
    // The disk is probably full: old logs are deleted, and the next check tries again.
    for (let n = 1; n <= olderFiles; n++) rmSync(older(n), { force: true });
  }
}

/** Also copies what was written during the copy. Only a line written just before the truncation can be lost. */
function empty(file: string, copy: string): void {
  const log = openSync(file, "r+");
  try {
    const piece = Buffer.alloc(64 * 1024);
    for (let at = statSync(copy).size; ;) {
      const length = readSync(log, piece, 0, piece.length, at);
      if (length === 0) break;
      appendFileSync(copy, piece.subarray(0, length));
      at += length;
    }
    ftruncateSync(log, 0);
  } finally {
    closeSync(log);
  }
}
