// Ranks the suspects for a container that started and then failed. No decision can be made again here, because what a
// program makes of its settings is unknown. A change ranks by how well it fits the symptom, and by when it was made.
import { listAt } from "@keelson/api";
import { accountOf, dnsServer } from "@keelson/findings";
import { type Change, displayName, type ObjectRef } from "@keelson/history";
import { namespaceLabelsDependency } from "./admission.ts";
import { momentOf, type Timeline } from "./last-healthy.ts";
import { defaultedResourcesOf, limitRangesOf } from "./limit-ranges.ts";
import { suspectsMax } from "./limits.ts";
import { mayConnect, namespaceOf, networkPoliciesOf } from "./network.ts";
import { permissionDependencies } from "./permissions.ts";
import { configurationDependencies, weighTemplate } from "./run-dependencies.ts";
import { factors, type RunCase, scoreOf } from "./score.ts";
import { type Dependency, type Lead, type Step, stepsOf, weakWeightMax } from "./steps.ts";
import {
  commandsOf,
  isSince,
  reproduces,
  requestOf,
  type DiagnosisContext,
  type Test,
  tippingOf,
} from "./counterfactual.ts";
import {
  contentionDependencies,
  namespaceServices,
  serverDependencies,
  serviceDependency,
} from "./traffic-dependencies.ts";
import { clusterDns, type Upstream, upstreamsOf } from "./upstreams.ts";
import { causedBy, type Evidence, noVerdict, type Verdict } from "./verdict.ts";
import { mutatorDependencies } from "./webhooks.ts";
import { type Subject, templateDependency } from "./workload.ts";

/** A cause or a suspect of a Service's own problem, with that problem in words. Only a cause has evidence. */
export type Behind = { readonly change: Change; readonly symptom: string; readonly evidence: Evidence | undefined };

/** Finds the causes and suspects of a Service's problems, the likeliest first. */
export type SuspectsBehind = (service: ObjectRef) => Promise<readonly Behind[]>;

/** Suspects are left out below this score, and below this share of the first one's. */
const scoreMin = 0.25;
const shareMin = 0.15;
/** With a second suspect of this score, the first is not called the cause. */
const rivalScore = 1.5;

type Ranked = Pick<Lead, "reason" | "text" | "evidence"> & {
  /** That it broke a Service, as opposed to `evidence` that it broke this pod. */
  readonly proof?: Evidence | undefined;
  readonly score: number;
  readonly revision: number;
  readonly change: () => Promise<Change>;
};

/** The suspects for a failing container, or its cause where the error leaves no doubt. */
export async function rankSuspects(
  context: DiagnosisContext,
  runCase: RunCase,
  behind: SuspectsBehind,
): Promise<Verdict> {
  const { subject, failure, timeline } = runCase;
  const upstreams = await upstreamsOf(context, subject.pod, failure.error);
  const steps = await stepsOf(context.reader, await dependenciesOf(context, runCase, upstreams));
  const cuts = await cutConnections(context, subject, { upstreams, steps });
  const scored: Ranked[] = [];
  for (const command of commandsOf(steps)) {
    const parts: Ranked[] = [];
    for (const step of command) {
      const lead = cuts.get(step) ?? step.lead;
      if (!isSince(step, timeline.healthy)) continue;
      const { score, isStale } = await scoreOf(context.present, { ...step, lead }, { runCase, steps });
      const text = isStale ? `${lead.text} at its start, and still has the value from before this change` : lead.text;
      const { revision } = step.change.row;
      parts.push({ ...lead, text, score, revision, change: () => requestOf(context.reader, step) });
    }
    scored.push(...parts.toSorted((a, b) => b.score - a.score).slice(0, 1));
  }
  for (const upstream of upstreams) scored.push(...(await rankBehind(upstream, timeline, behind)));
  const ranked = scored
    .sort((a, b) => b.score - a.score || b.revision - a.revision)
    .filter(({ revision }, index) => scored.findIndex((one) => one.revision === revision) === index);
  const [first, second] = ranked;
  const lastHealthy = momentOf(timeline.healthy ?? timeline.worked);
  if (first?.evidence !== undefined && first.score >= rivalScore && (second?.score ?? 0) < rivalScore)
    return { ...causedBy(await first.change(), first.evidence), lastHealthy };
  const shown = ranked.filter(({ score }) => score >= Math.max(scoreMin, shareMin * (first?.score ?? 0)));
  const suspects = shown.slice(0, suspectsMax).map(async ({ change, reason, text, score, proof }) => ({
    change: await change(),
    reason,
    text,
    isWeak: score <= weakWeightMax,
    ...(proof && { evidence: proof }),
  }));
  return { ...noVerdict, suspects: await Promise.all(suspects), lastHealthy };
}

