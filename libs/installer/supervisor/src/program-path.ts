// Where a program is on this machine.
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";

/** Debian installs servers here, outside an ordinary user's PATH. */
const extraDirectories = ["/usr/local/sbin", "/usr/sbin", "/sbin"];

/** Its path, on PATH or in those directories; undefined when there is none. */
export function findProgram(name: string): string | undefined {
  for (const directory of [...(process.env["PATH"] ?? "").split(delimiter), ...extraDirectories]) {
    const candidate = join(directory === "" ? "." : directory, name);
    try {
      accessSync(candidate, constants.X_OK);
      return candidate;
    } catch {
      continue; // not in this directory
    }
  }
  return undefined;
}
