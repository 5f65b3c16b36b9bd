// Says which local cluster, machine or store a command acts on, if its command line leaves that to a default. The commands
// that take a kubeconfig name their cluster themselves (history/cluster-name.ts).
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { AppError } from "@keelson/base";
import { layoutOf, machineDataDir, machineSettings, usualDataDir } from "@keelson/supervisor";
import type { Command } from "./command.ts";
import { describeLocalCluster } from "./history/cluster-name.ts";

/** What the defaults lead to on this host. */
export type Defaults = {
  readonly dataDir: string;
  readonly hasLocalCluster: boolean;
  /** Whether `keelson init` or `keelson join` has run here. */
  readonly isMachine: boolean;
  readonly hostName: string;
};

/** These name their target themselves. */
const selfNaming: ReadonlySet<string> = new Set(["up", "store up", "status"]);

/** Reads the defaults from the file system. */
export function readDefaults(): Defaults {
  const dataDir = resolve(usualDataDir);
  const hasLocalCluster = existsSync(layoutOf(dataDir).clusterFile);
  return { dataDir, hasLocalCluster, isMachine: existsSync(machineSettings), hostName: hostname() };
}

/**
 * Returns the line that names the target, or undefined if a flag names it or the command has none. Throws AppError
 * `cli.usage` if the command could mean both a local cluster and this machine.
 */
export function defaultTargetLine(
  { name, flags }: Pick<Command, "name" | "flags">,
  argv: readonly string[],
  defaults: Defaults,
): string | undefined {
  const isGiven = (flag: string): boolean => argv.some((word) => word === `--${flag}` || word.startsWith(`--${flag}=`));
  if (isGiven("data-dir") && isGiven("root") && flags["data-dir"] !== undefined && flags["root"] !== undefined)
    throw new AppError("cli.usage", "--data-dir and --root each name a cluster; give one of them");
  if (selfNaming.has(name) || ["data-dir", "root", "kubeconfig", "endpoints"].some(isGiven)) return undefined;
  const { dataDir, hasLocalCluster, isMachine } = defaults;
  if (flags["root"] !== undefined) {
    if (flags["data-dir"] === undefined || !hasLocalCluster || isGiven("force-new-cluster"))
      return machineLine(defaults);
    if (!isMachine || dataDir === machineDataDir) return dataDirLine(defaults);
    throw new AppError(
      "cli.usage",
      `this is a machine of a cluster, and ${dataDir} has a local one: choose with --root / or --data-dir ${dataDir}`,
    );
  }
  if (flags["data-dir"]?.default === usualDataDir) return dataDirLine(defaults);
  const endpoints = String(flags["endpoints"]?.default ?? "");
  return endpoints === "" ? undefined : `Store: ${endpoints}`;
}

/** Returns the line that names what runs in the default data directory. */
export function dataDirLine(defaults: Defaults): string {
  const { dataDir, isMachine } = defaults;
  return isMachine && dataDir === machineDataDir ? machineLine(defaults) : `Cluster: ${describeLocalCluster(dataDir)}`;
}

function machineLine({ hostName }: Defaults): string {
  return `Machine: ${hostName}`;
}
