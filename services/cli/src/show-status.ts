// Reads and prints what `keelson status` shows: the processes on this host or all machines, each with their problems.
import { AppError } from "@keelson/base";
import type { Retention } from "@keelson/history";
import { machineAt, type Problem, readClusterStatus, readOwnStatus } from "@keelson/machine";
import type { CommandContext } from "./command.ts";
import { dataDirLine, readDefaults } from "./default-target.ts";
import { clusterLine } from "./history/cluster-name.ts";
import { nameInKubeconfigs } from "./history/kubeconfig.ts";
import { printable } from "./history/output.ts";
import { readRetention, retentionLines } from "./history/retention.ts";
import { machinesJson, machinesTable, problemLines } from "./render-machines.ts";
import { statusTable } from "./render.ts";

/** After this long, the command says what it waits for. */
const slowMs = 10_000;

type View = { readonly dataDir: string; readonly isJson: boolean; readonly context: CommandContext };

/** Without `kubeconfigs`, the processes of the data directory. */
export async function showStatus(kubeconfigs: readonly string[], view: View): Promise<void> {
  const awaited = kubeconfigs.length > 0 ? "the API server" : "the supervisor and the checks of this host";
  const target = targetLine(kubeconfigs, view.dataDir);
  if (target !== undefined) view.context.err(`${printable(target)}\n`);
  const slow = setTimeout(() => view.context.err(`waiting for ${awaited}\n`), slowMs);
  try {
    await (kubeconfigs.length > 0 ? showMachines(kubeconfigs, view) : showProcesses(view));
  } finally {
    clearTimeout(slow);
  }
}

/** Undefined for a data directory that the command line has named. */
function targetLine(kubeconfigs: readonly string[], dataDir: string): string | undefined {
  if (kubeconfigs.length > 0) return clusterLine(nameInKubeconfigs(kubeconfigs, undefined));
  const defaults = readDefaults();
  return dataDir === defaults.dataDir ? dataDirLine(defaults) : undefined;
}

async function showProcesses(view: View): Promise<void> {
  const { report, problems } = await readOwnStatus(view.dataDir);
  if (report instanceof AppError) return failWith(report, problems, view);
  const isServed = report.processes.some(({ kind, ready, paused }) => kind === "apiserver" && ready && !paused);
  const history = isServed && report.kubeconfig !== undefined ? await readRetention([report.kubeconfig]) : undefined;
  const text = [statusTable(report), ...historyLines(history), ...problemLines(problems)].join("\n");
  view.context.out(`${view.isJson ? JSON.stringify({ ...report, history, problems }, null, 2) : text}\n`);
}

/** On a control plane its own problems are read directly, since they may be what keeps it from publishing them. */
async function showMachines(kubeconfigs: readonly string[], view: View): Promise<void> {
  const isOwnCluster = kubeconfigs[0] === machineAt(view.dataDir)?.kubeconfig("admin");
  const [own, status] = await Promise.all([
    isOwnCluster ? readOwnStatus(view.dataDir) : undefined,
    readClusterStatus(kubeconfigs).catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error;
      return error;
    }),
  ]);
  if (status instanceof AppError) return failWith(status, own?.problems ?? [], view);
  const machines = status.machines.map((one) => (one.name === own?.name ? { ...one, problems: own.problems } : one));
  const history = status.store.hasQuorum ? await readRetention(kubeconfigs) : undefined;
  const all = { ...status, machines, history };
  view.context.out(`${view.isJson ? machinesJson(all) : [machinesTable(all), ...historyLines(history)].join("\n")}\n`);
}

function historyLines(history: Retention | undefined): readonly string[] {
  return history === undefined ? [] : retentionLines(history, Date.now());
}

/** The problems are printed first, since one of them is probably the cause. */
function failWith(error: AppError, problems: readonly Problem[], { isJson, context }: View): never {
  if (problems.length > 0)
    context.out(`${isJson ? JSON.stringify({ problems }, null, 2) : problemLines(problems).join("\n")}\n`);
  throw error;
}
