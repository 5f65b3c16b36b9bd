// When stored data were last written, by the clock of that time. It shows a clock that has since been set back.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/** Returns the newest modification time of a file, or of the files below a directory; 0 if there are none. */
export function lastWrittenMs(path: string): number {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isDirectory() !== true) return stats?.mtimeMs ?? 0;
  // Only root can read a mount point's lost+found.
  const names = readdirSync(path).filter((name) => name !== "lost+found");
  return names.reduce((newest, name) => Math.max(newest, lastWrittenMs(join(path, name))), 0);
}
