// Collects validation errors with their field paths and upstream's messages. Paths are built as validation descends:
// `at("spec").at("ports").index(0)`.
import { validationProblemsMax } from "../limits.ts";
import { jsonEqual } from "../object/json.ts";
import type { FieldProblem } from "../status/status.ts";
import { byteLength } from "../values/byte-length.ts";

/** Returns what is wrong with a text; see `names.ts`. */
export type TextRule = (value: string) => readonly string[];

/** How often each problem occurs, by `identityOf`. */
type Counts = Map<string, number>;

/** The state that all paths of one validation share. */
type Collector = {
  readonly found: FieldProblem[];
  /** Problems to leave out, each as often as it is counted. */
  readonly tolerated?: Counts;
  /** If set, problems are counted here instead of listed. */
  readonly counted?: Counts;
  count?: number;
};

export class Problems {
  readonly #collector: Collector;
  // The path is built only when a problem is reported, since most objects are valid.
  #parent: Problems | undefined;
  #step: string | number;

  constructor(path = "", found: FieldProblem[] | Collector = []) {
    this.#collector = Array.isArray(found) ? { found } : found;
    this.#step = path;
  }

  /** A collector that leaves out the problems that `validate` reports, wherever in their lists they now are. */
  static tolerating(validate: (problems: Problems) => void): Problems {
    const counted: Counts = new Map();
    validate(new Problems("", { found: [], counted }));
    return new Problems("", { found: [], tolerated: counted });
  }

  get found(): readonly FieldProblem[] {
    return this.#collector.found;
  }

  /** How many problems were reported, including those that are not listed. */
  get count(): number {
    return this.#collector.count ?? 0;
  }

