// The pure halves of a scheduling cycle with extenders. The cluster changes while extenders are asked, so their answer
// becomes one more filter and score, and the whole cycle then runs on the current state.
import type { Node } from "@keelson/api";
import { findFeasible } from "./feasible.ts";
import { type FilterPlugin, reject, type ScorePlugin } from "./framework.ts";
import { classOf } from "./pod-class.ts";
import type { SchedulingProfile } from "./profile.ts";
import type { ScheduleInput } from "./schedule.ts";

export type ExtenderVerdict = {
  /** The nodes that passed every extender, with the weighted sum of their scores on the scale of node scores. */
  readonly scores: ReadonlyMap<string, number>;
  readonly failed: ReadonlyMap<string, { readonly reason: string; readonly resolvable: boolean }>;
};

const name = "Extenders";
const notReturned = reject(name, "node(s) didn't pass the extenders", false);

/** The nodes to ask the extenders about. */
export function feasibleNodes(input: ScheduleInput): readonly Node[] {
  const { view, pod, profile } = input;
  view.room.clear();
  const { feasible } = findFeasible(input, classOf(pod, view, profile));
  return [...feasible].flatMap((slot) => view.at(slot)?.node ?? []);
}

/** The profile for one pod that the extenders have answered about. */
export function withVerdict(profile: SchedulingProfile, { scores, failed }: ExtenderVerdict): SchedulingProfile {
  const filter: FilterPlugin = {
    name,
    helpedBy: [],
    ofCluster: (_pod, view) => (slot) => {
      const node = view.at(slot)?.name ?? "";
      if (scores.has(node)) return undefined;
      const failure = failed.get(node);
      return failure === undefined ? notReturned : reject(name, failure.reason, failure.resolvable);
    },
  };
  const score: ScorePlugin = {
    name,
    weight: 1,
    ofCluster: (_pod, nodes, view) => Float64Array.from(nodes, (slot) => scores.get(view.at(slot)?.name ?? "") ?? 0),
  };
  return { ...profile, filters: [...profile.filters, filter], scores: [...profile.scores, score] };
}
