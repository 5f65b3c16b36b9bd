// Typed access to a parsed configuration file. Every problem is recorded with its path, and a field that nobody reads
// is reported as unknown, so nothing in a file is ignored silently.
import { isJsonObject } from "@keelson/api";

export type Findings = { readonly problems: string[]; readonly warnings: string[] };

const msByUnit: Readonly<Record<string, number>> = { ns: 1e-6, us: 1e-3, ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

export class Fields {
  readonly #value: Readonly<Record<string, unknown>>;
  readonly #path: string;
  readonly #findings: Findings;
  readonly #read = new Set<string>();
  readonly #children: Fields[] = [];

  constructor(value: unknown, path: string, findings: Findings) {
    this.#value = isJsonObject(value) ? value : {};
    this.#path = path;
    this.#findings = findings;
    if (value !== undefined && !isJsonObject(value)) findings.problems.push(`${path || "the file"}: must be an object`);
  }

  has(name: string): boolean {
    return this.#take(name) !== undefined;
  }

  text(name: string, oneOf?: readonly string[]): string | undefined {
    const value = this.#take(name);
    if (value === undefined || value === "") return undefined;
    if (typeof value !== "string") return this.reject(name, "must be a string");
    return oneOf?.includes(value) === false ? this.reject(name, `must be one of ${oneOf.join(", ")}`) : value;
  }

  requiredText(name: string, oneOf?: readonly string[]): string {
    if ((this.#take(name) ?? "") === "") this.reject(name, "is required");
    return this.text(name, oneOf) ?? "";
  }

  bool(name: string): boolean | undefined {
    const value = this.#take(name);
    return value === undefined || typeof value === "boolean" ? value : this.reject(name, "must be true or false");
  }

  int(name: string, min: number, max = 2 ** 31 - 1): number | undefined {
    const value = this.#take(name);
    if (value === undefined) return undefined;
    if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) return value;
    return this.reject(name, `must be an integer from ${min} to ${max}`);
  }

  /** A Go duration such as `1m30s`. */
  durationMs(name: string): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    if (!/^(0|(\d+(\.\d+)?(ns|us|ms|s|m|h))+)$/.test(text)) return this.reject(name, "must be a duration such as 30s");
    const parts = text.matchAll(/([\d.]+)([a-z]+)/g);
    return Math.ceil(parts.reduce((sum, [, count, unit = ""]) => sum + Number(count) * (msByUnit[unit] ?? 0), 0));
  }

  texts(name: string): readonly string[] {
    const items = this.#list(name);
    if (items.every((item) => typeof item === "string")) return items;
    return this.reject(name, "must be a list of strings") ?? [];
  }

  /** An absent object reads as an empty one. */
  object(name: string): Fields {
    return this.#child(this.#take(name), this.#pathOf(name));
  }

  objects(name: string): readonly Fields[] {
    return this.#list(name).map((item, index) => this.#child(item, `${this.#pathOf(name)}[${index}]`));
  }

  reject(name: string, problem: string): undefined {
    this.#read.add(name);
    this.#findings.problems.push(`${this.#pathOf(name)}: ${problem}`);
    return undefined;
  }

  /** Warns about each of the fields that is set. */
  withoutEffect(names: readonly string[], why: string): void {
    for (const name of names)
      if (this.has(name)) this.#findings.warnings.push(`${this.#pathOf(name)} has no effect: ${why}`);
  }

  /** Call once on the root, after everything has been read. */
  rejectUnknown(): void {
    for (const name of Object.keys(this.#value)) if (!this.#read.has(name)) this.reject(name, "unknown field");
    for (const child of this.#children) child.rejectUnknown();
  }

  #take(name: string): unknown {
    this.#read.add(name);
    return this.#value[name] ?? undefined;
  }

  #list(name: string): readonly unknown[] {
    const value = this.#take(name) ?? [];
    return Array.isArray(value) ? value : (this.reject(name, "must be a list") ?? []);
  }

  #child(value: unknown, path: string): Fields {
    const child = new Fields(value, path, this.#findings);
    this.#children.push(child);
    return child;
  }

  #pathOf(name: string): string {
    return this.#path === "" ? name : `${this.#path}.${name}`;
  }
}

/** Rejects `field` of each item that repeats the key of an earlier one. */
export function rejectDuplicates(items: readonly Fields[], field: string, keys: readonly string[]): void {
  for (const [index, key] of keys.entries())
    if (keys.indexOf(key) < index) items[index]?.reject(field, `duplicate value ${JSON.stringify(key)}`);
}
