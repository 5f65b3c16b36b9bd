// Asks all extenders that are interested in a pod, in order. A failure of an ignorable extender, or of any extender's
// scoring, is reported and skipped. Other failures are thrown.
import type { Node } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Logger } from "@keelson/ports";
import type { ExtenderVerdict, PodInfo, PreemptionCandidate } from "@keelson/scheduling";
import type { Extender } from "./extender.ts";

export type Consultation = { readonly extenders: readonly Extender[]; readonly pod: PodInfo; readonly logger: Logger };

export async function askAboutNodes(consultation: Consultation, feasible: readonly Node[]): Promise<ExtenderVerdict> {
  const { extenders, pod } = consultation;
  let nodes = feasible;
  const failed = new Map<string, { readonly reason: string; readonly resolvable: boolean }>();
  for (const extender of extenders) {
    if (nodes.length === 0) break;
    const result = await extender.filter(pod, nodes).catch(skipIf(extender.options.ignorable, consultation));
    nodes = result?.nodes ?? nodes;
    for (const [node, failure] of result?.failed ?? []) failed.set(node, failure);
  }
  const scoring = nodes.length > 1 ? extenders : [];
  const all = await Promise.all(scoring.map((one) => one.prioritize(pod, nodes).catch(skipIf(true, consultation))));
  const total = (node: string): number => all.reduce((sum, scores) => sum + (scores?.get(node) ?? 0), 0);
  return { scores: new Map(nodes.map(({ metadata: { name = "" } }) => [name, total(name)])), failed };
}

export async function askAboutVictims(
  consultation: Consultation,
  found: readonly PreemptionCandidate[],
  podsOn: (node: string) => readonly PodInfo[],
): Promise<readonly PreemptionCandidate[]> {
  let candidates = found;
  for (const extender of consultation.extenders) {
    if (candidates.length === 0) break;
    const skip = skipIf(extender.options.ignorable, consultation);
    candidates = (await extender.preempt(consultation.pod, candidates, podsOn).catch(skip)) ?? candidates;
  }
  return candidates.filter(({ victims }) => victims.length > 0);
}

function skipIf(isIgnorable: boolean, { pod, logger }: Consultation): (error: unknown) => undefined {
  return (error) => {
    if (!isIgnorable || !(error instanceof AppError)) throw error;
    logger.log("warn", "skipping an extender", { pod: pod.key, reason: error.message });
    return undefined;
  };
}
