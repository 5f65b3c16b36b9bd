// `keelson kubectl …` and `keelson etcdctl …`: the real tools from PATH with this cluster's credentials filled in.
import { spawn, spawnSync } from "node:child_process";
import { resolve } from "node:path";
import { commandLineOf } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { askControl, type ClusterReport, layoutOf, usualDataDir } from "@keelson/supervisor";
import type { Command } from "../command.ts";
import { checkUsualKubeconfig } from "../found-kubeconfig.ts";
import { dataDirFlag } from "./running.ts";

export const kubectlCommand: Command = {
  name: "kubectl",
  summary: "run kubectl against the cluster",
  help: "keelson kubectl [--data-dir DIR] ARGS…: run kubectl from PATH with this cluster's kubeconfig.",
  flags: dataDirFlag,
  isTool: () => true,
  run: async (argv, context) => {
    const { dataDir, rest } = takeDataDir(argv);
    const isNamed = rest.length < argv.length;
    if (!isNamed) checkUsualKubeconfig();
    return execute("kubectl", rest, { ...context.env, KUBECONFIG: layoutOf(dataDir).adminKubeconfig });
  },
};

export const etcdctlCommand: Command = {
  name: "etcdctl",
  summary: "run etcdctl against the store",
  help: "keelson etcdctl [--data-dir DIR] ARGS…: run etcdctl from PATH with the store's endpoints and certificates.",
  flags: dataDirFlag,
  isTool: () => true,
  run: async (argv, context) => {
    const { dataDir, rest } = takeDataDir(argv);
    const report = (await askControl(layoutOf(dataDir).controlSocket, "GET", "/cluster")) as ClusterReport;
    const { store } = report;
    const tls =
      store.ca === undefined ? {} : { ETCDCTL_CACERT: store.ca, ETCDCTL_CERT: store.cert, ETCDCTL_KEY: store.key };
    const env = { ...withApiVersion3(context.env), ETCDCTL_ENDPOINTS: endpointsFor(rest, report).join(","), ...tls };
    return execute("etcdctl", rest, withoutFlags(env, rest));
  },
};

/** etcdctl before 3.4 needs ETCDCTL_API, and has no command `version` without it. From 3.6 on, it warns about the variable. */
export function withApiVersion3(
  env: Readonly<Record<string, string | undefined>>,
): Readonly<Record<string, string | undefined>> {
  const { ETCDCTL_API: _, ...rest } = env;
  const isDefault = spawnSync("etcdctl", ["version"], { env: rest, stdio: "ignore" }).status === 0;
  return isDefault ? rest : { ...rest, ETCDCTL_API: "3" };
}

/** All members, or one ready member for a snapshot, since etcdctl accepts only one endpoint for that. */
export function endpointsFor(
  args: readonly string[],
  { store, processes }: Pick<ClusterReport, "store" | "processes">,
): readonly string[] {
  if (!args.join(" ").includes("snapshot save")) return store.endpoints;
  return [memberForBackup({ store, processes })];
}

/** The address of a ready member, if there is one. */
export function memberForBackup({ store, processes }: Pick<ClusterReport, "store" | "processes">): string {
  return processes.find(({ kind, ready }) => kind === "store" && ready)?.address ?? store.endpoints[0] ?? "";
}

/** etcdctl refuses to run when an option is set both by a flag and by its environment variable. */
export function withoutFlags(
  env: Readonly<Record<string, string | undefined>>,
  args: readonly string[],
): Readonly<Record<string, string | undefined>> {
  const given = new Set(args.filter((word) => word.startsWith("--")).map((word) => word.slice(2).split("=")[0]));
  const isGiven = (name: string): boolean => given.has(name.replace("ETCDCTL_", "").replaceAll("_", "-").toLowerCase());
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith("ETCDCTL_") || !isGiven(name)));
}

/** Only a leading --data-dir is ours; everything after it belongs to the tool. */
export function takeDataDir(argv: readonly string[]): { dataDir: string; rest: readonly string[] } {
  const [first, second] = argv;
  if (first === "--data-dir" && second !== undefined) return { dataDir: resolve(second), rest: argv.slice(2) };
  if (first?.startsWith("--data-dir=") === true)
    return { dataDir: resolve(first.slice("--data-dir=".length)), rest: argv.slice(1) };
  return { dataDir: resolve(usualDataDir), rest: argv };
}

export function execute(
  tool: string,
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): Promise<number> {
  return new Promise((resolve, reject) => {
    const line = commandLineOf(tool, args, env);
    const child = spawn(line.file, line.args, { ...line.options, stdio: "inherit", env });
    // The terminal sends Ctrl-C to the tool too, which handles it itself.
    process.on("SIGINT", () => undefined);
    for (const signal of ["SIGTERM", "SIGHUP"] as const) process.on(signal, () => child.kill(signal));
    child.once("error", (error) =>
      reject(new AppError("cli.no-tool", `cannot run ${tool}: is it installed and on PATH?`, { cause: error })),
    );
    child.once("exit", (code, signal) => resolve(signal === null ? (code ?? 1) : 1));
  });
}
