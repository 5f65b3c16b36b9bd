// An object of any other kind is judged by what it says about itself. `related.ts` finds the causes.
import { conditionOf, fieldAt, type JsonObject, objectAt, objectsAt, textAt } from "@keelson/api";
import { displayName, type Found, isCustom, resourceName } from "../cluster/object-ref.ts";
import { endOf } from "../cluster/series.ts";
import { createdMs } from "../cluster/times.ts";
import { reconcileGraceMs, startGraceMs } from "../limits.ts";
import { type Context, isYoung, type Problem, type Rule, severityOf } from "../rule.ts";
import { isTrouble, type Statement, statementOf } from "../status/statement.ts";
import { operatorProblems } from "./operator.ts";
import {
  definitionOf,
  dependencyProblems,
  failingControllerOf,
  partProblems,
  runProblems,
  statementAbout,
} from "./related.ts";
import { warningProblems } from "./warnings.ts";

/** What an object says about itself. */
export type Trouble = Pick<Problem, "summary" | "detail" | "sinceMs">;

/** The problems of an object whose resource has no rule of its own. */
export const conditionProblems: Rule = (context, found) => {
  const { ref } = found;
  const statement = statementAbout(context, found);
  if (statement !== undefined && isTrouble(statement) && isPlaceholder(found, statement)) {
    context.doubt(
      ref,
      `${displayName(ref)} is not configured, and may not be needed: ${statement.detail}`,
      "NotReported",
    );
    return [];
  }
  if (statement !== undefined && isTrouble(statement)) return [troubleProblem(context, found, statement)];
  const causes = partProblems(context, found);
  if (causes.length > 0) return [{ ref, reason: "DependencyStuck", summary: "owns objects that are stuck", causes }];
  if (statement?.tone === "idle") return [{ ref, reason: "Suspended", severity: "intended", ...wordsOf(statement) }];
  if (!isCustom(ref)) return [];
  const runs = runProblems(context, found);
  if (runs.length > 0)
    return [{ ref, reason: "DependencyStuck", summary: "has a problem with its latest run", causes: runs }];
  const warnings = statement === undefined ? warningProblems(context, found) : [];
  if (warnings.length === 0) doubtStatus(context, found, statement);
  return warnings;
};

/** What a built-in object or a route says to be wrong with it. */
export function troubleOf(object: JsonObject): Trouble | undefined {
  const statement = statementOf(object);
  return statement !== undefined && isTrouble(statement) ? wordsOf(statement) : undefined;
}

/** Operators create objects for optional features. Such an object says that it lacks a setting, and nobody else has written it. */
function isPlaceholder({ object }: Found, { detail }: Statement): boolean {
  const managers = new Set(objectsAt(object, "metadata", "managedFields").map((entry) => textAt(entry, "manager")));
  return managers.size === 1 && /\bis empty$|\bnot? [\w ]{0,40}(?:configured|specified)(?: yet)?$/i.test(detail);
}

function wordsOf({ summary, detail, sinceMs }: Statement): Trouble {
  return { summary, detail, sinceMs };
}

function troubleProblem(context: Context, found: Found, statement: Statement): Problem {
  const { ref, object } = found;
  const [warning] = warningProblems(context, found);
  const related = [
    ...dependencyProblems(context, found, `${statement.detail}\n${warning?.detail ?? ""}`),
    ...partProblems(context, found),
  ];
  const causes = related.length === 0 && isCustom(ref) ? operatorProblems(context, ref) : related;
  const { tone, sinceMs } = statement;
  const isAtWork =
    tone === "busy" && warning === undefined && (sinceMs === undefined || isYoung(context, sinceMs, reconcileGraceMs));
  const isNew =
    tone === "unmet" && isYoung(context, Math.min(createdMs(object) ?? 0, sinceMs ?? Infinity), startGraceMs);
  const endedMs = endOf(found);
  const failingController = failingControllerOf(context, found);
  const isSettling = (isAtWork || isNew) && causes.every((cause) => severityOf(cause) === "progressing");
  return {
    ref,
    reason: "ConditionUnmet",
    severity: isSettling ? "progressing" : "failing",
    ...wordsOf(statement),
    sinceMs: sinceMs ?? endedMs,
    evidence: warning?.evidence ?? [],
    facts: failingController === undefined ? {} : { failingController },
    // A condition that changed after the end shows that the object is still in use.
    endedMs: endedMs && Math.max(endedMs, sinceMs ?? 0),
    causes,
  };
}

/** An object that reports no trouble is healthy only if it says so about its present spec, or if its kind has no state. */
function doubtStatus(context: Context, { ref, object }: Found, statement: Statement | undefined): void {
  const { cluster, doubt } = context;
  const name = displayName(ref);
  const hasStatus = (one: JsonObject): boolean =>
    Object.keys(objectAt(one, "status")).some((field) => field !== "observedGeneration");
  if (statement?.tone === "unclear") doubt(ref, `${name} seems to work, but ${statement.summary}`, "NotReported");
  else if (statement === undefined && hasStatus(object))
    doubt(ref, `${name} has a status that is not understood`, "NotReported");
  else if (statement === undefined) {
    const othersReport = cluster.once(doubtStatus, resourceName(ref), () =>
      cluster.atHand(resourceName(ref), "").some((other) => statementAbout(context, other) !== undefined),
    );
    if (othersReport) doubt(ref, `${name} has no status, unlike others of its kind`, "NotReported");
  }
  const observed = Number(
    textAt(object, "status", "observedGeneration") || textAt(conditionOf(object, "Ready"), "observedGeneration"),
  );
  if (observed === 0 || !(observed < Number(textAt(object, "metadata", "generation")))) return;
  // Without the status subresource, the controller's own write raises the generation.
  const versions = objectsAt(definitionOf(context, ref), "spec", "versions");
  if (versions.every((version) => fieldAt(version, "subresources", "status") !== undefined))
    doubt(ref, `${name} has a spec that its controller has not seen`, "NotReported");
}
