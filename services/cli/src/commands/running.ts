// Commands that talk to a running cluster: down, status, and stop/start/kill/pause/resume of one process.
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { AppError } from "@keelson/base";
import { askControl, layoutOf, type ProcessAction, processActions, usualDataDir } from "@keelson/supervisor";
import { clearCluster } from "@keelson/local/up";
import { machineFiles } from "@keelson/machine";
import { flagsHelp, parseFlags, type FlagSpec } from "@keelson/process";
import { usageError } from "../arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { showStatus } from "../show-status.ts";
import { checkCode } from "../status-problems.ts";

export const dataDirFlag = {
  "data-dir": { kind: "string", default: usualDataDir, help: "the cluster's data directory" },
} as const satisfies FlagSpec;

const statusFlags = {
  ...dataDirFlag,
  json: { kind: "bool", default: false, help: "print one JSON object" },
  check: {
    kind: "bool",
    default: false,
    help: "exit with 2 if the cluster has a problem, and with 3 if that is not known",
  },
  all: { kind: "bool", default: false, help: "show all machines of the cluster, through its API" },
  kubeconfig: { kind: "string", default: "", help: "show all machines of the cluster in this kubeconfig" },
} as const satisfies FlagSpec;

export const forceFlag = {
  force: { kind: "bool", default: false, help: "kill containers at once, without their pods' grace periods" },
} as const satisfies FlagSpec;

const downFlags = { ...dataDirFlag, ...forceFlag };

/** A stop that takes longer than this says what it waits for. */
const quietStopMs = 5_000;

export const downCommand: Command = {
  name: "down",
  summary: "stop a local cluster and keep its data",
  help: `keelson down: stop every process that was started for a data directory. Pods get their grace periods, and run again
after keelson up. The data is kept.\n\n${flagsHelp(downFlags)}`,
  flags: downFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(downFlags, { argv });
    if (!parsed.ok) throw usageError(...parsed.problems);
    if (parsed.positional.length > 0) throw usageError("no arguments expected");
    const { force } = parsed.values;
    const dataDir = resolve(parsed.values["data-dir"]);
    if (!force && context.interactive)
      setTimeout(() => context.err("still stopping; --force does not wait for pods\n"), quietStopMs).unref();
    const layout = layoutOf(dataDir);
    try {
      await askControl(layout.controlSocket, "POST", force ? "/down?force" : "/down");
      context.err("stopped\n");
      return 0;
    } catch (error) {
      if (!(error instanceof AppError && error.code === "control.not-running")) throw error;
    }
    const left = await clearCluster(dataDir, force);
    context.err(left.length === 0 ? `nothing runs on ${dataDir}\n` : `stopped ${left.join(", ")}\n`);
    return 0;
  },
};

export const statusCommand: Command = {
  name: "status",
  summary: "show the status of a cluster's processes or machines",
  help: `keelson status: show the state, role and revision of each process of a local cluster or of this machine, and the cluster's
problems with their remedies. With --all or --kubeconfig, show all machines of a cluster.
If there is no local cluster, it does so using $KUBECONFIG or ~/.kube/config.\n\n${flagsHelp(statusFlags)}`,
  flags: statusFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(statusFlags, { argv });
    if (!parsed.ok) throw usageError(...parsed.problems);
    if (parsed.positional.length > 0) throw usageError("no arguments expected");
    const { values, given } = parsed;
    const dataDir = resolve(values["data-dir"]);
    const kubeconfigs = statusKubeconfigs({ ...values, dataDir, given }, context.env);
    const shown = await showStatus(kubeconfigs, { dataDir, isJson: values.json, context });
    return values.check ? checkCode(shown) : 0;
  },
};

type StatusRequest = {
  readonly all: boolean;
  readonly kubeconfig: string;
  readonly dataDir: string;
  readonly given: ReadonlySet<string>;
};

/** The kubeconfig files to use; none when the local processes are to be shown. Throws AppError `cli.usage`. */
export function statusKubeconfigs(
  { all, kubeconfig, dataDir, given }: StatusRequest,
  env: CommandContext["env"],
): readonly string[] {
  if (given.has("kubeconfig")) {
    if (kubeconfig === "") throw usageError("--kubeconfig needs a file");
    if (given.has("data-dir")) throw usageError("--kubeconfig and --data-dir each name a cluster; give one of them");
    return [kubeconfig];
  }
  if (!all && (given.has("data-dir") || existsSync(dataDir))) return [];
  // A machine's data directory is ROOT/var/lib/keelson.
  const machine = machineFiles(resolve(dataDir, "../../.."));
  const admin = machine.kubeconfig("admin");
  if (machine.layout.dataDir === dataDir && existsSync(admin)) return [admin];
  if (given.has("data-dir")) throw usageError(`${dataDir} is not that of a control plane; use --kubeconfig FILE`);
  const named = (env["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
  const present = (named.length > 0 ? named : [join(env["HOME"] ?? homedir(), ".kube/config")]).filter((path) =>
    existsSync(path),
  );
  // As kubectl does, it skips missing files. Where all are missing, reading the first one names the cause.
  if (present.length > 0 || named.length > 0) return present.length > 0 ? present : named;
  if (all)
    throw usageError(
      "--all needs a control plane or a kubeconfig: copy /etc/kubernetes/admin.conf, and use --kubeconfig FILE",
    );
  return [];
}

const effects: Readonly<Record<ProcessAction, string>> = {
  start: " that was stopped",
  stop: " gracefully; it stays down until keelson start",
  kill: " with SIGKILL; the supervisor restarts it",
  pause: " with SIGSTOP, until keelson resume",
  resume: " that was paused",
};

const leaderHelp = `
keelson kill leader kills the store's leader and names its successor. Add scheduler or controller-manager for their leaders.
On machines, run it as root on any control plane.`;

/** One command per action on a single process. */
export const processCommands: readonly Command[] = processActions.map((action) => ({
  name: action,
  summary: `${action} ${action === "kill" ? "the leader, or " : ""}one process, by its name in keelson status`,
  help: `keelson ${action} NAME: ${action} one process${effects[action]}. NAME is as shown by keelson status.${action === "kill" ? leaderHelp : ""}\n\n${flagsHelp(dataDirFlag)}`,
  flags: dataDirFlag,
  run: async (argv, context) => {
    const { dataDir, names } = readDataDir(argv);
    if (action === "kill" && names[0] === "leader") {
      const { killLeader } = await import("../drill/kill-leader.ts");
      await killLeader(dataDir, names.slice(1), context);
      return 0;
    }
    if (names.length !== 1) throw usageError("one process name expected");
    await askControl(layoutOf(dataDir).controlSocket, "POST", `/${action}/${names[0]}`);
    return 0;
  },
}));

function readDataDir(argv: readonly string[]): { dataDir: string; names: readonly string[] } {
  const parsed = parseFlags(dataDirFlag, { argv });
  if (!parsed.ok) throw usageError(...parsed.problems);
  return { dataDir: resolve(parsed.values["data-dir"]), names: parsed.positional };
}
