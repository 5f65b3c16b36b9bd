// Leads a harm back to the objects of the change, so that a report can show the edit before what follows from it.
import { type JsonObject, objectKey, resources } from "@keelson/api";
import { selects } from "@keelson/findings";
import type { Workload } from "../findings/workloads.ts";
import { idOf } from "../names.ts";
import type { Findings, ObjectRef } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { reportRef } from "./new-findings.ts";
import type { Difference } from "./rule.ts";

/** The result returns the written objects among those that a difference involves, and among the workloads behind its Services. */
export function causeFinder(
  simulation: Simulation,
  { objects }: Findings,
  workloads: readonly Workload[],
): (difference: Difference) => readonly ObjectRef[] {
  const written = new Map(objects.filter(({ isDirect }) => isDirect).map(({ object }) => [idOf(object), object]));
  const edited = Map.groupBy(
    workloads.filter(({ object }) => written.has(idOf(object))),
    ({ object }) => object.namespace,
  );
  const behind = ({ resource, namespace, name }: ObjectRef): readonly ObjectRef[] => {
    const service = simulation.before.state.of(resources.services).get(objectKey(namespace, name));
    if (resource !== "services" || service === undefined) return [];
    return (edited.get(namespace) ?? [])
      .filter(({ before }) => before.some((pod) => selects(service as JsonObject, pod as JsonObject)))
      .map(({ object }) => object);
  };
  return (difference) => {
    const chain =
      difference.type === "finding" ? difference.chain.map(({ owner }) => reportRef(simulation, owner)) : [];
    const involved = [difference.ref, ...chain].flatMap((ref) => [ref, ...behind(ref)]);
    const causes = [...new Set(involved.map(idOf))].flatMap((id) => written.get(id) ?? []);
    return causes.length === 0 && written.size === 1 ? [...written.values()] : causes;
  };
}
