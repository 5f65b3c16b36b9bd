// Live API reads made by a plan. Each yields a value, or an error message in upstream's wording.
import type { ApiAnswer } from "@keelson/api";

export type Reading<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problem: string; readonly code?: number | undefined };

/** An unvalidated JSON object. */
export type Fields = Readonly<Record<string, unknown>>;

export function problem<T>(text: string): Reading<T> {
  return { ok: false, problem: text };
}

/**
 * The responses received so far, and the paths still to be read. While any path is pending the plan's result is
 * discarded: it requests the reads and runs again.
 */
export class LiveReads {
  readonly #answers: ReadonlyMap<string, ApiAnswer>;
  readonly #open = new Set<string>();

  constructor(answers: ReadonlyMap<string, ApiAnswer> = new Map()) {
    this.#answers = answers;
  }

  /** Paths that have not been read yet. */
  get open(): readonly string[] {
    return [...this.#open];
  }

  read(path: string): Reading<Fields> {
    const answer = this.#answers.get(path);
    if (answer === undefined) {
      this.#open.add(path);
      return problem("not read yet");
    }
    if (!answer.ok) return { ok: false, problem: answer.message, code: answer.code };
    return { ok: true, value: fieldsOf(answer.object) };
  }
}

export function fieldsOf(value: unknown): Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as Fields) : {};
}

export function listOf(value: unknown): readonly Fields[] {
  return Array.isArray(value) ? value.map(fieldsOf) : [];
}

export function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}

/** Joins user-supplied path segments. */
export function pathOf(...segments: readonly string[]): string {
  return segments.map(encodeURIComponent).join("/");
}
