// Turns graded differences into the consequences of a report: one for each object and problem, the worst first.
import { formatPath } from "@keelson/history";
import { isAcceptedBy } from "../acceptance.ts";
import { about } from "../findings/caveat-phrases.ts";
import { changedField } from "../findings/fields.ts";
import { compareGrades, isHarm } from "../grades.ts";
import { idOf } from "../names.ts";
import type { Caveat, Consequence, ObjectRef } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { listed, nameOf } from "../wording.ts";
import type { Graded } from "./grade.ts";
import { reportRef } from "./new-findings.ts";
import type { Difference } from "./rule.ts";

/** The differences that are observed, as opposed to written. Several of them often describe one problem. */
const symptoms: ReadonlySet<Difference["type"]> = new Set(["blocked", "finding", "pending", "gap", "pods"]);

/**
 * Turns graded differences into a report's consequences. A harm takes the place of what is harmless about its object, and of
 * what is not known about that or about its cause, and it shows their fields. An accepted harm hides nothing that is not known.
 */
export function consequencesOf(
  simulation: Simulation,
  graded: readonly Graded[],
  {
    accepted,
    causesOf,
  }: { readonly accepted: readonly string[]; readonly causesOf: (difference: Difference) => readonly ObjectRef[] },
): readonly Consequence[] {
  const harms = graded.filter(({ grade }) => isHarm(grade));
  const harmed = new Set(harms.map(({ difference }) => idOf(difference.ref)));
  const acceptedObjects = new Set(
    harms
      .filter((one) => isAcceptedBy(accepted, { ...one, object: one.difference.ref }))
      .map(({ difference }) => idOf(difference.ref)),
  );
  const explained = new Set(
    harms
      .filter(({ grade, difference }) => grade !== "brief-gap" && !acceptedObjects.has(idOf(difference.ref)))
      .flatMap(({ difference }) => [
        difference.ref,
        ...(difference.type === "finding" ? difference.chain.map(({ ref }) => reportRef(simulation, ref)) : []),
      ])
      .map(idOf),
  );
  const isShown = ({ grade, difference }: Graded): boolean => {
    const id = idOf(difference.ref);
    const isScaling = difference.type === "field" && difference.pattern === "spec.replicas";
    return isHarm(grade) || !(explained.has(id) || ((grade === "harmless" || isScaling) && harmed.has(id)));
  };
  const byObject = Map.groupBy(graded, ({ difference }) => idOf(difference.ref));
  const groups = Map.groupBy(graded.filter(isShown), ({ difference, grade, message }) => {
    const isMerged = symptoms.has(difference.type) && grade !== "harmless";
    return `${idOf(difference.ref)} ${grade} ${isMerged ? "" : message}`;
  });
  return [...groups.values()].flatMap((same) =>
    same.slice(0, 1).map(({ difference, grade, reason, message }) => {
      const isHarmfulSymptom = isHarm(grade) && symptoms.has(difference.type);
      const sources = isHarmfulSymptom ? (byObject.get(idOf(difference.ref)) ?? []) : same;
      const edits = sources.flatMap((one) => (one.difference.type === "field" ? one.difference : []));
      const paths = difference.type === "field" ? ` (${listed(edits.map(({ path }) => formatPath(path)))})` : "";
      const text = grade === "harmless" ? message : message + paths + obstacleBeside(message, same);
      const causes = isHarm(grade) ? causesOf(difference) : [];
      return {
        object: difference.ref,
        grade,
        reason,
        message: text,
        fields: edits.map(changedField),
        ...(causes.length > 0 && { causes }),
        runs: 1,
      };
    }),
  );
}

/** The model sees only that a pod does not start. Some reasons, such as a Multi-Attach error, only the simulated kubelet knows. */
function obstacleBeside(message: string, merged: readonly Graded[]): string {
  const [obstacle] = merged.flatMap(({ difference }) =>
    difference.type === "pending" ? difference.pending.message : [],
  );
  return obstacle === undefined || message.includes(obstacle) ? "" : `; ${obstacle}`;
}

/** Returns a caveat for each assumption on which a harmless grade rests. */
export function assumptionsOf(graded: readonly Graded[]): readonly Caveat[] {
  return [...Map.groupBy(graded, ({ assumption }) => assumption)].flatMap(([assumption, same]) => {
    const names = same.map(({ difference }) => nameOf(difference.ref));
    return assumption === undefined ? [] : about(names, "assumption", assumption);
  });
}

/** Returns what any of the simulations found, and the caveats that are not known. Within a grade, what is certain comes first. */
export function combinedConsequences(
  runs: readonly (readonly Consequence[])[],
  caveats: readonly Caveat[],
): readonly Consequence[] {
  // The message of a symptom may differ between simulations, as in its count of pods.
  const keyOf = ({ object, grade, reason, fields }: Consequence): string =>
    [object && idOf(object), grade, reason, fields[0]?.path].join(" ");
  const all = runs.flatMap((found) => [...new Map(found.map((one) => [keyOf(one), one])).values()]);
  const merged = [...Map.groupBy(all, keyOf).values()].flatMap((same) =>
    same.slice(0, 1).map((first) => ({ ...first, runs: same.length })),
  );
  const unknown = caveats
    .filter(({ topic, isUnknown }) => isUnknown === true || topic === "incomplete")
    .map(({ topic, reason = topic, message }): Consequence => ({
      grade: "unknown",
      reason,
      message,
      fields: [],
      runs: runs.length,
    }));
  return [...unknown, ...merged].sort((a, b) => compareGrades(a.grade, b.grade) || b.runs - a.runs);
}
