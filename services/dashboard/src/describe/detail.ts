// The sections of an object's summary, and how any value reads as text in them.
import {
  fieldAt,
  formatSelector,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  type LabelSelector,
  selectorOf,
  textAt,
} from "@keelson/api";
import type { Target } from "../cluster/kinds.ts";
import { detailRowsMax, detailTextLengthMax } from "../limits.ts";

/** Text, which may have several lines, or a link to an object. */
export type Cell = string | Target;

export type Fact = readonly [string, Cell];

/** `omitted` counts the entries beyond the limit. */
export type Detail = { readonly title: string; readonly omitted: number } & (
  | { readonly type: "facts"; readonly facts: readonly Fact[] }
  | { readonly type: "files"; readonly files: readonly (readonly [string, string])[] }
  | { readonly type: "table"; readonly columns: readonly string[]; readonly rows: readonly (readonly Cell[])[] }
);

export type Described = {
  readonly object: JsonObject;
  readonly namespace: string;
  /** The objects that the describer asked for; undefined if the user may not list them. */
  readonly related: readonly JsonObject[] | undefined;
  /** Set if a Secret has only placeholders for its values. It says why. */
  readonly lacksValues?: string | undefined;
};

export type Describer = {
  /** The fields that its sections show, such as `spec.ports`. All others are listed as they are. */
  readonly covers: readonly string[];
  /** A list that it needs besides the object. */
  readonly related?: (target: Target) => {
    readonly resource: string;
    readonly query: Readonly<Record<string, string>>;
  };
  readonly describe: (described: Described) => readonly Detail[];
};

/** Each of these returns no section if it would be empty. Facts without a value are left out. */
export function facts(title: string, all: readonly Fact[]): readonly Detail[] {
  const known = all.filter(([, value]) => value !== "");
  const shown = known.slice(0, detailRowsMax).map(([name, value]): Fact => [name, shortened(value)]);
  return known.length === 0 ? [] : [{ type: "facts", title, facts: shown, omitted: known.length - shown.length }];
}

export function files(title: string, all: readonly (readonly [string, string])[]): readonly Detail[] {
  const shown = all.slice(0, detailRowsMax).map(([name, text]) => [name, shortened(text)] as const);
  return all.length === 0 ? [] : [{ type: "files", title, files: shown, omitted: all.length - shown.length }];
}

/** Columns without a value in any row are left out. */
export function table(title: string, columns: readonly string[], all: readonly (readonly Cell[])[]): readonly Detail[] {
  const isUsed = columns.map((_, column) => all.some((row) => row[column] !== ""));
  const used = <T>(cells: readonly T[]): T[] => cells.filter((_, column) => isUsed[column]);
  const rows = all.slice(0, detailRowsMax).map((row) => used(row).map(shortened));
  return all.length === 0
    ? []
    : [{ type: "table", title, columns: used(columns), rows, omitted: all.length - rows.length }];
}

export function shortened<T extends Cell>(cell: T): T | string {
  if (typeof cell !== "string" || cell.length <= detailTextLengthMax) return cell;
  return `${cell.slice(0, detailTextLengthMax).toWellFormed()}\n… and ${cell.length - detailTextLengthMax} more characters`;
}

/** Empty if there is no name. */
export function link(resource: string, namespace: string, name: string): Cell {
  return name === "" ? "" : { resource, namespace, name };
}

/** Any value on one line; a list of objects has a line for each. */
export function textOf(value: JsonValue | undefined): string {
  if (Array.isArray(value)) return value.map(inline).join(value.some(isJsonObject) ? "\n" : ", ");
  return inline(value);
}

function inline(value: JsonValue | undefined): string {
  if (value === undefined || value === null) return "";
  if (typeof value !== "object") return String(value);
  if (!isJsonObject(value)) return value.map(inline).join(", ");
  if (isLabelSelector(value)) return selectorText(value);
  const nested = (inner: JsonValue | undefined): string =>
    Array.isArray(inner) ? `[${inline(inner)}]` : isJsonObject(inner) ? `{${inline(inner)}}` : inline(inner);
  return Object.entries(value)
    .map(([name, inner]) => `${name}: ${nested(inner)}`)
    .join(", ");
}

/** The fields of an object, with those of nested objects as `strategy.type`. */
export function flatten(object: JsonObject, prefix = ""): readonly Fact[] {
  return Object.entries(object).flatMap(([name, value]): readonly Fact[] =>
    isJsonObject(value) && !isLabelSelector(value)
      ? flatten(value, `${prefix}${name}.`)
      : [[prefix + name, textOf(value)]],
  );
}

/** Also checks the types, because a custom resource can have any value there. */
function isLabelSelector(value: JsonObject): boolean {
  const { matchLabels = {}, matchExpressions = [], ...others } = value;
  const isTexts = (list: unknown): boolean => Array.isArray(list) && list.every((one) => typeof one === "string");
  const isExpression = (one: JsonValue): boolean =>
    /^(?:In|NotIn|Exists|DoesNotExist)$/.test(textAt(one, "operator")) &&
    typeof fieldAt(one, "key") === "string" &&
    isTexts(fieldAt(one, "values") ?? []);
  const hasLabels = isJsonObject(matchLabels) && isTexts(Object.values(matchLabels));
  const hasTypes = hasLabels && Array.isArray(matchExpressions) && matchExpressions.every(isExpression);
  return hasTypes && Object.keys(value).length > 0 && Object.keys(others).length === 0;
}

/** Empty for a selector of everything. */
export function selectorText(selector: JsonObject): string {
  return formatSelector(selectorOf(selector as LabelSelector));
}