  get path(): string {
    const above = this.#parent?.path ?? "";
    if (typeof this.#step === "number") return `${above}[${this.#step}]`;
    return above === "" ? this.#step : `${above}.${this.#step}`;
  }

  /** Descends to a field. */
  at(field: string): Problems {
    return this.#child(field);
  }

  /** Descends to a list item. */
  index(position: number): Problems {
    return this.#child(position);
  }

  /** Descends to a map key. */
  key(name: string): Problems {
    return this.elsewhere(`${this.path}[${name}]`);
  }

  /** Descends to each item of a list. Go writes some empty lists as null. */
  each<T>(items: readonly T[] | null | undefined, validate: (item: T, problems: Problems) => void): void {
    items?.forEach((item, position) => validate(item, this.#child(position)));
  }

  /** Switches to another path in the same object. */
  elsewhere(path: string): Problems {
    return new Problems(path, this.#collector);
  }

  /** Adds problems found elsewhere. */
  add(found: readonly FieldProblem[]): void {
    for (const problem of found) this.#collect(problem, problem.message);
  }

  required(detail = ""): void {
    this.#add("FieldValueRequired", detail === "" ? "Required value" : `Required value: ${detail}`);
  }

  invalid(value: unknown, detail: string): void {
    const message = `Invalid value: ${show(value)}: ${detail}`;
    // A structure that is quoted whole may change in parts that have nothing to do with the problem.
    const essence = typeof value === "object" ? detail : message;
    this.#collect({ type: "FieldValueInvalid", field: this.path, message }, essence);
  }

  /** The value is of another type. */
  typeInvalid(value: unknown, detail: string): void {
    this.#add("FieldValueTypeInvalid", `Invalid value: ${show(value)}: ${detail}`);
  }

  /** One `invalid` per problem. */
  invalidAll(value: unknown, details: readonly string[]): void {
    for (const detail of details) this.invalid(value, detail);
  }

  /** `invalid` without quoting the value. */
  invalidUnquoted(detail: string): void {
    this.#add("FieldValueInvalid", `Invalid value: ${detail}`);
  }

  /** The text, if there is one, must satisfy the rule. */
  optionalText(value: string | undefined, rule: TextRule): void {
    if (value !== undefined) this.invalidAll(value, rule(value));
  }

  /** The text must not be empty, and must satisfy the rule. */
  requiredText(value: string | undefined, rule?: TextRule): void {
    if (value === undefined || value === "") this.required();
    else if (rule !== undefined) this.invalidAll(value, rule(value));
  }

  /** The value, if there is one, must be one of `supported`, which the message lists in the given order. */
  optionalOneOf(value: string | undefined, supported: readonly string[]): void {
    if (value !== undefined && !supported.includes(value)) this.#notSupported(value, supported);
  }

  /** The number, if there is one, must be in the inclusive range. */
  between(value: number | undefined, min: number, max: number): void {
    if (value !== undefined && (value < min || value > max))
      this.invalid(value, `must be between ${min} and ${max}, inclusive`);
  }

  forbidden(detail: string): void {
    this.#add("FieldValueForbidden", `Forbidden: ${detail}`);
  }

  duplicate(value: unknown, detail = ""): void {
    this.#add("FieldValueDuplicate", `Duplicate value: ${show(value)}${detail === "" ? "" : `: ${detail}`}`);
  }

  /** The value must not be in `seen`, to which it is added. */
  unique<T>(value: T, seen: Set<T>): void {
    if (seen.has(value)) this.duplicate(value);
    seen.add(value);
  }

  /** The text, if there is one, must fit in that many bytes. */
  atMostBytes(value: string | undefined, limitBytes: number): void {
    if (byteLength(value ?? "") > limitBytes) this.tooLong(limitBytes);
  }

  notFound(value: unknown, detail = ""): void {
    this.#add("FieldValueNotFound", `Not found: ${show(value)}${detail === "" ? "" : `: ${detail}`}`);
  }

  tooLong(limitBytes: number): void {
    this.#add("FieldValueTooLong", `Too long: may not be more than ${limitBytes} bytes`);
  }

  tooMany(count: number, limit: number): void {
    this.#add("FieldValueTooMany", `Too many: ${count}: must have at most ${limit} items`);
  }

  /** The message lists the supported values alphabetically. */
  notSupported(value: unknown, supported: readonly string[]): void {
    this.#notSupported(value, supported.toSorted());
  }

  #notSupported(value: unknown, supported: readonly string[]): void {
    const list = supported.map((word) => JSON.stringify(word));
    this.#add("FieldValueNotSupported", `Unsupported value: ${show(value)}: supported values: ${list.join(", ")}`);
  }

  /** The value must be one of `supported`. */
  oneOf(value: string | undefined, supported: readonly string[]): void {
    this.oneInOrder(value, supported.toSorted());
  }

  /** The same, but the message lists the values in the given order, as upstream does for some fields. */
  oneInOrder(value: string | undefined, supported: readonly string[]): void {
    if (value === undefined || value === "") this.required();
    else if (!supported.includes(value)) this.#notSupported(value, supported);
  }

  /** The value must be a whole number of at least zero, when there is one. */
  nonNegative(value: number | undefined): void {
    if (value !== undefined && value < 0) this.invalid(value, "must be greater than or equal to 0");
  }

  /** The value may not change. */
  immutable(value: unknown, old: unknown): void {
    if (!jsonEqual(value, old)) this.invalid(value, "field is immutable");
  }

  #child(step: string | number): Problems {
    const child = new Problems("", this.#collector);
    child.#parent = this;
    child.#step = step;
    return child;
  }

  #add(type: FieldProblem["type"], message: string): void {
    this.#collect({ type, field: this.path, message }, message);
  }

  #collect(problem: FieldProblem, essence: string): void {
    const { counted, found, tolerated } = this.#collector;
    this.#collector.count = this.count + 1;
    const counts = counted ?? tolerated;
    if (counts !== undefined) {
      const identity = identityOf(problem.field, essence);
      const count = counts.get(identity) ?? 0;
      if (counts === counted || count > 0) {
        counts.set(identity, counts === counted ? count + 1 : count - 1);
        return;
      }
    }
    if (found.length < validationProblemsMax) found.push(problem);
  }
}

/** Identifies a problem across an update, which may move items within their lists. */
function identityOf(field: string, essence: string): string {
  return `${field.replaceAll(/\[\d+\]/g, "[]")}: ${essence}`;
}

/** Upstream puts null in quotes where nothing is given, and not where a map or list is missing: then `value` is null. */
function show(value: unknown): string {
  return JSON.stringify(value === undefined ? "null" : value);
}
