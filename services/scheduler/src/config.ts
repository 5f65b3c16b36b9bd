// Flags of keelson-scheduler, with upstream's names where they have the same meaning.
import { nodeProxyAddressOf, nodeProxyFlags } from "@keelson/avoided-nodes";
import { leaderFlags, parseLeaderFlags, type LeaderConfig } from "@keelson/control";
import { type ComponentDescription, flagsHelp, type FlagSpec, flagTexts, parseFlags } from "@keelson/process";
import { deschedulingStrategies } from "@keelson/scheduling";
import { type ConfigFile, loadConfigFile, type ReadFile } from "./config-file.ts";
import { schedulerConfigz } from "./configz.ts";
import type { DeschedulerConfig } from "./descheduler.ts";

const spec = {
  config: {
    kind: "string",
    default: undefined,
    help: "KubeSchedulerConfiguration file with profiles and extenders; flags take precedence over it",
  },
  ...leaderFlags("scheduler", "kube-scheduler"),
  ...nodeProxyFlags,
  "scheduler-name": {
    kind: "string",
    default: "default-scheduler",
    help: "schedule the pods that have this spec.schedulerName",
  },
  "percentage-of-nodes-to-score": {
    kind: "int",
    default: 0,
    min: 0,
    max: 100,
    help: "percentage of a large cluster's nodes to score; 0 derives it from the cluster's size",
  },
  "descheduler-interval": {
    kind: "duration",
    default: 0,
    help: "how often the descheduler looks for pods that would be placed better; 0 turns it off",
  },
  "descheduler-strategies": {
    kind: "list",
    default: deschedulingStrategies,
    help: "reasons for which the descheduler evicts pods",
  },
  "rebalance-after-node-loss": {
    kind: "bool",
    default: true,
    help: "spread replicas again when a lost node returns; the descheduler, if it is on, does that instead",
  },
  seed: { kind: "string", default: "keelson", help: "random seed for breaking ties between nodes" },
} as const satisfies FlagSpec;

export type SchedulerConfig = LeaderConfig & {
  readonly nodeProxyAddress?: string | undefined;
  readonly schedulerName: string;
  readonly percentageOfNodesToScore: number;
  readonly seed: string;
  /** Replaces the scheduler name and the percentage. */
  readonly file?: ConfigFile | undefined;
  readonly descheduler?: DeschedulerConfig | undefined;
  readonly rebalancesAfterNodeLoss?: boolean;
};

export const schedulerHelp = `keelson-scheduler: assigns pods to nodes.

${flagsHelp(spec)}`;

export type SchedulerConfigResult =
  | {
      readonly ok: true;
      readonly config: SchedulerConfig;
      readonly warnings: readonly string[];
      readonly description?: ComponentDescription;
    }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses flags, environment variables and the configuration file, and reports all problems together. */
export function parseSchedulerConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
  readFile: ReadFile = noFiles,
): SchedulerConfigResult {
  const given = parseFlags(spec, { argv, env });
  if (!given.ok) return given;
  const loaded = given.values.config ? loadConfigFile(given.values.config, readFile) : undefined;
  if (loaded?.ok === false) return loaded;
  const file = loaded?.file;
  const ofFile = Object.entries(file?.flags ?? {}).filter(([name]) => !given.given.has(name));
  const flags = parseLeaderFlags(
    spec,
    [...ofFile.map(([name, value]) => `--${name}=${value}`), ...argv],
    env,
    (values) => [
      ...values["descheduler-strategies"]
        .filter((name) => !deschedulingStrategies.some((known) => known === name))
        .map((name) => `--descheduler-strategies takes ${deschedulingStrategies.join(", ")}, not "${name}"`),
      ...["scheduler-name", "percentage-of-nodes-to-score"]
        .filter((name) => file !== undefined && given.given.has(name))
        .map((name) => `--${name} cannot be combined with --config: set it in the file's profiles`),
    ],
  );
  if (!flags.ok) return flags;
  const { values } = flags;
  const problems: string[] = [];
  const nodeProxyAddress = nodeProxyAddressOf(values, problems);
  if (problems.length > 0) return { ok: false, problems };
  const intervalMs = values["descheduler-interval"];
  const strategies = deschedulingStrategies.filter((name) => values["descheduler-strategies"].includes(name));
  const warnings = [...flags.warnings, ...(file?.warnings ?? [])];
  const config: SchedulerConfig = {
    ...flags.config,
    nodeProxyAddress,
    schedulerName: values["scheduler-name"],
    percentageOfNodesToScore: values["percentage-of-nodes-to-score"],
    seed: values.seed,
    file,
    descheduler: intervalMs > 0 ? { intervalMs, strategies } : undefined,
    rebalancesAfterNodeLoss: values["rebalance-after-node-loss"],
  };
  const description = {
    component: "kube-scheduler",
    flags: flagTexts(spec, values),
    configz: schedulerConfigz(config),
  };
  return { ok: true, warnings, config, description };
}

function noFiles(): never {
  throw new Error("this program does not read files");
}
