// The simple JSON paths of definitions: `.spec.size`, `.metadata.labels.app\.kubernetes\.io/name`, `.items[0].name`,
// `.status.conditions[?(@.type=="Ready")].status`. Printer columns, selectable fields and scale read objects by them.
import { isJsonObject } from "@keelson/api";

type Step =
  | { readonly kind: "field"; readonly name: string }
  | { readonly kind: "slice"; readonly from: number; readonly to: number | undefined }
  /** `..`: the value and everything inside it. */
  | { readonly kind: "descendants" }
  | { readonly kind: "all" }
  /** Selects the items that have a value at `path`, which compares with `value` if there is an operator. */
  | {
      readonly kind: "filter";
      readonly path: JsonPath;
      readonly operator: string | undefined;
      readonly value: unknown;
    };
export type JsonPath = readonly Step[];

const fieldPattern = /^\.((?:[^.[\]\\]|\\.)+)/;
const quotedPattern = /^\[(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)")\]/;
const slicePattern = /^\[(?:(-?\d+)|(-?\d*):(-?\d*))\]/;
const allPattern = /^(?:\[\*\]|\.\*)/;
const filterPattern = /^\[\?\(\s*@([^=!<>()"'\s]+)\s*(?:([=!]=|[<>]=?)\s*(?:"([^"]*)"|'([^']*)'|([\w.-]+))\s*)?\)\]/;

/** Undefined if the text is not such a path. */
export function parseJsonPath(text: string): JsonPath | undefined {
  let rest = text
    .trim()
    .replace(/^\{(.*)\}$/, "$1")
    .replace(/^\$/, "");
  const steps: Step[] = [];
  while (rest !== "") {
    const step = readStep(rest);
    if (step === undefined) return undefined;
    steps.push(step.step);
    rest = rest.slice(step.length);
  }
  // Each `..` multiplies the values that are visited.
  return steps.length === 0 || text.split("..").length > 2 ? undefined : steps;
}

function readStep(rest: string): { readonly step: Step; readonly length: number } | undefined {
  if (rest.startsWith("..")) return { step: { kind: "descendants" }, length: 1 };
  const all = allPattern.exec(rest);
  if (all !== null) return { step: { kind: "all" }, length: all[0].length };
  const named = fieldPattern.exec(rest) ?? quotedPattern.exec(rest);
  if (named !== null) {
    const name = (named[1] ?? named[2] ?? "").replaceAll(/\\(.)/g, "$1");
    return { step: { kind: "field", name }, length: named[0].length };
  }
  const [slice, index, from, to] = slicePattern.exec(rest) ?? [];
  if (slice !== undefined) {
    const end = index === undefined ? (to === "" ? undefined : Number(to)) : Number(index) + 1 || undefined;
    return { step: { kind: "slice", from: Number(index ?? from), to: end }, length: slice.length };
  }
  const filter = filterPattern.exec(rest);
  const path = filter === null ? undefined : parseJsonPath(filter[1] ?? "");
  if (filter === null || path === undefined) return undefined;
  const value = filter[3] ?? filter[4] ?? literal(filter[5] ?? "");
  return { step: { kind: "filter", path, operator: filter[2], value }, length: filter[0].length };
}

function literal(text: string): unknown {
  if (text === "true" || text === "false") return text === "true";
  const number = Number(text);
  return Number.isNaN(number) ? text : number;
}

/** Every value at the path, in order. */
export function valuesAt(value: unknown, path: JsonPath): readonly unknown[] {
  return path.reduce<readonly unknown[]>((found, step) => found.flatMap((one) => follow(one, step)), [value]);
}

function follow(value: unknown, step: Step): readonly unknown[] {
  switch (step.kind) {
    case "field":
      return isJsonObject(value) && Object.hasOwn(value, step.name) ? [value[step.name]] : [];
    case "slice":
      return Array.isArray(value) ? value.slice(step.from, step.to) : [];
    case "descendants":
      return [value, ...follow(value, { kind: "all" }).flatMap((inner) => follow(inner, step))];
    case "all":
      return Array.isArray(value) ? value : isJsonObject(value) ? Object.values(value) : [];
    case "filter":
      return Array.isArray(value) ? value.filter((item) => holds(valuesAt(item, step.path)[0], step)) : [];
  }
}

function holds(found: unknown, { operator, value }: Step & { readonly kind: "filter" }): boolean {
  if (found === undefined || operator === undefined) return found !== undefined;
  if (operator === "!=") return found !== value;
  if (found === value) return operator.endsWith("=");
  if (typeof found !== typeof value || operator === "==") return false;
  return operator.startsWith("<") === (found as number) < (value as number);
}
