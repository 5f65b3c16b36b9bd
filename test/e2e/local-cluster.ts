// A real cluster in a temporary directory, driven as a user drives it: through the keelson command, kubectl and
// etcdctl. Every helper runs the real program and returns what it printed.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { type ClusterReport, compileCache, ownModulesFlag, type ProcessReport } from "@keelson/supervisor";
import { cleanUpAfterExit } from "../harness/cleanup-guard.ts";

/** The CLI, for a Node that runs elsewhere than here. */
export const cliMain = fileURLToPath(new URL("../../services/cli/src/main.ts", import.meta.url));

export type Ran = { readonly code: number; readonly out: string; readonly err: string };

/** Runs a command to its end; never throws for a non-zero exit. */
export function runCommand(
  command: string,
  args: readonly string[],
  env: Record<string, string> = {},
  input?: string,
): Promise<Ran> {
  return new Promise((resolve, reject) => {
    const all = { NODE_COMPILE_CACHE: compileCache, ...process.env, ...env };
    const child = spawn(command, args, { env: all, stdio: ["pipe", "pipe", "pipe"] });
    let out = "";
    let err = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => (out += text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => (err += text));
    child.once("error", reject);
    child.once("close", (code) => resolve({ code: code ?? -1, out, err }));
    // A program that ends without reading everything has its exit code to tell.
    child.stdin.on("error", () => undefined);
    child.stdin.end(input ?? "");
  });
}

export function keelson(...args: string[]): Promise<Ran> {
  return runCommand(process.execPath, [ownModulesFlag, cliMain, ...args]);
}

/** The CLI as a child of its own, for the foreground form of `up`. */
export function spawnKeelson(args: readonly string[], env: Record<string, string> = {}): ChildProcess {
  return spawn(process.execPath, [cliMain, ...args], {
    env: { ...process.env, ...env },
    stdio: ["ignore", "pipe", "pipe"],
  });
}

export function onPath(command: string): boolean {
  return spawnSync("sh", ["-c", `command -v ${command}`]).status === 0;
}

export function temporaryDirectory(label: string): string {
  return mkdtempSync(join(tmpdir(), `keelson-${label}-`));
}

const lateStartLimitMs = 240_000;

/** Flags for tests that do not need a redundant control plane. */
export const smallControlPlane = [
  "--store-members=1",
  "--nats-servers=1",
  "--apiservers=1",
  "--schedulers=1",
  "--controller-managers=1",
];

export type LocalCluster = {
  readonly dataDir: string;
  readonly report: ClusterReport;
  /** Any command, on the cluster's machine. */
  run(command: string, args: readonly string[]): Promise<Ran>;
  kubectl(...args: string[]): Promise<Ran>;
  kubectlApply(manifest: string): Promise<Ran>;
  etcdctl(...args: string[]): Promise<Ran>;
  /** Runs `ctr images` against the containerd of each node, from outside, since a node does not see the host's files. */
  ctrImages(...args: string[]): Promise<void>;
  status(): Promise<ClusterReport>;
  process(name: string): Promise<ProcessReport>;
  /** The process of a kind that leads right now. */
  leader(kind: ProcessReport["kind"]): Promise<ProcessReport>;
  /** `kill -9` by pid, as an operator would. */
  killHard(name: string): Promise<void>;
  /** Containers get no grace period. */
  down(): Promise<void>;
  /** Call it before a store member's files are damaged on purpose. */
  expectRepairs(): void;
  /** Stops and deletes the data directory. Rejects after an unexpected repair of the store, which hides a bug. */
  remove(): Promise<void>;
};

/**
 * Starts a cluster and waits until it is ready; throws with the log tails when it does not start. `enter`: words before
 * every command, for a cluster on a machine of its own.
 */
