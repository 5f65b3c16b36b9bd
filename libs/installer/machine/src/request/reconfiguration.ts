// `keelson reconfigure`: the settings that can change after `init`, and how its flags are applied to them.
import { AppError } from "@keelson/base";
import { changedExtraArgs, readExtraArgs, type SplitArgs } from "@keelson/components";
import { disableFlag } from "@keelson/components/disable";
import { changedHistory, historyFlagNames, historyFlags } from "@keelson/components/history";
import type { FlagSpec, FlagValues } from "@keelson/process";
import { checkNames } from "../problem.ts";
import type { ClusterSettings, MachineSettings } from "../settings/machine-settings.ts";
import { checkClusterSettings, checkedHistory } from "./check-settings.ts";
import { initFlags, rootFlag } from "./flags.ts";

export const reconfigureFlags = {
  ...rootFlag,
  "extra-args": { kind: "list", default: [], help: "component flags to set, as PROCESS.FLAG=VALUE; others are kept" },
  "remove-extra-args": { kind: "list", default: [], help: "component flags to remove, as PROCESS.FLAG" },
  "apiserver-cert-extra-sans": {
    kind: "list",
    default: [],
    help: "replaces the extra Subject Alternative Names of the API server certificate",
  },
  "control-plane-endpoint": {
    kind: "string",
    default: undefined,
    help: "stable DNS name or address of the API servers; empty removes it",
  },
  "floating-ip": {
    kind: "string",
    default: undefined,
    help: "virtual IP for the API, the ingress and Gateways, held by one control plane; empty removes it",
  },
  "load-balancer-addresses": {
    kind: "list",
    default: [],
    help: "replaces the addresses for LoadBalancer Services: nodes, or CIDRs and ranges (FIRST-LAST)",
  },
  disable: { ...disableFlag, help: `replaces the ${disableFlag.help}; empty turns all on again` },
  "pod-encryption": {
    ...initFlags["pod-encryption"],
    default: undefined,
    help: "wireguard encrypts the traffic between pods of different nodes; nodes that differ in this cannot reach each other's pods",
  },
  ...historyFlags,
  "ignore-checks": {
    kind: "list",
    default: [],
    help: "replaces the checks that keelson status leaves out for this machine, such as Firewall",
  },
  "ignore-preflight-errors": initFlags["ignore-preflight-errors"],
  "dry-run": { kind: "bool", default: false, help: "print the resulting settings, and change nothing" },
} as const satisfies FlagSpec;

type Values = FlagValues<typeof reconfigureFlags>;

/** The flags that say what to change. */
export const changeFlags = [
  "extra-args",
  "remove-extra-args",
  "apiserver-cert-extra-sans",
  "control-plane-endpoint",
  "floating-ip",
  "load-balancer-addresses",
  "disable",
  "pod-encryption",
  ...historyFlagNames,
  "ignore-checks",
] as const satisfies readonly (keyof Values)[];

/** Only the flags in `given` count. Throws AppError `cli.usage`. */
export function reconfigured(settings: MachineSettings, values: Values, given: ReadonlySet<string>): MachineSettings {
  const added = readExtraArgs(values["extra-args"]);
  const removed = readExtraArgs(values["remove-extra-args"].map((name) => `${name}=`));
  const {
    extraArgs = {},
    cluster: { extraArgs: clusterArgs = {} },
  } = withExtraArgs(settings, values);
  const { controlPlaneEndpoint: oldEndpoint, floatingIp: oldFloatingIp, podEncryption, ...rest } = settings.cluster;
  const controlPlaneEndpoint = values["control-plane-endpoint"] ?? oldEndpoint ?? "";
  const floatingIp = values["floating-ip"] ?? oldFloatingIp ?? "";
  const cluster: ClusterSettings = {
    ...rest,
    ...(controlPlaneEndpoint !== "" && { controlPlaneEndpoint }),
    ...(floatingIp !== "" && { floatingIp }),
    ...(given.has("apiserver-cert-extra-sans") && { certSANs: values["apiserver-cert-extra-sans"] }),
    ...(given.has("load-balancer-addresses") && { loadBalancerAddresses: values["load-balancer-addresses"] }),
    ...(given.has("disable") && { disabled: values.disable }),
    ...((values["pod-encryption"] ?? podEncryption) === "wireguard" && { podEncryption: "wireguard" }),
    ...changedHistory(rest, checkedHistory(values), given),
    extraArgs: clusterArgs,
  };
  checkClusterSettings(cluster);
  const ofControlPlane = [
    ...["apiserver-cert-extra-sans", "load-balancer-addresses", ...historyFlagNames]
      .filter((flag) => given.has(flag))
      .map((flag) => `--${flag}`),
    ...Object.keys({ ...added.cluster, ...removed.cluster }),
  ];
  if (settings.role === "worker" && ofControlPlane.length > 0)
    throw new AppError(
      "cli.usage",
      `${ofControlPlane.join(", ")}: only control planes have this, and this is a worker`,
    );
  if (settings.role === "store") rejectForStoreOnly(given, [added, removed]);
  const own = given.has("disable") && settings.disabled !== undefined && { disabled: [] };
  const ignored = given.has("ignore-checks") && { ignoredChecks: values["ignore-checks"].map(checkNameOf) };
  return { ...settings, ...own, ...ignored, extraArgs, cluster };
}

/** Applies only `--extra-args` and `--remove-extra-args`, as `keelson restore` does. Throws AppError `cli.usage`. */
export function withExtraArgs(
  settings: MachineSettings,
  values: Pick<Values, "extra-args" | "remove-extra-args">,
): MachineSettings {
  const added = readExtraArgs(values["extra-args"]);
  const removed = readExtraArgs(values["remove-extra-args"].map((name) => `${name}=`));
  const { cluster, extraArgs } = settings;
  return {
    ...settings,
    extraArgs: changedExtraArgs(extraArgs ?? {}, added.machine, removed.machine),
    cluster: { ...cluster, extraArgs: changedExtraArgs(cluster.extraArgs ?? {}, added.cluster, removed.cluster) },
  };
}

function rejectForStoreOnly(given: ReadonlySet<string>, args: readonly SplitArgs[]): void {
  const apply: readonly string[] = ["extra-args", "remove-extra-args", "ignore-checks", ...historyFlagNames];
  const others = [
    ...changeFlags.filter((flag) => given.has(flag) && !apply.includes(flag)).map((flag) => `--${flag}`),
    ...args
      .flatMap(({ machine, cluster }) => Object.keys({ ...machine, ...cluster }))
      .filter((name) => name !== "store"),
  ];
  if (others.length > 0)
    throw new AppError("cli.usage", `${others.join(", ")}: a store-only machine does not have this`);
}

function checkNameOf(given: string): string {
  const name = checkNames.find((known) => known.toLowerCase() === given.toLowerCase());
  if (name !== undefined) return name;
  throw new AppError("cli.usage", `--ignore-checks: there is no check ${given}; there are ${checkNames.join(", ")}`);
}
