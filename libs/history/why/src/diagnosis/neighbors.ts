// The other workloads that compete with a pod for nodes or for a quota.
import { isFinished } from "@keelson/findings";
import { displayName, type Found, keyOfRef } from "@keelson/history";
import { isCreation } from "./edits.ts";
import { neighborsMax } from "./limits.ts";
import type { Dependency } from "./steps.ts";
import { belongsTo, createdMs, inTemplate, isScale, scaleWeight, type Subject, workloadOf } from "./workload.ts";

/** The workloads of the newest of `pods`. */
export function neighborDependencies(subject: Subject, pods: readonly Found[]): readonly Dependency[] {
  const workloads = pods
    .filter((pod) => !isFinished(pod.object) && !belongsTo(pod, subject.workload))
    .sort((a, b) => createdMs(b) - createdMs(a))
    .map(workloadOf);
  return [...new Map(workloads.map((ref) => [keyOfRef(ref), ref])).values()].slice(0, neighborsMax).map((ref) => ({
    ref,
    weigh: (edit) => {
      const path = inTemplate(ref, edit)?.path ?? [];
      const competes = ["resources", "ports", "affinity", "labels"].some((field) => path.includes(field));
      if (!isCreation(edit) && !isScale(edit) && !competes) return undefined;
      return {
        weight: isScale(edit) ? scaleWeight(edit) : 3,
        reason: "neighbor",
        text: `the pods of ${displayName(ref)} compete with this one`,
      };
    },
  }));
}
