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
import { machinesTable, problemLines, statusJson, verdictLines } from "./render-machines.ts";
import { statusTable } from "./render.ts";
import { readProblemList, type StatusProblems, withMachineProblems, withOwnProblems } from "./status-problems.ts";

/** After this long, the command says what it waits for. */
const slowMs = 10_000;

type View = { readonly dataDir: string; readonly isJson: boolean; readonly context: CommandContext };

/** Without `kubeconfigs`, the processes of the data directory. Returns the problems that it has shown. */
export async function showStatus(kubeconfigs: readonly string[], view: View): Promise<StatusProblems> {
  const awaited = kubeconfigs.length > 0 ? "the API server" : "the supervisor and the checks of this host";
  const target = targetLine(kubeconfigs, view.dataDir);
  if (target !== undefined) view.context.err(`${printable(target)}\n`);
  const slow = setTimeout(() => view.context.err(`waiting for ${awaited}\n`), slowMs);
  try {
    return await (kubeconfigs.length > 0 ? showMachines(kubeconfigs, view) : showProcesses(view));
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

async function showProcesses(view: View): Promise<StatusProblems> {
  const { name, report, problems } = await readOwnStatus(view.dataDir);
  if (report instanceof AppError) return failWith(report, problems, view);
  const isServed = report.processes.some(({ kind, ready, paused }) => kind === "apiserver" && ready && !paused);
  const history = isServed && report.kubeconfig !== undefined ? await readRetention([report.kubeconfig]) : undefined;
  const list = await readProblemList(view.dataDir, report.kubeconfig === undefined ? [] : [report.kubeconfig]);
  const shown = withOwnProblems(list, name, problems);
  const text = [statusTable(report), ...historyLines(history), ...verdictLines(shown)].join("\n");
  view.context.out(`${view.isJson ? statusJson({ ...report, history, ...shown }) : text}\n`);
  return shown;
}

/** On a control plane its own problems are read directly, since they may be what keeps it from publishing them. */
async function showMachines(kubeconfigs: readonly string[], view: View): Promise<StatusProblems> {
  const isOwnCluster = kubeconfigs[0] === machineAt(view.dataDir)?.kubeconfig("admin");
  const [own, status] = await Promise.all([
    isOwnCluster ? readOwnStatus(view.dataDir) : undefined,
    readClusterStatus(kubeconfigs).catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error;
      return error;
    }),
  ]);
  if (status instanceof AppError) return failWith(status, own?.problems ?? [], view);
  const list = await readProblemList(isOwnCluster ? view.dataDir : undefined, kubeconfigs);
  const reporting = status.machines.map((one) => (one.name === own?.name ? { ...one, problems: own.problems } : one));
  const { shown, machines, unattributed } = withMachineProblems(list, reporting);
  const history = status.store.hasQuorum ? await readRetention(kubeconfigs) : undefined;
  const table = machinesTable({ ...status, machines: reporting });
  const text = [table, ...verdictLines({ ...shown, problems: unattributed }), ...historyLines(history)].join("\n");
  view.context.out(`${view.isJson ? statusJson({ ...status, machines, history, ...shown }) : text}\n`);
  return shown;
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
