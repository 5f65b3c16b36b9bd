// What stands in the way of a change: quotas and admission, disruption budgets, finalizers, lost nodes and failed Jobs.
import { conditionOf, isDrainable, isTerminating, resources, stringAt, textAt } from "@keelson/api";
import { counted } from "@keelson/base";
import { isActive } from "@keelson/controllers";
import { idOf, refOf } from "../names.ts";
import type { Blockage, ObjectRef } from "../report.ts";
import type { RefusedCreate } from "../simulation/refused-creates.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { listed } from "../wording.ts";
import { type Workload, workloadOf } from "./workloads.ts";

/** `touched` has the ids of what the change writes, and of the workloads whose pods it changes. */
export function blockages(
  simulation: Simulation,
  workloads: readonly Workload[],
  touched: ReadonlySet<string>,
): readonly Blockage[] {
  return [
    ...refusedCreates(simulation, touched),
    ...refusedEvictions(simulation),
    ...workloads.flatMap((workload) => heldByLostNode(simulation, workload) ?? []),
    ...workloads.flatMap((workload) => leftOnLostNode(simulation, workload) ?? []),
    ...protectedStorage(simulation),
    ...stuckNamespaces(simulation),
    ...failedJobs(simulation),
  ];
}

/** A workload that was blocked before counts only if the change concerns it. */
function refusedCreates(simulation: Simulation, touched: ReadonlySet<string>): readonly Blockage[] {
  const subjectOf = ({ type, object }: RefusedCreate): ObjectRef => workloadOf(simulation, type, object);
  const earlier = new Set(simulation.before.refusedCreates.map((one) => idOf(subjectOf(one))));
  return simulation.after.refusedCreates.flatMap((refused) => {
    const object = subjectOf(refused);
    if (earlier.has(idOf(object)) && !touched.has(idOf(object))) return [];
    const reason = refused.message.replace(/^\S+ "[^"]*" is (?:forbidden|invalid): /, "");
    const by = /^(?:exceeded|failed|insufficient) quota/.test(reason) ? "quota" : "admission";
    return [{ object, by, message: `cannot create ${refused.type.resource}: ${reason}`, runs: 1 }];
  });
}

function refusedEvictions(simulation: Simulation): readonly Blockage[] {
  const all = simulation.refusedEvictions.map((one) => ({
    ...one,
    object: workloadOf(simulation, resources.pods, one.pod),
  }));
  return [...Map.groupBy(all, ({ object, by }) => `${by} ${idOf(object)}`).values()].flatMap((same) =>
    same.slice(0, 1).map(({ object, by, message }) => ({
      object,
      by,
      message: `${counted(same.length, "pod")} cannot be evicted: ${message}`,
      runs: 1,
    })),
  );
}

/** Only a kubelet can confirm that a pod has stopped, and a StatefulSet never runs two pods of one name. */
function heldByLostNode({ scenario }: Simulation, { object, before, after }: Workload): Blockage | undefined {
  const earlier = new Set(before.filter(isTerminating).map(({ metadata }) => metadata.uid));
  const held = after.filter(
    (pod) => isTerminating(pod) && !earlier.has(pod.metadata.uid) && scenario.lostNodes.has(pod.spec?.nodeName ?? ""),
  );
  if (object.kind !== "StatefulSet" || held.length === 0) return undefined;
  const message = `${counted(held.length, "pod")} cannot be replaced until the node returns, is deleted or is tainted out-of-service`;
  return { object, by: "lost-node", message, runs: 1 };
}

function leftOnLostNode({ scenario }: Simulation, { object, after }: Workload): Blockage | undefined {
  const left = after.filter(
    (pod) => isActive(pod) && scenario.lostNodes.has(pod.spec?.nodeName ?? "") && isDrainable(pod),
  );
  if (left.length === 0) return undefined;
  const why = scenario.quorumLoss?.text ?? "either tolerations or the size of the outage prevent it";
  const message = `${counted(left.length, "pod")} will not be evicted from the lost nodes: ${why}`;
  return { object, by: "lost-node", message, runs: 1 };
}

function protectedStorage({ before, after }: Simulation): readonly Blockage[] {
  const protections = [
    { type: resources.persistentvolumeclaims, finalizer: "kubernetes.io/pvc-protection", until: "no pod uses it" },
    { type: resources.persistentvolumes, finalizer: "kubernetes.io/pv-protection", until: "its claim is deleted" },
    {
      type: resources.volumeattributesclasses,
      finalizer: "kubernetes.io/vac-protection",
      until: "no claim or volume refers to it",
    },
  ];
  return protections.flatMap(({ type, finalizer, until }) =>
    [...after.state.of({ group: type.group, kind: type.kind })]
      .filter(
        ([key, one]) =>
          isTerminating(one) && !isTerminating(before.state.of({ group: type.group, kind: type.kind }).get(key)),
      )
      .filter(([, { metadata }]) => metadata.finalizers?.includes(finalizer))
      .map(([, one]) => ({
        object: refOf(type, one),
        by: "finalizer",
        message: `stays Terminating until ${until}`,
        runs: 1,
      })),
  );
}

function stuckNamespaces({ scenario: { blockingApis }, replayed }: Simulation): readonly Blockage[] {
  if (blockingApis.length === 0) return [];
  const message = `stays Terminating until these APIServices answer or are deleted: ${listed(blockingApis)}`;
  return replayed
    .filter(
      ({ write, result }) => write.type.kind === "Namespace" && write.wanted === undefined && result !== "rejected",
    )
    .map(({ write }) => ({ object: refOf(write.type, { metadata: write }), by: "finalizer", message, runs: 1 }));
}

function failedJobs({ before, after }: Simulation): readonly Blockage[] {
  return [...after.state.of(resources.jobs)].flatMap(([key, job]) => {
    const [earlier, failure] = [before.state.of(resources.jobs).get(key), job].map((one) =>
      [conditionOf(one, "Failed"), conditionOf(one, "FailureTarget")].find(
        (found) => stringAt(found, "status") === "True",
      ),
    );
    if (failure === undefined || earlier !== undefined) return [];
    return [
      {
        object: refOf(resources.jobs, job),
        by: "job-failure",
        message: `fails: ${textAt(failure, "message")}`,
        runs: 1,
      },
    ];
  });
}
