// What Kubernetes requires of literals in a new expression, beyond its types: lists and maps are homogeneous, and a
// constant duration, timestamp, regular expression or format string is valid.
import { formatStringProblem } from "../library/string-format.ts";
import { isPattern } from "../library/regex.ts";
import { parseGoDuration, parseTimestamp } from "../runtime/time.ts";
import { childrenOf, type ExprOf, type Item } from "../syntax/ast.ts";
import type { Issue } from "../syntax/issues.ts";
import type { Checked, Notes } from "./checker.ts";
import { formatType, isSameType, optionalName, paramOf, type StaticType } from "./static-type.ts";

const validators: ReadonlyMap<string, (text: string) => boolean> = new Map([
  ["duration", (text: string) => parseGoDuration(text) !== undefined],
  ["timestamp", (text: string) => parseTimestamp(text) !== undefined],
  ["matches", isPattern],
  ["find", isPattern],
  ["findAll", isPattern],
]);

/** `isInFormat`: the node is below a call of `format`, whose arguments may have any types. */
export function literalIssues(node: Checked, isInFormat = false): readonly Issue[] {
  const isFormat = node.kind === "call" && node.name === "format";
  const below = childrenOf(node).flatMap((child) => literalIssues(child, isInFormat || isFormat));
  if (node.kind === "call") return [...below, ...(isFormat ? formatIssues(node) : argumentIssues(node))];
  if (isInFormat) return below;
  if (node.kind === "list") return [...below, ...mixedTypes(node.items)];
  if (node.kind !== "map") return below;
  const keys = node.entries.map(({ key }) => ({ value: key, isOptional: false }));
  return [...below, ...mixedTypes(keys), ...mixedTypes(node.entries)];
}

function mixedTypes(items: readonly Item<Notes>[]): readonly Issue[] {
  const typeOf = ({ value: { type }, isOptional }: Item<Notes>): StaticType =>
    isOptional && type.name === optionalName ? paramOf(type) : type;
  const [first] = items;
  if (first === undefined) return [];
  const other = items.find((item) => !isSameType(typeOf(first), typeOf(item)));
  if (other === undefined) return [];
  const message = `expected type '${formatType(typeOf(first))}' but found '${formatType(typeOf(other))}'`;
  return [{ at: other.value.at, message }];
}

function argumentIssues({ name, args }: ExprOf<"call", Notes>): readonly Issue[] {
  const argument = args[1] ?? args[0];
  if (argument?.kind !== "literal" || typeof argument.value !== "string") return [];
  return validators.get(name)?.(argument.value) === false
    ? [{ at: argument.at, message: `invalid ${name} argument` }]
    : [];
}

function formatIssues({ args: [template, list], at }: ExprOf<"call", Notes>): readonly Issue[] {
  if (template?.kind !== "literal" || typeof template.value !== "string" || list?.kind !== "list") return [];
  const problem = formatStringProblem(
    template.value,
    list.items.map(({ value }) => value.type.name),
  );
  if (problem === undefined) return [];
  return [{ at: list.items[problem.argument ?? -1]?.value.at ?? at, message: problem.message }];
}
