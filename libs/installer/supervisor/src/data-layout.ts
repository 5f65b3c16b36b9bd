// The files below a data directory: logs, data, sockets and what the supervisor records.
import { createHash } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";

export type Layout = {
  readonly dataDir: string;
  readonly clusterFile: string;
  readonly processesFile: string;
  readonly controlSocket: string;
  readonly supervisorLog: string;
  readonly adminKubeconfig: string;
  readonly pki: (name: string) => string;
  readonly log: (process: string) => string;
  readonly data: (process: string) => string;
  readonly run: (name: string) => string;
  /** The path of a unix socket; outside `run` when that path would be too long. */
  readonly socket: (name: string) => string;
};

/** Longest path of a unix socket on Linux (sun_path without its terminating zero). */
const socketPathBytesMax = 107;
const longestSocketName = "node-99.sock";

export function layoutOf(dataDir: string): Layout {
  const run = join(dataDir, "run");
  const fits = Buffer.byteLength(join(run, longestSocketName)) <= socketPathBytesMax;
  const short = join(tmpdir(), `keelson-${createHash("sha256").update(dataDir).digest("hex").slice(0, 12)}`);
  const sockets = fits ? run : short;
  return {
    dataDir,
    clusterFile: join(dataDir, "cluster.json"),
    processesFile: join(dataDir, "run", "processes.json"),
    controlSocket: join(sockets, "control.sock"),
    supervisorLog: join(dataDir, "logs", "supervisor.log"),
    adminKubeconfig: join(dataDir, "kubeconfig"),
    pki: (name) => join(dataDir, "pki", name),
    log: (process) => join(dataDir, "logs", `${process}.log`),
    data: (process) => join(dataDir, "data", process),
    run: (name) => join(run, name),
    socket: (name) => join(sockets, name),
  };
}