async function dependenciesOf(
  { present }: DiagnosisContext,
  { subject, failure, timeline }: RunCase,
  upstreams: readonly Upstream[],
): Promise<readonly Dependency[]> {
  const { pod } = subject;
  const namespace = namespaceOf(pod);
  const pods = [pod, ...upstreams.map(({ servers }) => servers[0]?.object)].filter((one) => one !== undefined);
  const namespaces = [...new Set(pods.map(namespaceOf))];
  const hasDefaultLimit = defaultedResourcesOf(pod).some(({ kind }) => kind === "limits");
  const weighed = (weight: number, { ref, weigh }: Dependency): Dependency => ({
    ref,
    weigh: (...edit) => {
      const lead = weigh(...edit);
      return lead && { ...lead, weight };
    },
  });
  return [
    templateDependency(subject, {
      healthy: (timeline.worked ?? timeline.healthy)?.pod,
      weigh: (edit) => weighTemplate(edit, failure),
    }),
    ...configurationDependencies(pod, failure),
    ...upstreams.map(serviceDependency),
    serviceDependency({ ref: clusterDns, isNamed: false }),
    namespaceServices(pod, failure),
    ...contentionDependencies(subject, failure),
    ...upstreams.flatMap((upstream) => serverDependencies(upstream, failure)),
    ...namespaces.flatMap((one) => [networkPoliciesOf(one, pods), weighed(1, namespaceLabelsDependency(one))]),
    ...(await permissionDependencies(present, accountOf(pod))),
    ...(await mutatorDependencies(present, pod)),
    ...(hasDefaultLimit ? [weighed(failure.kind === "out-of-memory" ? 10 : 2, limitRangesOf(namespace))] : []),
  ];
}

/** The changes since which NetworkPolicies keep the pod from DNS or from a Service. */
async function cutConnections(
  context: DiagnosisContext,
  subject: Subject,
  { upstreams, steps }: { readonly upstreams: readonly Upstream[]; readonly steps: readonly Step[] },
): Promise<ReadonlyMap<Step, Lead>> {
  const targets = upstreams.flatMap(({ ref, service, servers: [to], isNamed }) =>
    to === undefined
      ? []
      : { name: displayName(ref), weight: isNamed ? 10 : 6, to: to.object, ports: listAt(service, "spec", "ports") },
  );
  const isAboutTraffic = ({ lead, edits }: Step): boolean =>
    lead.reason === "network" || edits.some(({ path }) => path.includes("labels"));
  const commands = commandsOf(steps.filter(isAboutTraffic));
  const cuts = new Map<Step, Lead>();
  if (commands.length === 0) return cuts;
  for (const { name, weight, to, ports } of [
    ...targets,
    { name: "DNS", weight: 10, ...dnsServer, ports: [dnsServer.port] },
  ])
    for (const port of ports.slice(0, suspectsMax)) {
      const passes: Test = (state) => mayConnect(state, { from: state.podOf(subject) ?? subject.pod, to, port });
      if (!(await reproduces(context, passes))) continue;
      const text = `since then, NetworkPolicies keep the pod from ${name}`;
      for (const step of (await tippingOf(context, commands, passes)) ?? [])
        if (weight > (cuts.get(step)?.weight ?? 0)) cuts.set(step, { ...step.lead, weight, reason: "network", text });
    }
  return cuts;
}

/**
 * A Service that the pod may call has a problem of its own. Whether the pod needs it is unknown, so its cause is a
 * suspect.
 */
async function rankBehind(upstream: Upstream, timeline: Timeline, behind: SuspectsBehind): Promise<readonly Ranked[]> {
  const { ref, isNamed } = upstream;
  const relation = `${displayName(ref)}, which the pod ${isNamed ? "names in its settings" : "may call"}`;
  const since = (timeline.healthy ?? timeline.worked)?.createdRevision ?? 0;
  // A Service can fail long after the change that broke it, but not one that the pod was healthy without.
  const suspects = (await behind(ref)).filter(({ change }) => isNamed || change.revision > since);
  return suspects.map(({ change, symptom, evidence }, position) => {
    const { revision } = change;
    const lateness = revision > (timeline.onset?.revision ?? Infinity) ? factors.afterOnset : 1;
    const score = ((isNamed ? 10 : 2.5) / (position + 1)) * lateness * (revision > since ? 1 : factors.survived);
    const text = `${relation}, does not work: ${symptom}`;
    return { reason: "service", text, proof: evidence, score, revision, change: () => Promise.resolve(change) };
  });
}
