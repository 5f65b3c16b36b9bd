// Compiles the rules of a route. A rule with a part that is not supported keeps its matches and answers with an error,
// so that no broader rule serves requests that the part, such as an authentication filter, was meant to handle.
import { parseDuration } from "@keelson/base";
import { timeoutMsMax } from "../limits.ts";
import { isProblem, otherFields, type Problem, type Route, type RouteKindName, type RuleSpec } from "./api.ts";
import { compileFilters, type Filters } from "./filters.ts";
import { compileMatch, type Match, type Reject } from "./matches.ts";
import { type Referents, resolveBackend, type ResolvedBackend } from "./references.ts";

export type WeightedBackend = {
  readonly weight: number;
  readonly target: ResolvedBackend | Problem;
  /** The rule's, then its own. */
  readonly filters: Filters;
};

export type Rule = {
  readonly kind: RouteKindName;
  readonly matches: readonly Match[];
  readonly filters: Filters;
  readonly backends: readonly WeightedBackend[];
  /** Infinity if the rule turns timeouts off; undefined if it has none. */
  readonly timeoutMs: number | undefined;
  /** A sentence for each part that is not supported. */
  readonly problems: readonly string[];
};

export function compileRules(route: Route, kind: RouteKindName, referents: Referents): readonly Rule[] {
  const from = { kind, namespace: route.metadata.namespace ?? "" };
  const { useDefaultGateways = "None", ...spec } = route.spec as Route["spec"] & { useDefaultGateways?: string };
  const unknown = [
    ...otherFields(spec, ["hostnames", "parentRefs", "rules"]),
    ...(useDefaultGateways === "None" ? [] : ["useDefaultGateways"]),
  ];
  return (spec.rules ?? []).map((rule, index) => {
    const problems = new Set(unknown.map((field) => `spec.${field} is not supported`));
    const reject: Reject = (problem) => void problems.add(`spec.rules[${index}]: ${problem}`);
    const { matches = [], filters = [], backendRefs = [] } = rule;
    for (const field of otherFields(rule, ["backendRefs", "filters", "matches", "name", "timeouts"]))
      reject(`the field ${field} is not supported`);
    const compiled = {
      kind,
      matches: (matches.length === 0 ? [{}] : matches).map((match) => compileMatch(match, kind, reject)),
      filters: compileFilters(filters, reject),
      backends: backendRefs.map((ref) => ({
        weight: ref.weight ?? 1,
        target: resolveBackend(ref, from, referents),
        filters: compileFilters([...filters, ...(ref.filters ?? [])], reject),
      })),
      timeoutMs: timeoutOf(rule, reject),
    };
    return { ...compiled, problems: [...problems] };
  });
}

/** For the condition ResolvedRefs: the reason of the first backend that failed, and the messages of all. */
export function unresolvedOf(rules: readonly Rule[]): Problem | undefined {
  const problems = rules.flatMap(({ backends }) => backends.map(({ target }) => target)).filter(isProblem);
  const message = [...new Set(problems.map((problem) => problem.message))].join("; ");
  return problems[0] && { reason: problems[0].reason, message };
}

/** A request is not retried once a backend has it, so the shorter of the two timeouts decides. Zero means none. */
function timeoutOf({ timeouts = {} }: RuleSpec, reject: Reject): number | undefined {
  const values = Object.entries(timeouts).map(([field, text]) => {
    const ms = field === "request" || field === "backendRequest" ? parseDuration(text) : undefined;
    if (ms === undefined) reject(`timeouts.${field} ${JSON.stringify(text)} is not supported`);
    return ms === undefined || ms === 0 || ms > timeoutMsMax ? Infinity : ms;
  });
  return values.length === 0 ? undefined : Math.min(...values);
}
