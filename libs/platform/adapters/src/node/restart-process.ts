// Starts this program again in its own process, so that it needs no supervisor and keeps its pid.
import { closeSync, readdirSync, readlinkSync } from "node:fs";
import { exitAtOnce } from "./exit-at-once.ts";

/** As the process got it. `takeServiceManager` removes systemd's variables later. */
const environment = { ...process.env, KEELSON_RESTARTED_PID: String(process.pid) };

/** Whether `restartProcess` has started this program. A child inherits the variable, but not the pid. */
export const hasRestarted = process.env["KEELSON_RESTARTED_PID"] === String(process.pid);

/** Runs no exit handler, and waits for nothing. Where there is no execve(2), it exits with 1, for a supervisor. */
export function restartProcess(): never {
  // Without /proc, the database would stay open in the new program.
  if (process.platform !== "linux" || process.execve === undefined) return exitAtOnce(1);
  try {
    closeDatabases();
    process.execve(process.execPath, [process.argv0, ...process.execArgv, ...process.argv.slice(1)], environment);
  } finally {
    exitAtOnce(1);
  }
}

/** lmdb opens its file without O_CLOEXEC, which would keep the space of a removed one. */
function closeDatabases(): void {
  for (const descriptor of readdirSync("/proc/self/fd")) {
    try {
      if (/\.mdb( \(deleted\))?$/.test(readlinkSync(`/proc/self/fd/${descriptor}`))) closeSync(Number(descriptor));
    } catch {
      // It was that of the listing, or another thread has closed it.
    }
  }
}
