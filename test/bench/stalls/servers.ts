// The processes under test: the members and, for the store, its continuous backup.
import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { endProcess } from "../../harness/end-process.ts";
import { thisCheckout } from "../../harness/store-members.ts";
import { type BenchCluster, type ClusterOptions, startCluster } from "../store/cluster.ts";

export interface ObservedServers {
  readonly cluster: BenchCluster;
  /** The most CPU time, in ms, that a turn of a member's event loop took since the last call. Undefined for etcd. */
  takeLongestTurn(): number | undefined;
  /** Rejects if the backup has ended by itself, because the figures are then without it. */
  stop(): Promise<void>;
}

const quotaBytes = 100e9;
const stopMs = 10_000;

export async function startObserved(
  options: ClusterOptions & { readonly hasBackup: boolean },
): Promise<ObservedServers> {
  const { kind, directory } = options;
  // The data is loaded in few entries. With its usual 5,000, etcd would send a new member its log instead of a snapshot.
  const flags = {
    "quota-backend-bytes": String(quotaBytes),
    "snapshot-count": "10000",
    "snapshot-catchup-entries": "500",
  };
  if (kind === "etcd") {
    const cluster = await startCluster({ ...options, flags });
    return { cluster, takeLongestTurn: () => undefined, stop: () => cluster.stop() };
  }
  const turns = join(directory, "turns");
  mkdirSync(turns);
  const cluster = await startCluster({
    ...options,
    flags: { ...flags, archive: "true" },
    nodeFlags: [`--import=${join(import.meta.dirname, "turn-probe.ts")}`],
    env: { KEELSON_BENCH_TURNS: turns },
  });
  const backup = options.hasBackup ? startBackup(cluster, options) : undefined;
  return {
    cluster,
    takeLongestTurn: () => {
      let longest = 0;
      for (const file of readdirSync(turns).map((name) => join(turns, name))) {
        for (const line of readFileSync(file, "utf8").split("\n")) longest = Math.max(longest, Number(line));
        rmSync(file);
      }
      return longest;
    },
    stop: async () => {
      if (backup === undefined) return cluster.stop();
      const hasEnded = backup.exitCode !== null || backup.signalCode !== null;
      await endProcess(backup, "SIGTERM", stopMs);
      await cluster.stop();
      if (hasEnded) throw new Error("the continuous backup has ended before the benchmark");
    },
  };
}

function startBackup(cluster: BenchCluster, { directory, checkout = thisCheckout }: ClusterOptions): ChildProcess {
  const endpoints = cluster.members.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join(",");
  const cli = join(checkout, "services", "cli", "src", "main.ts");
  const words = [cli, "store", "backup", "--endpoints", endpoints, "--to", join(directory, "backup")];
  const env = { ...process.env, KEELSON_BACKUP_PASSPHRASE: randomUUID() };
  const backup = spawn(process.execPath, words, { env, stdio: ["ignore", "ignore", "inherit"] });
  process.once("exit", () => backup.kill("SIGKILL"));
  return backup;
}
