// Flags of keelson-scheduler, with upstream's names where they have the same meaning.
import { leaderFlags, parseLeaderFlags, type LeaderConfig } from "@keelson/control";
import { flagsHelp, type FlagSpec } from "@keelson/process";

const spec = {
  ...leaderFlags("scheduler", "kube-scheduler"),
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
  seed: { kind: "string", default: "keelson", help: "random seed for breaking ties between nodes" },
} as const satisfies FlagSpec;

export type SchedulerConfig = LeaderConfig & {
  readonly schedulerName: string;
  readonly percentageOfNodesToScore: number;
  readonly seed: string;
};

export const schedulerHelp = `keelson-scheduler: assigns pods to nodes.

${flagsHelp(spec)}`;

export type SchedulerConfigResult =
  | { readonly ok: true; readonly config: SchedulerConfig; readonly warnings: readonly string[] }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses flags and environment variables, and reports all problems together. */
export function parseSchedulerConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
): SchedulerConfigResult {
  const flags = parseLeaderFlags(spec, argv, env);
  if (!flags.ok) return flags;
  const { values, warnings } = flags;
  return {
    ok: true,
    warnings,
    config: {
      ...flags.config,
      schedulerName: values["scheduler-name"],
      percentageOfNodesToScore: values["percentage-of-nodes-to-score"],
      seed: values.seed,
    },
  };
}
