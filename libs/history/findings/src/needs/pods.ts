// Reports the distinct problems among the pods of a workload or Service.
import { conditionOf, isTerminating, type JsonObject, textAt } from "@keelson/api";
import type { Found } from "../cluster/object-ref.ts";
import { containerStatusesOf, isPodHealthy, lastExitOf } from "../cluster/pods.ts";
import { type Context, type Problem, weightiest } from "../rule.ts";

/** The problems of some pods. One pod stands for all that are in the same state. */
export function podProblems({ examine, countAlike }: Context, pods: readonly Found[]): readonly Problem[] {
  const troubled = pods.filter((pod) => !isPodHealthy(pod.object) || examine(pod).length > 0);
  countAlike(troubled);
  // The deletion of a failing pod is not the cause of its failure.
  const staying = troubled.filter(({ object }) => !isTerminating(object));
  const groups = Map.groupBy(staying.length > 0 ? staying : troubled, ({ object }) => stateOf(object));
  const problems = [...groups.values()].flatMap(([first, ...others]) =>
    (first === undefined ? [] : examine(first)).map((problem) => ({ ...problem, similar: others.length })),
  );
  return weightiest(problems);
}

function stateOf(pod: JsonObject): string {
  const reasons = containerStatusesOf(pod).map((container) => {
    const exit = lastExitOf(container);
    // Pods in a crash loop are alike, wherever in the loop each of them is.
    if (exit !== undefined) return `${textAt(exit, "reason")} ${textAt(exit, "exitCode")}`;
    return textAt(container, "state", "waiting", "reason").replace("ErrImagePull", "ImagePullBackOff");
  });
  const scheduled = textAt(conditionOf(pod, "PodScheduled"), "message");
  return [isTerminating(pod), textAt(pod, "status", "phase"), scheduled, ...reasons].join("\n");
}
