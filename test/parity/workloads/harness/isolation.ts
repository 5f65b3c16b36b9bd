// Runs one side of the comparison in its own network, mount and PID namespaces. No packet can leave them, and every
// process, link and mount ends with them.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { temporaryDirectory } from "../../../e2e/local-cluster.ts";
import { bundledEnvironment } from "../../../runners/suite/bundled-programs.ts";
import type { Scenario, Side } from "../scenario.ts";
import type { Outcome } from "./run-scenarios.ts";

export type Job = {
  readonly side: Side;
  readonly dualStack: Scenario["dualStack"];
  /** For the cluster's files. */
  readonly directory: string;
  readonly files: readonly string[];
  readonly names: readonly string[];
  readonly parallel: number;
  readonly timeoutSeconds: number;
};

const errorTailLength = 8_000;

/** $1 is the directory. The shell stays PID 1, to reap orphans. /mnt is for hostPath volumes; all nodes share it. */
const setup = `
set -e
directory=$1
shift
ip link set lo up
mount -t tmpfs -o mode=755 run /run
mount -t tmpfs -o mode=755 mnt /mnt
echo "nameserver 192.0.2.53" > "$directory/resolv.conf"
mount --bind "$directory/resolv.conf" /etc/resolv.conf
"$@" &
trap 'kill $!; wait $!' TERM
wait $!
`;

/** The command that runs `program` in new namespaces, and ends with its caller. */
export function isolatedCommand(directory: string, program: readonly string[]): readonly string[] {
  const namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
  return ["setpriv", "--pdeathsig=KILL", "unshare", ...namespaces, "sh", "-c", setup, "sh", directory, ...program];
}

/**
 * Calls `report` as scenarios end, and resolves to the end of the run's standard error. With `keep`, the directory with the
 * cluster's logs is not removed.
 */
export async function runIsolated(
  request: Omit<Job, "directory"> & { readonly keep: boolean },
  report: (outcome: Outcome) => void,
): Promise<string> {
  const directory = temporaryDirectory(`parity-${request.side}`);
  // Containers that do not run as root must be able to traverse it.
  chmodSync(directory, 0o711);
  const jobFile = join(directory, "job.json");
  writeFileSync(jobFile, JSON.stringify({ ...request, directory } satisfies Job));
  const env = { ...process.env, ...(request.side === "keelson" && (await bundledEnvironment())) };
  const program = [process.execPath, join(import.meta.dirname, "main.ts"), jobFile];
  const [command = "", ...args] = isolatedCommand(directory, program);
  const child = spawn(command, args, { env, stdio: ["ignore", "pipe", "pipe"] });
  let errorTail = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    process.stderr.write(text);
    errorTail = (errorTail + text).slice(-errorTailLength);
  });
  // A signal to the process group also reaches the program, which stops its cluster. This process must outlive that.
  const ignore = (): void => undefined;
  process.once("SIGTERM", ignore).once("SIGINT", ignore);
  createInterface(child.stdout).on("line", (line) => report(JSON.parse(line) as Outcome));
  await once(child, "close");
  process.off("SIGTERM", ignore).off("SIGINT", ignore);
  if (request.keep) process.stdout.write(`the logs of ${request.side} are in ${directory}\n`);
  else rmSync(directory, { recursive: true, force: true });
  return errorTail;
}
