// The rule for every file that a user names as a command's output: it replaces only an empty file, or one of its own kind.
// A slip of the shell's completion must not destroy a passphrase, a kubeconfig or a database.
import { closeSync, lstatSync, openSync, readSync } from "node:fs";
import { AppError, messageOf } from "@keelson/base";

export type OutputKind = {
  /** With its article: "a backup". */
  readonly name: string;
  /** `head` holds the file's first bytes, 4 KiB at most. */
  readonly matches: (head: Buffer, size: number) => boolean;
};

const headBytes = 4096;

/** Call it before the work begins. Throws AppError `cli.file-exists` if `path` holds anything else. */
export function requireReplaceable(path: string, kind: OutputKind): void {
  const obstacle = obstacleAt(path, kind);
  if (obstacle !== undefined)
    throw new AppError("cli.file-exists", `${path} ${obstacle}, so it was not replaced; name another file`);
}

function obstacleAt(path: string, kind: OutputKind): string | undefined {
  try {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return undefined;
    // The output is renamed into place, which would replace a link or a device such as /dev/stdout itself.
    if (!stats.isFile()) return "is not a regular file";
    return stats.size === 0 || kind.matches(headOf(path), stats.size) ? undefined : `exists and is not ${kind.name}`;
  } catch (error) {
    return `cannot be examined (${messageOf(error)})`;
  }
}

function headOf(path: string): Buffer {
  const descriptor = openSync(path, "r");
  try {
    const head = Buffer.alloc(headBytes);
    return head.subarray(0, readSync(descriptor, head, 0, headBytes, 0));
  } finally {
    closeSync(descriptor);
  }
}
