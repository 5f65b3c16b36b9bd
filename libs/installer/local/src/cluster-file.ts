// The identity of a data directory: its cluster, and the options that it was created with.
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { AppError, messageOf } from "@keelson/base";
import { changedHistory } from "@keelson/components/history";
import { changedExtraArgs } from "@keelson/components";
import { withoutRemovedFlags } from "@keelson/lifecycle";
import { hasKubelets, kubeletsMax } from "./node-processes.ts";
import { type ClusterOptions, historySettingsOf, type UpRequest } from "./options.ts";
import { writeWhole } from "@keelson/adapters/whole-file";

export type ClusterIdentity = {
  readonly format: 1;
  /** Token that keeps members of different clusters apart. */
  readonly token: string;
  readonly options: ClusterOptions;
};

/** The flag of each option that cannot change after the directory is created. */
const fixedFlags: Readonly<Record<string, Exclude<keyof ClusterOptions, "extraArgs">>> = {
  "port-base": "portBase",
  "store-members": "storeMembers",
  members: "storeMembers",
  "insecure-store": "insecureStore",
  insecure: "insecureStore",
  "cloud-provider": "cloudProvider",
};

/**
 * Returns the identity that a data directory has after `request`, and stores nothing. Throws AppError
 * `local.other-cluster` when a flag conflicts with the stored options. `choose` selects the node runtime of a new cluster.
 */
export function plannedIdentity(
  file: string,
  request: UpRequest,
  choose: () => Pick<ClusterOptions, "runtime" | "network"> = () => ({ runtime: "hollow" }),
): ClusterIdentity {
  if (!existsSync(file)) {
    const choice = choose();
    const options = { ...request.cluster, ...choice, ...mergedOptions(choice, request) };
    return { format: 1, token: newToken(), options };
  }
  const known = loadIdentity(file);
  if (known.options.storeOnly !== request.cluster.storeOnly) {
    throw otherCluster(
      file,
      known.options.storeOnly ? "holds only a store (keelson store up)" : "holds a whole cluster (keelson up)",
    );
  }
  for (const [flag, option] of Object.entries(fixedFlags)) {
    if (request.given.has(flag) && known.options[option] !== request.cluster[option]) {
      throw otherCluster(file, `was created with --${flag} ${String(known.options[option] ?? "none")}`);
    }
  }
  if (request.given.has("runtime") && request.runtime !== "auto" && request.runtime !== known.options.runtime)
    throw otherCluster(file, `was created with --runtime ${known.options.runtime}`);
  const families = String(known.options.ipFamilies ?? "IPv4");
  if (request.given.has("ip-families") && String(request.cluster.ipFamilies ?? "IPv4") !== families)
    throw otherCluster(file, `was created with --ip-families ${families}`);
  const history = changedHistory(historySettingsOf(known.options), historySettingsOf(request.cluster), request.given);
  const options = { ...known.options, ...history, ...mergedOptions(known.options, request) };
  if (options.runtime === "containerd" && known.options.sharedPaths === undefined) options.showsHostFiles = true;
  for (const [flag, option] of Object.entries(mutableFlags)) {
    if (request.given.has(flag)) Object.assign(options, { [option]: request.cluster[option] });
  }
  if (options.cloudProvider !== undefined && !hasKubelets(options))
    throw otherCluster(file, `has a cloud provider, which allows at most ${kubeletsMax} nodes`);
  if (options.runtime === "containerd" && !hasKubelets(options))
    throw otherCluster(file, `has real containers, which allow at most ${kubeletsMax} nodes`);
  return { ...known, options };
}

/** The options to which a request adds, and from which it removes. */
function mergedOptions(
  stored: Partial<ClusterOptions>,
  request: UpRequest,
): Pick<ClusterOptions, "extraArgs" | "sharedPaths"> {
  const { cluster, removedExtraArgs = {}, unsharedPaths = [] } = request;
  const unknown = unsharedPaths.find((path) => stored.sharedPaths?.includes(path) !== true);
  if (unknown !== undefined) throw new AppError("cli.usage", `--unshare-path: ${unknown} is not shared`);
  const kept = (stored.sharedPaths ?? []).filter((path) => !unsharedPaths.includes(path));
  const sharedPaths = [...new Set([...kept, ...(cluster.sharedPaths ?? [])])];
  if (sharedPaths.length > 0 && stored.runtime === "hollow")
    throw new AppError("cli.usage", "--share-path needs real containers, and this cluster's are simulated");
  const extraArgs = changedExtraArgs(stored.extraArgs ?? {}, cluster.extraArgs ?? {}, removedExtraArgs);
  return { extraArgs: Object.keys(extraArgs).length === 0 ? undefined : extraArgs, sharedPaths };
}

export function newToken(): string {
  return `keelson-${randomBytes(6).toString("hex")}`;
}

/** Options that may change between starts. */
const mutableFlags: Readonly<Record<string, keyof ClusterOptions>> = {
  "nats-servers": "natsServers",
  apiservers: "apiservers",
  schedulers: "schedulers",
  "scheduler-config": "schedulerConfig",
  "descheduler-interval": "deschedulerIntervalMs",
  "controller-managers": "controllerManagers",
  "registry-mirror": "registryMirror",
  nodes: "nodes",
  disable: "disabled",
};

export function loadIdentity(file: string): ClusterIdentity {
  try {
    const identity = JSON.parse(readFileSync(file, "utf8")) as ClusterIdentity;
    return { ...identity, options: withoutRemovedFlags(identity.options) };
  } catch (error) {
    throw new AppError("local.bad-data-dir", `cannot read ${file}: ${messageOf(error)}`, { cause: error });
  }
}

export function saveIdentity(file: string, identity: ClusterIdentity): void {
  writeWhole(file, `${JSON.stringify(identity, null, 2)}\n`);
}

function otherCluster(file: string, what: string): AppError {
  return new AppError("local.other-cluster", `the data directory ${dirname(file)} ${what}; choose another --data-dir`);
}
