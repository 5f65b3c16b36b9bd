// `keelson machine run` (which systemd starts), `keelson leave` and `keelson reset`.
import { hostname } from "node:os";
import { startGcTuning, takeServiceManager } from "@keelson/adapters/node";
import { AppError, messageOf } from "@keelson/base";
import {
  awaitDataMounts,
  findSettings,
  handOverAgent,
  leaveCluster,
  loadSettings,
  machineFiles,
  type MachineFiles,
  type MachineSettings,
  resetMachine,
  restoreRelease,
  rootFlag,
  runMachine,
  type RunningMachine,
} from "@keelson/machine";
import { defaultBackupDirectory } from "@keelson/machine/backup";
import { flagsHelp, type FlagSpec, type FlagValues, parseFlags } from "@keelson/process";
import type { Command, CommandContext } from "../../command.ts";
import { type Confirmation, requireConfirmation } from "../../history/confirm.ts";
import { createProgress } from "../../progress.ts";

const resetFlags = {
  ...rootFlag,
  force: { kind: "bool", default: false, help: "reset even if the cluster is unreachable or would lose its quorum" },
  "erase-last-copy": {
    kind: "bool",
    default: false,
    help: "do not ask before erasing what may be the last copy of the cluster's objects, keys and backups",
  },
  "delete-data": {
    kind: "bool",
    default: false,
    help: "also erase the data of the local-path volumes on this machine",
  },
} as const satisfies FlagSpec;

/** Measured from the last time a process became ready, so a slow machine that makes progress does not time out. */
const readyLimitMs = 60_000;

export const machineRunCommand: Command = {
  name: "machine run",
  summary: "run this machine's agent (started by the keelson service)",
  help: `keelson machine run: run the agent that supervises this machine's processes. The service that keelson init and keelson join
install runs this command.\n\n${flagsHelp(rootFlag)}`,
  flags: rootFlag,
  run: async (argv, context) => {
    const files = machineFiles(readWords(rootFlag, argv, 0).values.root);
    // The selected release is in the data directory.
    await awaitDataMounts(files, context.problem);
    await restoreRelease(files, context.problem);
    handOverAgent(files, ["machine", "run", ...argv]);
    // Without systemd they are a file, and a full disk must not end the agent.
    for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
    const systemd = takeServiceManager(process.env, context.problem);
    let ended: (code: number) => void = () => undefined;
    const end = new Promise<number>((resolve) => (ended = resolve));
    let machine: RunningMachine | undefined;
    const stopping = new AbortController();
    const stop = (): void => {
      stopping.abort();
      systemd?.stopping();
      machine?.stop().then(
        () => ended(0),
        (error: unknown) => {
          context.problem(messageOf(error));
          ended(1);
        },
      );
    };
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, stop);
    try {
      machine = await runMachine(files, () => ended(0), { say: context.problem, signal: stopping.signal });
    } catch (error) {
      if (error instanceof Error && error.name === "AbortError") return 0; // stopped while it waited for its address
      throw error;
    }
    if (machine.settings.role === "store") startGcTuning();
    const { supervisor } = machine;
    const progress = createProgress(context, false);
    supervisor.onChange(() => progress.show(supervisor.states()));
    if (stopping.signal.aborted) stop();
    // Processes that do not become ready are retried forever; the service counts as started anyway.
    machine.supervisor.allReady(readyLimitMs).then(
      () => systemd?.ready(`${machine.settings.name} is ready`),
      (error: unknown) => {
        context.problem(messageOf(error));
        systemd?.ready(messageOf(error));
      },
    );
    return end;
  },
};

export const leaveCommand: Command = {
  name: "leave",
  summary: "remove a machine from the cluster",
  help: `keelson leave [NAME]: remove a lost machine from the store and delete its Node. For a machine that never finished joining, give its
address as NAME. Without NAME, this machine leaves the cluster and stops; keelson reset also cleans it up.\n\n${flagsHelp(rootFlag)}`,
  flags: rootFlag,
  run: async (argv, context) => {
    const { values, names } = readWords(rootFlag, argv, 1);
    await leaveCluster(machineFiles(values.root), (text) => context.out(`[leave] ${text}\n`), names[0]);
    return 0;
  },
};

export const resetCommand: Command = {
  name: "reset",
  summary: "undo keelson init or keelson join on this machine",
  help: `keelson reset: leave the cluster, stop everything and delete all of Keelson's files. The data of volumes stays, and is listed.
If no other control plane answers, the cluster may end with this machine, and the command asks first.\n\n${flagsHelp(resetFlags)}`,
  flags: resetFlags,
  run: async (argv, context) => {
    const { values } = readWords(resetFlags, argv, 0);
    const files = machineFiles(values.root);
    await resetMachine(files, (text) => context.out(`[reset] ${text}\n`), {
      isForced: values.force,
      deletesData: values["delete-data"],
      beforeLastCopy: async (of) => {
        if (values["erase-last-copy"]) return;
        if (of === "lost-writes") return keepLostWrites(files, context);
        await requireConfirmation(context, lastCopyConfirmation(files, values["delete-data"]));
      },
    });
    return 0;
  },
};

/** Asks only if the store cannot be saved, since every recovery ends with such resets. */
async function keepLostWrites(files: MachineFiles, context: CommandContext): Promise<void> {
  const { saveSupersededStore } = await import("../../previous-store.ts");
  try {
    context.out(`[reset] kept this machine's store from before the restore in ${await saveSupersededStore(files)}\n`);
  } catch (error) {
    const { name } = loadSettings(files.settings);
    const question = `${name} may hold the last copy of writes that the restored cluster lacks, and its store cannot be saved (${messageOf(error)}). Erase it?`;
    await requireConfirmation(context, { question, name, flag: "--erase-last-copy" });
  }
}

function lastCopyConfirmation(files: MachineFiles, deletesData: boolean): Confirmation {
  const { name, cluster } = settingsIfReadable(files) ?? { name: hostname(), cluster: undefined };
  const which = cluster === undefined ? "its cluster" : `the cluster ${cluster.clusterName}`;
  const volumes = deletesData ? ", and the data of its volumes" : "";
  const question = `${name} may hold the last copy of ${which}. Erase all objects, the CAs and keys, and the backups in ${defaultBackupDirectory(files)} with their passphrase${volumes}?`;
  return { question, name, flag: "--erase-last-copy" };
}

function settingsIfReadable(files: MachineFiles): MachineSettings | undefined {
  try {
    return findSettings(files.settings);
  } catch {
    return undefined; // --force resets a machine whose settings are damaged
  }
}

export function readWords<const Spec extends FlagSpec>(
  spec: Spec,
  argv: readonly string[],
  most: number,
): { readonly values: FlagValues<Spec>; readonly names: readonly string[]; readonly given: ReadonlySet<string> } {
  const parsed = parseFlags(spec, { argv });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  const { values, positional, given } = parsed;
  if (positional.length > most) throw new AppError("cli.usage", `unexpected: ${positional.slice(most).join(" ")}`);
  return { values, names: positional, given };
}
