// The evaluator for label requirements, shared by label selectors, node selectors and queries.
import type { NodeSelectorTerm, Node } from "../gen/core-v1.ts";
import type { LabelSelector } from "../gen/meta-v1.ts";

export type Labels = Readonly<Record<string, string>>;

export type Expression = {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[] | undefined;
};

/** True when the labels meet the requirement; an unknown operator is met by nothing. */
export function meets(labels: Labels, { key, operator, values }: Expression): boolean {
  return valueMeets(Object.hasOwn(labels, key) ? labels[key] : undefined, operator, values ?? []);
}

/** The same for one value, undefined where there is none. */
export function valueMeets(value: string | undefined, operator: string, values: readonly string[]): boolean {
  switch (operator) {
    case "In":
      return value !== undefined && values.includes(value);
    case "NotIn":
      return value === undefined || !values.includes(value);
    case "Exists":
      return value !== undefined;
    case "DoesNotExist":
      return value === undefined;
    case "Gt":
      return compareIntegers(value, values[0], (a, b) => a > b);
    case "Lt":
      return compareIntegers(value, values[0], (a, b) => a < b);
    default:
      return false;
  }
}

function compareIntegers(
  a: string | undefined,
  b: string | undefined,
  holds: (a: bigint, b: bigint) => boolean,
): boolean {
  const integer = /^[+-]?\d{1,19}$/;
  if (a === undefined || b === undefined || !integer.test(a) || !integer.test(b)) return false;
  return holds(BigInt(a.replace("+", "")), BigInt(b.replace("+", "")));
}

/** True when the labels satisfy the selector: an absent one selects nothing, an empty one everything. */
export function labelsMatch(selector: LabelSelector | undefined, labels: Labels): boolean {
  if (selector === undefined) return false;
  if (!hasLabels(labels, selector.matchLabels ?? {})) return false;
  return (selector.matchExpressions ?? []).every((requirement) => meets(labels, requirement));
}

/** True when every pair of `wanted` is among `labels`. */
export function hasLabels(labels: Labels | undefined, wanted: Labels): boolean {
  for (const key in wanted) if (labels?.[key] !== wanted[key]) return false;
  return true;
}

/** Terms are ORed, and the requirements within a term are ANDed. An empty term matches nothing. */
export function nodeMatchesTerm(node: Node, term: NodeSelectorTerm): boolean {
  const expressions = term.matchExpressions ?? [];
  const fields = term.matchFields ?? [];
  if (expressions.length + fields.length === 0) return false;
  const labels = node.metadata.labels ?? {};
  const nodeFields = { "metadata.name": node.metadata.name ?? "" };
  return expressions.every((item) => meets(labels, item)) && fields.every((item) => meets(nodeFields, item));
}
