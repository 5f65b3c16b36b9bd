// Reads a KubeSchedulerConfiguration. Each field has its effect, or is named in a warning or a problem.
import { podBackoffMaxMs, podBackoffMinMs } from "../limits.ts";
import { pluginsWith, type SchedulingProfile } from "../profile.ts";
import type { Backoff } from "../queue/scheduling-queue.ts";
import { type ExtenderConfig, readExtenders } from "./extenders.ts";
import { Fields, type Findings, rejectDuplicates } from "./fields.ts";
import { configApiVersion, readPluginArgs } from "./plugin-args.ts";
import { selectPlugins } from "./plugin-sets.ts";

export type SchedulerConfiguration = {
  /** At least one. */
  readonly profiles: readonly SchedulingProfile[];
  readonly extenders: readonly ExtenderConfig[];
  readonly backoff: Backoff;
  /** The settings that are also flags, by flag name. */
  readonly flags: Readonly<Record<string, string>>;
};

export type ConfigurationResult =
  | { readonly ok: true; readonly configuration: SchedulerConfiguration; readonly warnings: readonly string[] }
  | { readonly ok: false; readonly problems: readonly string[] };

/** `document` is the parsed file. All problems are reported together. */
export function readSchedulerConfiguration(document: unknown): ConfigurationResult {
  const findings: Findings = { problems: [], warnings: [] };
  const root = new Fields(document, "", findings);
  root.requiredText("apiVersion", [configApiVersion]);
  root.requiredText("kind", ["KubeSchedulerConfiguration"]);
  root.withoutEffect(["parallelism"], "nodes are evaluated on one thread");
  root.withoutEffect(["enableProfiling", "enableContentionProfiling"], "there are no Go profiles");
  root.withoutEffect(["delayCacheUntilActive"], "a standby always keeps its cache current");
  const minMs = (root.int("podInitialBackoffSeconds", 1) ?? podBackoffMinMs / 1_000) * 1_000;
  const maxMs = (root.int("podMaxBackoffSeconds", 1) ?? podBackoffMaxMs / 1_000) * 1_000;
  if (maxMs < minMs) root.reject("podMaxBackoffSeconds", "must be at least podInitialBackoffSeconds");
  const extenders = readExtenders(root);
  const profiles = readProfiles(root, extenders, findings);
  const configuration = { profiles, extenders, backoff: { minMs, maxMs }, flags: readFlags(root) };
  root.rejectUnknown();
  const { problems, warnings } = findings;
  return problems.length > 0 ? { ok: false, problems } : { ok: true, configuration, warnings };
}

function readProfiles(root: Fields, extenders: readonly ExtenderConfig[], findings: Findings): SchedulingProfile[] {
  const percentage = root.int("percentageOfNodesToScore", 0, 100) ?? 0;
  const listed = root.objects("profiles");
  const items = listed.length > 0 ? listed : [new Fields({}, "profiles[0]", findings)];
  const ofExtenders = extenders
    .flatMap(({ managedResources }) => managedResources)
    .flatMap(({ name, ignoredByScheduler }) => (ignoredByScheduler ? [name] : []));
  const profiles = items.map((item): SchedulingProfile => {
    const { preemptionCandidates, bindingTimeoutMs, ignored, ...args } = readPluginArgs(item);
    const all = pluginsWith({ ...args, ignored: { ...ignored, names: [...ignored.names, ...ofExtenders] } });
    return {
      schedulerName:
        items.length > 1 ? item.requiredText("schedulerName") : (item.text("schedulerName") ?? "default-scheduler"),
      percentageOfNodesToScore: item.int("percentageOfNodesToScore", 0, 100) ?? percentage,
      ...selectPlugins(item.object("plugins"), all),
      ...(preemptionCandidates === undefined ? {} : { preemptionCandidates }),
      ...(bindingTimeoutMs === undefined ? {} : { bindingTimeoutMs }),
    };
  });
  const names = profiles.map(({ schedulerName }) => schedulerName);
  rejectDuplicates(items, "schedulerName", names);
  return profiles;
}

function readFlags(root: Fields): Readonly<Record<string, string>> {
  const [election, connection] = [root.object("leaderElection"), root.object("clientConnection")];
  connection.withoutEffect(["qps", "burst"], "requests are limited by the number in flight, not by rate");
  connection.withoutEffect(["contentType", "acceptContentTypes"], "the client chooses its encoding");
  const duration = (name: string): string | undefined => {
    const ms = election.durationMs(name);
    return ms === undefined || ms === 0 ? undefined : `${ms}ms`;
  };
  const flags = {
    kubeconfig: connection.text("kubeconfig"),
    "leader-elect": election.bool("leaderElect")?.toString(),
    "leader-elect-lease-duration": duration("leaseDuration"),
    "leader-elect-renew-deadline": duration("renewDeadline"),
    "leader-elect-retry-period": duration("retryPeriod"),
    "leader-elect-resource-lock": election.text("resourceLock", ["leases"]),
    "leader-elect-resource-name": election.text("resourceName"),
    "leader-elect-resource-namespace": election.text("resourceNamespace"),
  };
  return Object.fromEntries(Object.entries(flags).filter((flag): flag is [string, string] => flag[1] !== undefined));
}
