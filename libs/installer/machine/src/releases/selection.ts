// The releases that `keelson upgrade --all` has unpacked on this machine, and the file that says which one runs. The service
// always starts the installed `keelson`, which hands over to that release. So every release reads this file: only add to it.
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError, messageOf, productVersion } from "@keelson/base";
import { type Release, releaseToStart, type Selection } from "@keelson/lifecycle";
import { mainOf, ownModulesFlag } from "@keelson/supervisor";
import { machineFiles, type MachineFiles } from "../files.ts";
import { identityOf, isRunning, type ProcessIdentity } from "./process-identity.ts";

type StoredSelection = Selection<ProcessIdentity> & {
  /** The argument vector that starts the installed release. */
  readonly installedCommand: readonly string[];
};

const commandLine = mainOf("cli");
const ownCommand = [process.execPath, ownModulesFlag, commandLine];

export function releasesFolder({ layout }: MachineFiles): string {
  return join(layout.dataDir, "releases");
}

/** Holds the files of the package with this digest. */
export function releaseFolder(files: MachineFiles, digest: string): string {
  return join(releasesFolder(files), digest);
}

export function selectionFile(files: MachineFiles): string {
  return join(releasesFolder(files), "selection.json");
}

/** Holds what is needed to unpack and select a release again, outside the data directory. */
export function packagesFolder({ layout }: MachineFiles): string {
  return `${layout.dataDir}-packages`;
}

export function keptPackage(files: MachineFiles, digest: string): string {
  return join(packagesFolder(files), `${digest}.deb`);
}

export function selectionCopy(files: MachineFiles): string {
  return join(packagesFolder(files), "selection.json");
}

/** The release of this process. */
export function ownRelease(files: MachineFiles): Release {
  const folder = releasesFolder(files);
  const prefix = `${existsSync(folder) ? realpathSync(folder) : folder}/`;
  const [digest] = commandLine.startsWith(prefix) ? commandLine.slice(prefix.length).split("/") : [];
  return { version: productVersion, ...(digest !== undefined && { digest }) };
}

/** The files of the machine on which a rollout has unpacked this process's release, unless it already runs that. */
export function unselectedReleaseFiles(): MachineFiles | undefined {
  const rootLength = commandLine.indexOf(releasesFolder(machineFiles()));
  const files = rootLength > 0 ? machineFiles(commandLine.slice(0, rootLength)) : machineFiles();
  const { digest } = ownRelease(files);
  return digest === undefined || digest === readSelection(files)?.current.digest ? undefined : files;
}

/** The release that the machine starts after a power cut. */
export function currentRelease(files: MachineFiles): Release {
  return readSelection(files)?.current ?? ownRelease(files);
}

/** The argument vector that starts `keelson` of this release. */
export function commandOfRelease(files: MachineFiles, { digest }: Release): readonly string[] {
  if (digest === ownRelease(files).digest) return ownCommand;
  if (digest !== undefined) return [join(releaseFolder(files, digest), "usr/bin/keelson")];
  return readSelection(files)?.installedCommand ?? ownCommand;
}

/** The agent starts with `candidate` for as long as this process lives. Without one, it starts with `current`. */
export function selectRelease(files: MachineFiles, current: Release, candidate?: Release): void {
  const selection: StoredSelection = {
    current,
    candidate: candidate && { release: candidate, watcher: identityOf(process.pid) },
    installedCommand: commandOfRelease(files, { version: productVersion }),
  };
  writeWhole(selectionFile(files), `${JSON.stringify(selection)}\n`);
  writeWhole(selectionCopy(files), `${JSON.stringify({ ...selection, candidate: undefined })}\n`);
}

/** For the agent: replaces this process with the selected release, unless it is that release. */
export function handOverAgent(files: MachineFiles, words: readonly string[]): void {
  const selection = readSelection(files);
  if (selection !== undefined) handOver(files, releaseToStart(selection, isRunning), words);
}

/** For other commands: the release from which the installed `keelson` must run them, if it is not its own. */
export function releaseOfCommands(files: MachineFiles): Release | undefined {
  const selection = readSelection(files);
  return selection?.installedCommand.at(-1) === commandLine && selection.current.digest !== undefined
    ? selection.current
    : undefined;
}

/** Keeps the process ID, by which systemd knows the service. Returns only if this process is of that release. */
export function handOver(files: MachineFiles, release: Release, words: readonly string[]): void {
  if (release.digest === ownRelease(files).digest) return;
  const [program = "", ...before] = commandOfRelease(files, release);
  if (!existsSync(program) || process.execve === undefined)
    throw new AppError(
      "machine.service",
      `cannot start ${program} of release ${release.version}: install that release and run keelson upgrade`,
    );
  process.execve(program, [program, ...before, ...words]);
}

function readSelection(files: MachineFiles): StoredSelection | undefined {
  return readState<StoredSelection>(selectionFile(files));
}

/** One of the JSON files in `releasesFolder`; undefined if it is missing. Throws AppError `machine.bad-settings`. */
export function readState<T>(path: string): T | undefined {
  if (!existsSync(path)) return undefined;
  try {
    return JSON.parse(readFileSync(path, "utf8")) as T;
  } catch (error) {
    throw new AppError("machine.bad-settings", `cannot read ${path}: ${messageOf(error)}`, { cause: error });
  }
}
