// Parses `--extra-args`, the user's own flags for a cluster's processes: `kubelet.max-pods=250`.
import { AppError } from "@keelson/base";
import type { ExtraArgs } from "@keelson/lifecycle";

/** Processes whose flags are set per machine; the flags of all others are cluster-wide. */
const ofMachine: ReadonlySet<string> = new Set(["kubelet", "kube-proxy", "pod-network"]);

const ofCluster: ReadonlySet<string> = new Set([
  "store",
  "apiserver",
  "scheduler",
  "controller-manager",
  "dns",
  "ingress",
]);
/** Their flags are passed on too, but they are not listed: most of their settings are in files. */
const alsoKnown: ReadonlySet<string> = new Set(["nats", "containerd", "runtime"]);

export type SplitArgs = { readonly machine: ExtraArgs; readonly cluster: ExtraArgs };

/** `items`: the flag's value split at commas; commas inside a value are restored. Throws AppError `cli.usage`. */
export function readExtraArgs(items: readonly string[]): SplitArgs {
  const whole: string[] = [];
  for (const item of items) {
    const last = whole.length - 1;
    if (last < 0 || /^[a-z-]+\.[a-z0-9-]+=/.test(item)) whole.push(item);
    else whole[last] = `${whole[last]},${item}`;
  }
  const split = { machine: {}, cluster: {} } as Record<keyof SplitArgs, Record<string, Record<string, string>>>;
  for (const item of whole) {
    const [, process, flag, value] = /^([a-z-]+)\.([a-z0-9-]+)=([^]*)$/.exec(item) ?? [];
    if (process === undefined || flag === undefined || value === undefined)
      throw new AppError("cli.usage", `--extra-args has the form PROCESS.FLAG=VALUE, not "${item}"`);
    if (![ofMachine, ofCluster, alsoKnown].some((names) => names.has(process)))
      throw new AppError(
        "cli.usage",
        `there is no process ${process}: choose from ${[...ofCluster, ...ofMachine].join(", ")}`,
      );
    const side = split[ofMachine.has(process) ? "machine" : "cluster"];
    side[process] = { ...side[process], [flag]: value };
  }
  return split;
}

/** Only the names of `removed` count. Throws AppError `cli.usage` for one that is not set. */
export function changedExtraArgs(present: ExtraArgs, added: ExtraArgs, removed: ExtraArgs): ExtraArgs {
  const result = new Map(Object.entries(present).map(([process, flags]) => [process, new Map(Object.entries(flags))]));
  for (const [process, flags] of Object.entries(removed))
    for (const flag of Object.keys(flags))
      if (result.get(process)?.delete(flag) !== true)
        throw new AppError("cli.usage", `${process}.${flag} is not set; ${describeFlags(present)}`);
  for (const [process, flags] of Object.entries(added))
    result.set(process, new Map([...(result.get(process) ?? []), ...Object.entries(flags)]));
  const inUse = [...result].filter(([, flags]) => flags.size > 0);
  return Object.fromEntries(inUse.map(([process, flags]) => [process, Object.fromEntries(flags)]));
}

function describeFlags(extraArgs: ExtraArgs): string {
  const names = Object.entries(extraArgs).flatMap(([process, flags]) =>
    Object.keys(flags).map((flag) => `${process}.${flag}`),
  );
  return names.length === 0 ? "no flag of that process is" : `these are: ${names.join(", ")}`;
}
