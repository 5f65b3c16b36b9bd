// Masks the values of known Secrets in text from a cluster. A program may print what it was given, in a shape that no
// pattern for credentials matches. A mask holds those values, so it is kept only for one answer.
import { isJsonObject, isList, type JsonObject, type JsonValue, objectAt, textAt } from "@keelson/api";
import { decodeBase64Loose, text as decodeText, utf8 } from "@keelson/base";
import { writtenFormsOf } from "../secret-copies.ts";
import { hidePrivateKeysIn, isKeyLine } from "./private-keys.ts";

/**
 * A shorter value, such as `true` or `5432`, is masked only where it is a whole word. In a multi-line Secret, lines
 * shorter than this are not redacted separately.
 */
export const substringCharsMin = 6;
/** In an answer as a whole, only values of this length are masked. A shorter one, such as `postgres`, is often a name too. */
const answerCharsMin = 12;
/** These fields of an answer identify objects, and other requests are made from them. */
const identities: ReadonlySet<string> = new Set([
  "ref",
  "owner",
  "object",
  "id",
  "causes",
  "effects",
  "subject",
  "scope",
]);

export class SecretMask {
  readonly #forms = new Set<string>();
  readonly #placeholder: string;

  constructor(placeholder = "***") {
    this.#placeholder = placeholder;
  }

  /** Adds the Secret's values, also as base64, hex, JSON and in a URL. `isPublic` exempts a value. */
  learn(secret: JsonObject | undefined, isPublic: (value: string) => boolean = () => false): void {
    const texts = (field: string): string[] => Object.values(objectAt(secret, field)).map((value) => textAt(value));
    const values = [
      ...texts("data").map((value) => decodeBase64Loose(value) ?? utf8(value)),
      ...texts("stringData").map(utf8),
    ];
    for (const value of values.filter((one) => !isPublic(decodeText(one).trim()))) {
      // A log has a time before each line, so a value of several lines appears in it only line by line.
      const lines = decodeText(value)
        .split("\n")
        .map((line) => line.trim())
        .filter((line) => line.length >= substringCharsMin && !isPublic(line));
      for (const form of [...writtenFormsOf(value), ...lines]) this.#forms.add(form);
    }
  }

  /** For one line that a program has written. */
  maskLine(line: string): string {
    return isKeyLine(line) ? this.#placeholder : this.maskText(line, 1);
  }

  /** For the data of a whole answer, which may quote any message. */
  maskAnswer<Answer>(answer: Answer): Answer {
    const masked = (value: JsonValue | undefined): JsonValue | undefined => {
      if (typeof value === "string") return this.maskText(value, answerCharsMin);
      if (isList(value)) return value.map((item) => masked(item) ?? null);
      if (!isJsonObject(value)) return value;
      return Object.fromEntries(
        Object.entries(value).map(([name, inner]) => [name, identities.has(name) ? inner : masked(inner)]),
      );
    };
    return this.#forms.size === 0 ? answer : (masked(answer as JsonValue) as Answer);
  }

  /**
   * Hides private keys, and the values of at least `charsMin` characters. It replaces each stretch that is part of a
   * value, so that of two values that overlap no rest is left.
   */
  maskText(text: string, charsMin: number): string {
    const source = hidePrivateKeysIn(text);
    let isSecret: Uint8Array | undefined;
    for (const form of source.length < charsMin ? [] : this.#forms) {
      if (form.length < charsMin) continue;
      for (let at = source.indexOf(form); at >= 0; at = source.indexOf(form, at + 1)) {
        const isInWord = /[a-z\d]/i.test(source.charAt(at - 1) + source.charAt(at + form.length));
        if (form.length >= substringCharsMin || !isInWord)
          (isSecret ??= new Uint8Array(source.length)).fill(1, at, at + form.length);
      }
    }
    if (isSecret === undefined) return source;
    const shown = (character: string, at: number): string => {
      if (isSecret[at] === 0) return character;
      return isSecret[at - 1] === 1 ? "" : this.#placeholder;
    };
    return source.split("").map(shown).join("");
  }
}
