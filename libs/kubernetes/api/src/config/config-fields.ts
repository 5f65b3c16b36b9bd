// A reader for one mapping in a configuration file. A field that is never read is reported as unknown. Problems are
// collected with their field paths, and reading continues with a fallback value.
import { parseDuration } from "@keelson/base";
import { isJsonObject, type JsonObject } from "../object/json.ts";

export class ConfigFields {
  /** The path shown in messages: `rules[0].resources[1]`; empty for the document. */
  readonly path: string;
  readonly #fields: JsonObject;
  readonly #problems: string[];
  readonly #known = new Set<string>();
  readonly #children: ConfigFields[] = [];

  constructor(fields: JsonObject, path: string, problems: string[]) {
    this.#fields = fields;
    this.path = path;
    this.#problems = problems;
  }

  has(name: string): boolean {
    this.#known.add(name);
    return this.#fields[name] !== undefined && this.#fields[name] !== null;
  }

  text(name: string, fallback = ""): string {
    return this.#typed(name, "string", fallback);
  }

  flag(name: string, fallback = false): boolean {
    return this.#typed(name, "boolean", fallback);
  }

  /** An integer of at least `min`. */
  whole(name: string, fallback: number, min = 0): number {
    const value = this.#typed(name, "number", fallback);
    if (Number.isSafeInteger(value) && value >= min) return value;
    this.refuse(name, `Invalid value: ${value}: must be an integer of at least ${min}`);
    return fallback;
  }

  /** A duration such as `1m30s`, in milliseconds. */
  duration(name: string, fallbackMs: number): number {
    const value = this.text(name);
    if (value === "") return fallbackMs;
    const ms = parseDuration(value);
    if (ms !== undefined) return ms;
    this.refuse(name, `Invalid value: ${JSON.stringify(value)}: must be a duration such as 10s`);
    return fallbackMs;
  }

  /** An enum value. After an error the first word is returned. The field is required unless there is a `fallback`. */
  oneOf<const Word extends string>(name: string, words: readonly [Word, ...Word[]], fallback?: Word): Word {
    const value = this.text(name);
    const found = words.find((word) => word === value);
    if (found !== undefined) return found;
    if (value === "" && fallback !== undefined) return fallback;
    if (value === "") this.refuse(name, "Required value");
    else {
      const supported = words.map((word) => JSON.stringify(word)).join(", ");
      this.refuse(name, `Unsupported value: ${JSON.stringify(value)}: supported values: ${supported}`);
    }
    return words[0];
  }

  /** A required string. */
  required(name: string): string {
    const value = this.text(name);
    if (value === "") this.refuse(name, "Required value");
    return value;
  }

  texts(name: string): readonly string[] {
    return this.#list(name).flatMap((item, index) => {
      if (typeof item === "string") return [item];
      this.refuse(`${name}[${index}]`, "Invalid value: must be a string");
      return [];
    });
  }

  /** The mapping at `name`; undefined when there is none. */
  child(name: string): ConfigFields | undefined {
    if (!this.has(name)) return undefined;
    return this.#child(this.#fields[name], name);
  }

  children(name: string): readonly ConfigFields[] {
    return this.#list(name).flatMap((item, index) => this.#child(item, `${name}[${index}]`) ?? []);
  }

  /** A map of strings with user-defined keys. */
  entries(name: string): ReadonlyMap<string, string> {
    const child = this.child(name);
    return new Map(child === undefined ? [] : Object.keys(child.#fields).map((key) => [key, child.text(key)]));
  }

  /** Adds a problem about the field `name`; an empty name means this mapping. */
  refuse(name: string, why: string): void {
    this.#problems.push(`${this.#pathOf(name)}: ${why}`);
  }

  /** Reports every field that was not read. */
  refuseUnknown(): void {
    for (const name of Object.keys(this.#fields))
      if (!this.#known.has(name)) this.#problems.push(`unknown field ${JSON.stringify(this.#pathOf(name))}`);
    for (const child of this.#children) child.refuseUnknown();
  }

  #pathOf(name: string): string {
    return this.path === "" || name === "" ? `${this.path}${name}` : `${this.path}.${name}`;
  }

  #child(value: unknown, name: string): ConfigFields | undefined {
    if (!isJsonObject(value)) {
      this.refuse(name, "Invalid value: must be a mapping");
      return undefined;
    }
    const child = new ConfigFields(value, this.#pathOf(name), this.#problems);
    this.#children.push(child);
    return child;
  }

  #list(name: string): readonly unknown[] {
    if (!this.has(name)) return [];
    const value = this.#fields[name];
    if (Array.isArray(value)) return value;
    this.refuse(name, "Invalid value: must be a list");
    return [];
  }

  #typed<T extends string | number | boolean>(name: string, type: "string" | "number" | "boolean", fallback: T): T {
    if (!this.has(name)) return fallback;
    const value = this.#fields[name];
    if (typeof value === type) return value as T;
    this.refuse(name, `Invalid value: ${JSON.stringify(value)}: must be a ${type}`);
    return fallback;
  }
}
