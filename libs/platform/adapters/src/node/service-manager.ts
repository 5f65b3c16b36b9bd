// sd_notify: tells systemd that a service is ready, stopping or alive. By default systemd accepts these messages only
// from a service's main process, so this process sends them itself.
import { fstatSync } from "node:fs";
import { messageOf } from "@keelson/base";
import { sendUnixDatagram } from "./unix-datagram.ts";

export type ServiceManager = {
  /** Reports readiness, and starts the watchdog pings if a watchdog is configured. */
  ready(status: string): void;
  stopping(): void;
};

const variables = ["NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"] as const;

/**
 * Undefined if systemd expects no notifications. Removes the variables from `env`, so that child processes such as
 * containerd do not notify on behalf of the service. `onFailure` is called once, if a message could not be sent.
 */
export function takeServiceManager(
  env: Record<string, string | undefined>,
  onFailure: (problem: string) => void,
): ServiceManager | undefined {
  const [socket = "", watchdog, watched] = variables.map((name) => env[name]);
  for (const name of variables) delete env[name];
  if (socket === "") return undefined;
  let failed = false;
  const notify = (...lines: readonly string[]): void => {
    try {
      sendUnixDatagram(socket, lines.join("\n"));
    } catch (error) {
      if (!failed) onFailure(`failed to send ${lines[0]} to systemd: ${messageOf(error)}`);
      failed = true;
    }
  };
  // The process that systemd started may be a wrapper script that started this one.
  const isOurs = watched === undefined || [process.pid, process.ppid].includes(Number(watched));
  const intervalMs = isOurs ? Math.floor(Number(watchdog ?? 0) / 1_000 / 2) : 0;
  return {
    ready: (status) => {
      notify("READY=1", `STATUS=${status}`);
      if (intervalMs > 0) setInterval(() => notify("WATCHDOG=1"), intervalMs).unref();
    },
    stopping: () => notify("STOPPING=1"),
  };
}

/** For programs that `systemd-cat` connects to the journal: before version 253 it does not set JOURNAL_STREAM. */
export const journalVariable = "KEELSON_JOURNAL";

/** Compares stderr's device and inode with JOURNAL_STREAM, so a redirected stderr does not match. */
export function stderrIsJournal(env: Readonly<Record<string, string | undefined>>): boolean {
  const stderr = fstatSync(2);
  return env["JOURNAL_STREAM"] === `${stderr.dev}:${stderr.ino}` || (env[journalVariable] === "1" && stderr.isSocket());
}
