// Flags of keelson-cloud-controller-manager, with upstream's names and defaults.
import { isCidr } from "@keelson/api";
import { type LeaderConfig, leaderFlags, parseLeaderFlags } from "@keelson/control";
import { flagsHelp, type FlagSpec } from "@keelson/process";
import { workersCount, workersMax } from "./limits.ts";

const controllerNames = ["cloud-node", "cloud-node-lifecycle", "node-route", "service-lb"] as const;

export type ControllerName = (typeof controllerNames)[number];

const spec = {
  ...leaderFlags("cloud controller manager", "cloud-controller-manager"),
  "cloud-provider": { kind: "string", default: "local", oneOf: ["local"], help: "the provider" },
  "cloud-config": { kind: "string", default: undefined, help: "the provider's configuration file" },
  controllers: {
    kind: "list",
    default: ["*"],
    help: `controllers to run: '*' enables all, 'name' enables one, '-name' disables one. All controllers: ${controllerNames.join(", ")}`,
  },
  "cluster-cidr": { kind: "list", default: [], help: "CIDR ranges for pods; without them no routes are configured" },
  "node-monitor-period": {
    kind: "duration",
    default: 5_000,
    help: "how often the machine of a node that is not Ready is checked",
  },
  "node-status-update-frequency": {
    kind: "duration",
    default: 300_000,
    help: "how often the nodes' addresses are updated",
  },
  "concurrent-node-syncs": {
    kind: "int",
    default: workersCount,
    min: 1,
    max: workersMax,
    help: "new nodes that are initialized at the same time",
  },
  "concurrent-node-status-updates": {
    kind: "int",
    default: 0,
    min: 0,
    max: workersMax,
    help: "nodes whose addresses are updated at the same time; 0 means --concurrent-node-syncs",
  },
  "route-reconciliation-period": { kind: "duration", default: 10_000, help: "how often routes are reconciled" },
} as const satisfies FlagSpec;

const periods = ["node-monitor-period", "node-status-update-frequency", "route-reconciliation-period"] as const;

export type CloudControllerManagerConfig = LeaderConfig & {
  readonly cloudConfigFile: string;
  readonly controllers: readonly ControllerName[];
  readonly clusterCidrs: readonly string[];
  readonly monitorPeriodMs: number;
  readonly addressPeriodMs: number;
  readonly routePeriodMs: number;
  readonly nodeWorkers?: { readonly initialize: number; readonly update: number };
};

export const cloudControllerManagerHelp = `keelson-cloud-controller-manager: keeps Nodes, routes and load balancers in step with a cloud.

${flagsHelp(spec)}`;

export type CloudControllerManagerConfigResult =
  | { readonly ok: true; readonly config: CloudControllerManagerConfig; readonly warnings: readonly string[] }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses flags and environment variables, and reports all problems together. */
export function parseCloudControllerManagerConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
): CloudControllerManagerConfigResult {
  const flags = parseLeaderFlags(spec, argv, env, (values) => [
    ...(values["cloud-config"] === undefined ? ["--cloud-config is required"] : []),
    ...values["cluster-cidr"].filter((cidr) => !isCidr(cidr)).map((cidr) => `--cluster-cidr: "${cidr}" is not a CIDR`),
    ...periods.filter((flag) => values[flag] < 100).map((flag) => `--${flag} must be at least 100ms`),
    ...values.controllers
      .filter((item) => item !== "*" && !controllerNames.some((name) => name === shortName(item).replace(/^-/, "")))
      .map((item) => `--controllers: "${item}" is not in the list of known controllers`),
  ]);
  if (!flags.ok) return flags;
  const { values, warnings } = flags;
  const wanted = values.controllers.map(shortName);
  return {
    ok: true,
    warnings,
    config: {
      ...flags.config,
      cloudConfigFile: values["cloud-config"] ?? "",
      controllers: controllerNames.filter(
        (name) => !wanted.includes(`-${name}`) && (wanted.includes("*") || wanted.includes(name)),
      ),
      clusterCidrs: values["cluster-cidr"],
      monitorPeriodMs: values["node-monitor-period"],
      addressPeriodMs: values["node-status-update-frequency"],
      routePeriodMs: values["route-reconciliation-period"],
      nodeWorkers: {
        initialize: values["concurrent-node-syncs"],
        update: values["concurrent-node-status-updates"] || values["concurrent-node-syncs"],
      },
    },
  };
}

/** Upstream's names end in `-controller`. */
function shortName(item: string): string {
  return item.replace(/-controller$/, "");
}
