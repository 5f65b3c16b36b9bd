// A test runner that starts a cluster and waits to be killed, and what it would leave behind.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { isAlive } from "@keelson/supervisor";
import { connectCluster, type TestCluster } from "@keelson/test-cluster";
import { repository } from "../../static/docs/documents.ts";

export type Runner = { readonly process: ChildProcess; readonly cluster: TestCluster };

export const clientModule = join(repository, "libs/testing/cluster/src/mod.ts");

/** It leads a process group, and ends by itself when this process does. */
export async function startRunner(options: object = {}): Promise<Runner> {
  const script = `import { startCluster } from ${JSON.stringify(clientModule)};
    process.stdout.write((await startCluster(${JSON.stringify(options)})).kubeconfig + "\\n");
    process.stdin.resume();`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", script], {
    stdio: ["pipe", "pipe", "inherit"],
    detached: true,
  });
  const lines = createInterface(child.stdout);
  const [kubeconfig = ""] = (await Promise.race([once(lines, "line"), once(lines, "close")])) as string[];
  return { process: child, cluster: connectCluster(kubeconfig) };
}

/** The host, and the shell that would remove its directory. */
export function pidsOf({ pid }: TestCluster): number[] {
  return [pid, ...readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim().split(" ").map(Number)];
}

/** Call it while the cluster runs. The function that it returns lists what is left of the cluster. */
export function remainsOf(cluster: TestCluster): () => readonly (number | string)[] {
  const pids = pidsOf(cluster);
  return () => [
    ...pids.filter((pid) => isAlive(pid)),
    ...[dirname(cluster.kubeconfig)].filter((path) => existsSync(path)),
  ];
}
