// Lists every difference between the cluster before and after a change. What is missing here could never be "not known", so
// this file leaves out only the bookkeeping of controllers, and the hooks that come and go within the change.
import { objectKey, resourceId, resources } from "@keelson/api";
import { fieldEdits } from "../findings/fields.ts";
import { appearances, isBookkeeping } from "../findings/objects.ts";
import type { Workload } from "../findings/workloads.ts";
import { idOf, refOf } from "../names.ts";
import type { Findings } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { newFindings } from "./new-findings.ts";
import type { Difference } from "./rule.ts";

/** Where two differences say the same about an object, the more telling one comes first. */
export function differencesOf(
  simulation: Simulation,
  findings: Findings,
  workloads: ReadonlyMap<string, Workload>,
): readonly Difference[] {
  const objects = objectDifferences(simulation);
  const deleted = new Set(objects.filter(({ type }) => type === "deleted").map(({ ref }) => idOf(ref)));
  const pods = findings.pods.flatMap((change): Difference[] => {
    const workload = workloads.get(idOf(change.object));
    // The deletion of a workload stands for the end of its pods.
    const isGone = deleted.has(idOf(change.object)) && change.created + change.restarted === 0;
    return workload === undefined || isGone ? [] : [{ type: "pods", ref: change.object, change, workload }];
  });
  const nodes = nodeDifferences(simulation);
  // All else follows from the loss of the quorum.
  const takesQuorum = simulation.scenario.quorumLoss !== undefined;
  return [
    ...(takesQuorum ? nodes : []),
    ...findings.rejected.map((rejection): Difference => ({ type: "rejected", ref: rejection.object, rejection })),
    ...findings.volumes.map((loss): Difference => ({ type: "volume", ref: loss.object, loss })),
    ...findings.blocked.map((blockage): Difference => ({ type: "blocked", ref: blockage.object, blockage })),
    ...newFindings(simulation, workloads),
    ...findings.pending.map((pending): Difference => ({ type: "pending", ref: pending.object, pending })),
    ...findings.outages.map((outage): Difference => ({ type: "gap", ref: outage.object, outage })),
    ...simulation.generated.map(({ object, ...origin }): Difference => ({ type: "generated", ref: object, ...origin })),
    ...pods,
    ...(takesQuorum ? [] : nodes),
    ...objects,
  ];
}

function objectDifferences(simulation: Simulation): readonly Difference[] {
  const made = simulation.replayed.filter(({ result }) => result !== "rejected" && result !== "unchanged");
  const named = new Set(made.map(({ write }) => idOf(refOf(write.type, { metadata: write }))));
  const direct = made.flatMap(({ write }): readonly Difference[] => {
    const { type: resourceType, live, wanted } = write;
    const ref = refOf(resourceType, { metadata: write });
    if (write.isHook === true) return [];
    if (live && wanted) return fieldEdits(write).map((edit) => ({ type: "field", ref, ...edit }));
    const object = live ?? wanted ?? { metadata: { namespace: ref.namespace, name: ref.name } };
    if (wanted !== undefined) {
      // The copy's version has the defaults, also if the cluster made no dry run.
      const stored = simulation.after.state.of(resourceType).get(objectKey(write.namespace, write.name));
      const isWhole = simulation.scenario.snapshot.collections.get(resourceId(resourceType))?.isMetadataOnly === false;
      return [{ type: "created", ref, resourceType, object: (isWhole && stored) || object, isDirect: true }];
    }
    const stored = simulation.before.state.of(resourceType).get(objectKey(write.namespace, write.name));
    const { isPruned, isUndo } = write;
    return [{ type: "deleted", ref, resourceType, object: stored ?? object, isDirect: true, isPruned, isUndo }];
  });
  const indirect = appearances(simulation)
    .filter(({ type, object }) => !isBookkeeping(type, object) && !named.has(idOf(refOf(type, object))))
    .map(({ type: resourceType, object, action }): Difference => {
      return { type: action, ref: refOf(resourceType, object), resourceType, object, isDirect: false };
    });
  return [...direct, ...indirect];
}

function nodeDifferences({ scenario, before, after, replayed }: Simulation): readonly Difference[] {
  const written = new Set(replayed.flatMap(({ write }) => (write.type.kind === "Node" ? write.name : [])));
  return [...after.state.of(resources.nodes)].flatMap(([name, node]): Difference[] => {
    const ref = refOf(resources.nodes, node);
    if (scenario.lostNodes.has(name)) return [{ type: "node", ref, event: "lost" }];
    const wasCordoned = before.state.of(resources.nodes).get(name)?.spec?.unschedulable === true;
    const isNeeded = scenario.quorumLoss?.nodes.includes(name) === true;
    const isDrained = isNeeded || (node.spec?.unschedulable === true && !wasCordoned && !written.has(name));
    return isDrained ? [{ type: "node", ref, event: "drained" }] : [];
  });
}
