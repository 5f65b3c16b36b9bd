// Applies the flags of `keelson reconfigure --all` to one machine. Unlike on a single machine, a flag that does not concern it, or
// that removes what it does not have, is no error. So a machine that is not concerned is not restarted.
import { AppError, must } from "@keelson/base";
import { readExtraArgs } from "@keelson/components";
import { parseFlags } from "@keelson/process";
import { changeFlags, reconfigured, reconfigureFlags } from "../request/reconfiguration.ts";
import type { ClusterSettings, MachineSettings } from "../settings/machine-settings.ts";

type Fields = readonly (keyof ClusterSettings)[];

const ofHistory: Fields = ["historyMs", "historyBytes", "historySecretsMs"];
const ofControlPlanes: Fields = [...ofHistory, "certSANs", "loadBalancerAddresses", "extraArgs"];

/** Throws AppError `cli.usage`. */
export function withFlags(settings: MachineSettings, flags: Readonly<Record<string, unknown>>): MachineSettings {
  const unknown = Object.keys(flags).find((name) => !changeFlags.some((known) => known === name));
  if (unknown !== undefined)
    throw new AppError("cli.usage", `this machine's release has no --${unknown}: upgrade it first`);
  const defaults = parseFlags(reconfigureFlags, { argv: [] });
  const values = { ...must(defaults.ok ? defaults.values : undefined, "every flag has a default"), ...flags };
  const present = { ...settings.cluster.extraArgs, ...settings.extraArgs };
  const removed = values["remove-extra-args"].filter((name) => {
    const { machine, cluster } = readExtraArgs([`${name}=`]);
    return Object.entries({ ...machine, ...cluster }).some(([process, named]) =>
      Object.keys(named).some((flag) => present[process]?.[flag] !== undefined),
    );
  });
  const { role } = settings;
  const changed = reconfigured(
    { ...settings, role: "control-plane" },
    { ...values, "remove-extra-args": removed },
    new Set(Object.keys(flags)),
  );
  if (role === "control-plane") return changed;
  const { cluster, ignoredChecks = [] } = changed;
  if (role === "worker") return { ...changed, role, cluster: withFieldsOf(cluster, settings.cluster, ofControlPlanes) };
  const { store: _, ...others } = settings.cluster.extraArgs ?? {};
  const store = cluster.extraArgs?.["store"];
  const extraArgs = { ...others, ...(store !== undefined && { store }) };
  return { ...settings, ignoredChecks, cluster: { ...withFieldsOf(settings.cluster, cluster, ofHistory), extraArgs } };
}

/** `cluster`, with the named fields as `source` has or lacks them. */
function withFieldsOf(cluster: ClusterSettings, source: ClusterSettings, names: readonly string[]): ClusterSettings {
  return Object.fromEntries([
    ...Object.entries(cluster).filter(([name]) => !names.includes(name)),
    ...Object.entries(source).filter(([name]) => names.includes(name)),
  ]) as ClusterSettings;
}
