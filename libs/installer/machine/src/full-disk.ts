// Lets the agent go on when a file of its own cannot be updated. The earlier content stays, and `keelson status` reports
// the disk.
import { messageOf } from "@keelson/base";

const codes: ReadonlySet<string | undefined> = new Set(["ENOSPC", "EDQUOT", "EROFS"]);

/** Throws any other error again. */
export function tolerateFullDisk(error: unknown): void {
  if (!codes.has((error as NodeJS.ErrnoException).code)) throw error;
  process.stderr.write(`going on without a write: ${messageOf(error)}\n`);
}

export function unlessDiskIsFull(write: () => void): void {
  try {
    write();
  } catch (error) {
    tolerateFullDisk(error);
  }
}
