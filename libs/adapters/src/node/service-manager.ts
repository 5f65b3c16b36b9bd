// sd_notify: tells systemd that a service is ready, stopping or alive. Node has no Unix datagram sockets, so
// `systemd-notify` sends the messages.
import { spawn } from "node:child_process";
import { fstatSync } from "node:fs";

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
  const notify = (...words: readonly string[]): void => {
    const fail = (why: string): void => {
      if (!failed) onFailure(`failed to send ${words[0]} to systemd: ${why}`);
      failed = true;
    };
    const child = spawn("systemd-notify", words, {
      env: { PATH: env["PATH"], NOTIFY_SOCKET: socket },
      stdio: ["ignore", "ignore", "ignore"],
    });
    child.once("error", (error) => fail(error.message));
    child.once("exit", (code) => (code === 0 ? undefined : fail(`systemd-notify exited with ${code}`)));
  };
  // The process that systemd started may be the launcher that started this one.
  const isOurs = watched === undefined || [process.pid, process.ppid].includes(Number(watched));
  const intervalMs = isOurs ? Math.floor(Number(watchdog ?? 0) / 1_000 / 2) : 0;
  return {
    ready: (status) => {
      notify("--ready", `--status=${status}`);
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