export async function startLocalCluster(
  flags: readonly string[],
  dataDir = temporaryDirectory("e2e"),
  enter: readonly string[] = [],
): Promise<LocalCluster> {
  const run = (command: string, args: readonly string[], env: Record<string, string> = {}, input?: string) => {
    const [program, ...words] = [...enter, command];
    return runCommand(program, [...words, ...args], env, input);
  };
  // With a runtime named, `up` asks no question.
  const runtime = { KEELSON_RUNTIME: process.env["KEELSON_RUNTIME"] ?? "auto" };
  const keelson = (...args: string[]): Promise<Ran> =>
    run(process.execPath, [ownModulesFlag, cliMain, ...args], runtime);
  const status = async (): Promise<ClusterReport> => {
    const ran = await keelson("status", "--json", "--data-dir", dataDir);
    if (ran.code !== 0) throw new Error(ran.err);
    return JSON.parse(ran.out) as ClusterReport;
  };
  /** On a busy machine a cluster takes longer than `up` waits, and not everybody answers every time. */
  const readyLater = (): Promise<ClusterReport | undefined> => {
    const answered = new Set<string>();
    const look = async (): Promise<ClusterReport | false> => {
      const late = await status();
      for (const { name, ready } of late.processes) if (ready) answered.add(name);
      return late.processes.every(({ name }) => answered.has(name)) && late;
    };
    return eventually("every process to be ready", look, lateStartLimitMs).catch(() => undefined);
  };
  const cancelCleanup = cleanUpAfterExit([
    ...enter,
    process.execPath,
    ownModulesFlag,
    cliMain,
    "down",
    "--force",
    "--data-dir",
    dataDir,
  ]);
  const up = await keelson("up", "--detach", "--json", "--data-dir", dataDir, ...flags);
  const isLate = up.code !== 0 && up.err.includes("the supervisor keeps retrying");
  const report = up.code === 0 ? (JSON.parse(up.out) as ClusterReport) : isLate ? await readyLater() : undefined;
  if (report === undefined) {
    const tails = spawnSync("sh", ["-c", `tail -n 5 ${dataDir}/logs/*.log`], { encoding: "utf8" }).stdout;
    await keelson("down", "--force", "--data-dir", dataDir);
    cancelCleanup();
    throw new Error(`keelson up failed: ${up.err}\n${tails}`);
  }
  const process_ = async (name: string): Promise<ProcessReport> => {
    const found = (await status()).processes.find((entry) => entry.name === name);
    if (found === undefined) throw new Error(`no process ${name}`);
    return found;
  };
  const kubeconfig = { KUBECONFIG: report.kubeconfig ?? "" };
  const down = async (): Promise<void> => {
    const ran = await keelson("down", "--force", "--data-dir", dataDir);
    if (ran.code !== 0) throw new Error(ran.err);
    cancelCleanup();
  };
  let expectsRepairs = false;
  return {
    dataDir,
    report,
    status,
    down,
    process: process_,
    run,
    kubectl: (...args) => run("kubectl", args, kubeconfig),
    kubectlApply: (manifest) => run("kubectl", ["apply", "-f", "-"], kubeconfig, manifest),
    etcdctl: (...args) => run("etcdctl", args, etcdctlEnvironment(report)),
    ctrImages: async (...args) => {
      const runtimes = report.processes.filter(({ kind }) => kind === "runtime");
      if (runtimes.length === 0) throw new Error("this cluster has no containerd");
      for (const { address } of runtimes) {
        const { code, err } = await run("ctr", ["-a", address, "-n", "k8s.io", "images", ...args]);
        if (code !== 0) throw new Error(`ctr images ${args.join(" ")} at ${address}: ${err}`);
      }
    },
    leader: (kind) =>
      eventually(`a leader among ${kind}`, async () =>
        (await status()).processes.find((entry) => entry.kind === kind && entry.role === "leader"),
      ),
    killHard: async (name) => {
      const { pid } = await process_(name);
      if (pid !== undefined) process.kill(pid, "SIGKILL");
    },
    expectRepairs: () => {
      expectsRepairs = true;
    },
    remove: async () => {
      await down();
      const repairs = globSync(join(dataDir, "data/store-*/repairs.json")).map((path) => readFileSync(path, "utf8"));
      rmSync(dataDir, { recursive: true, force: true });
      if (repairs.length > 0 && !expectsRepairs)
        throw new Error(`a store member repaired itself, although nothing was damaged: ${repairs.join("")}`);
    },
  };
}

function etcdctlEnvironment(report: ClusterReport): Record<string, string> {
  const { store } = report;
  const tls =
    store.ca === undefined
      ? {}
      : { ETCDCTL_CACERT: store.ca, ETCDCTL_CERT: store.cert ?? "", ETCDCTL_KEY: store.key ?? "" };
  return { ETCDCTL_API: "3", ETCDCTL_ENDPOINTS: store.endpoints.join(","), ...tls };
}

/** Polls until `probe` gives a value; throws after `limitMs` with what was waited for. */
export async function eventually<T>(
  what: string,
  probe: () => Promise<T | undefined | false>,
  limitMs = 30_000,
): Promise<T> {
  const deadline = Date.now() + limitMs;
  let lastError: unknown;
  for (;;) {
    try {
      const value = await probe();
      if (value !== undefined && value !== false) return value;
    } catch (error) {
      lastError = error;
    }
    if (Date.now() > deadline) throw new Error(`waited ${limitMs / 1000} s for ${what}`, { cause: lastError });
    await sleep(100);
  }
}

/** Pids whose environment names this data directory: what a cluster left running. */
export function processesOf(dataDir: string): string[] {
  const script = `for e in /proc/[0-9]*/environ; do if tr '\\0' '\\n' <"$e" 2>/dev/null | grep -qx "KEELSON_DATA_DIR=${dataDir}"; then echo "$e"; fi; done`;
  return spawnSync("sh", ["-c", script], { encoding: "utf8" })
    .stdout.split("\n")
    .filter((line) => line !== "");
}

export function readLog(dataDir: string, name: string): string {
  return readFileSync(join(dataDir, "logs", `${name}.log`), "utf8");
}

/** The names of the files below `folder` that contain `text`, as it is or in base64; one on each line. */
export async function filesWith(text: string, folder: string): Promise<string> {
  const patterns = ["-e", text, "-e", Buffer.from(text).toString("base64")];
  return (await runCommand("grep", ["-rlaF", "--devices=skip", ...patterns, folder])).out;
}
