// A JSON parser for untrusted bodies. Objects have no prototype (so `__proto__` is an ordinary field), nesting is
// limited, and duplicate fields are reported, which JSON.parse would hide. Called by decodeBody.
import { jsonDepthMax, strictProblemsMax } from "../limits.ts";
import { numberOfLiteral } from "../object/int64.ts";
import { emptyObject } from "../object/json.ts";

export type ParsedJson =
  | {
      readonly ok: true;
      readonly value: unknown;
      /** Paths such as `spec.replicas`, in order. */ readonly duplicates: readonly string[];
    }
  | { readonly ok: false; readonly message: string };

/** Parses one JSON value; trailing text is an error. */
export function parseJson(source: string): ParsedJson {
  return parseNative(source) ?? parseWithDiagnostics(source);
}

/**
 * Fast path using JSON.parse. Undefined on a syntax error, on excessive nesting, or if a field may be duplicated or an
 * integer rounded.
 */
function parseNative(source: string): ParsedJson | undefined {
  const names = countNames(source);
  if (names === undefined) return undefined;
  try {
    const copy = new BareCopy();
    const value = copy.of(JSON.parse(source), 0);
    return copy.fields === names && !copy.hasRounded ? { ok: true, value, duplicates: [] } : undefined;
  } catch {
    return undefined; // a SyntaxError, or too deep
  }
}

/** Makes a copy without prototypes, and counts its fields. */
class BareCopy {
  fields = 0;
  hasRounded = false;

  of(value: unknown, depth: number): unknown {
    if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER) this.hasRounded = true;
    if (typeof value !== "object" || value === null) return value;
    if (depth > jsonDepthMax) throw new JsonSyntaxError("exceeded max depth");
    if (Array.isArray(value)) {
      for (let i = 0; i < value.length; i++) {
        const item: unknown = value[i];
        if (typeof item !== "string") value[i] = this.of(item, depth + 1);
      }
      return value;
    }
    const out = emptyObject();
    for (const name of Object.keys(value)) {
      this.fields++;
      const inner = (value as Record<string, unknown>)[name];
      out[name] = typeof inner === "string" ? inner : this.of(inner, depth + 1);
    }
    return out;
  }
}

const quote = 0x22;
const backslash = 0x5c;

/**
 * An upper bound on the number of field names: unescaped quotes followed by a colon, some of which may be inside
 * strings. Undefined if a backslash may itself be escaped, since the preceding character is then ambiguous.
 */
function countNames(source: string): number | undefined {
  if (source.includes('\\\\"')) return undefined;
  let names = 0;
  for (let at = source.indexOf(":"); at >= 0; at = source.indexOf(":", at + 1)) {
    let before = at - 1;
    while (isSpace(source.charCodeAt(before))) before--;
    if (source.charCodeAt(before) === quote && source.charCodeAt(before - 1) !== backslash) names++;
  }
  return names;
}

function isSpace(code: number): boolean {
  return code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09;
}

function parseWithDiagnostics(source: string): ParsedJson {
  const parser = new JsonParser(source);
  try {
    return { ok: true, value: parser.document(), duplicates: parser.duplicates };
  } catch (error) {
    if (error instanceof JsonSyntaxError) return { ok: false, message: error.message };
    throw error;
  }
}

class JsonSyntaxError extends Error {}

const simpleEscapes: Readonly<Record<string, string>> = {
  '"': '"',
  "\\": "\\",
  "/": "/",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
};
const numberPattern = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
// eslint-disable-next-line no-control-regex -- JSON forbids exactly these
const plainString = /[^"\\\u0000-\u001f]*/y;

class JsonParser {
  readonly duplicates: string[] = [];
  readonly #text: string;
  #at = 0;
  readonly #path: string[] = [];

  constructor(text: string) {
    this.#text = text;
  }

  document(): unknown {
    this.#space();
    const value = this.#value(0);
    this.#space();
    if (this.#at < this.#text.length) throw this.#unexpected("after top-level value");
    return value;
  }

  #value(depth: number): unknown {
    if (depth > jsonDepthMax) throw new JsonSyntaxError("exceeded max depth");
    const letter = this.#text.charAt(this.#at);
    if (letter === "{") return this.#object(depth);
    if (letter === "[") return this.#array(depth);
    if (letter === '"') return this.#string();
    if (letter === "t") return this.#word("true", true);
    if (letter === "f") return this.#word("false", false);
    if (letter === "n") return this.#word("null", null);
    return this.#number();
  }

  #object(depth: number): unknown {
    const out = emptyObject();
    this.#at++;
    this.#space();
    if (this.#take("}")) return out;
    for (;;) {
      if (this.#text.charAt(this.#at) !== '"') throw this.#unexpected("looking for beginning of object key string");
      const key = this.#string();
      this.#space();
      if (!this.#take(":")) throw this.#unexpected("after object key");
      this.#space();
      this.#path.push(this.#path.length === 0 ? key : `.${key}`);
      if (Object.hasOwn(out, key)) {
        if (this.duplicates.length < strictProblemsMax) this.duplicates.push(this.#path.join(""));
        delete out[key]; // a duplicate takes the position of its last occurrence
      }
      out[key] = this.#value(depth + 1);
      this.#path.pop();
      this.#space();
      if (this.#take("}")) return out;
      if (!this.#take(",")) throw this.#unexpected("after object key:value pair");
      this.#space();
    }
  }

  #array(depth: number): unknown {
    const out: unknown[] = [];
    this.#at++;
    this.#space();
    if (this.#take("]")) return out;
    for (;;) {
      this.#path.push(`[${out.length}]`);
      out.push(this.#value(depth + 1));
      this.#path.pop();
      this.#space();
      if (this.#take("]")) return out;
      if (!this.#take(",")) throw this.#unexpected("after array element");
      this.#space();
    }
  }

  #string(): string {
    this.#at++;
    let out = "";
    for (;;) {
      plainString.lastIndex = this.#at;
      const plain = plainString.exec(this.#text)?.[0] ?? "";
      out += plain;
      this.#at += plain.length;
      if (this.#take('"')) return out;
      if (!this.#take("\\")) throw this.#unexpected("in string literal");
      out += this.#escape();
    }
  }

  #escape(): string {
    const letter = this.#text.charAt(this.#at);
    this.#at++;
    const simple = simpleEscapes[letter];
    if (simple !== undefined) return simple;
    const hex = this.#text.slice(this.#at, this.#at + 4);
    if (letter !== "u" || !/^[0-9a-fA-F]{4}$/.test(hex))
      throw new JsonSyntaxError(`invalid character ${quoted(letter)} in string escape code`);
    this.#at += 4;
    return String.fromCharCode(Number.parseInt(hex, 16));
  }

  #number(): number | bigint {
    numberPattern.lastIndex = this.#at;
    const match = numberPattern.exec(this.#text);
    if (match === null) throw this.#unexpected("looking for beginning of value");
    this.#at += match[0].length;
    const value = numberOfLiteral(match[0]);
    if (value === Infinity || value === -Infinity)
      throw new JsonSyntaxError(`json: cannot unmarshal number ${match[0]} into Go value of type float64`);
    return value;
  }

  #word<T>(word: string, value: T): T {
    if (!this.#text.startsWith(word, this.#at)) throw this.#unexpected("looking for beginning of value");
    this.#at += word.length;
    return value;
  }

  #take(letter: string): boolean {
    if (this.#text.charAt(this.#at) !== letter) return false;
    this.#at++;
    return true;
  }

  #space(): void {
    for (;;) {
      if (!isSpace(this.#text.charCodeAt(this.#at))) return;
      this.#at++;
    }
  }

  #unexpected(where: string): JsonSyntaxError {
    if (this.#at >= this.#text.length) return new JsonSyntaxError("unexpected end of JSON input");
    return new JsonSyntaxError(`invalid character ${quoted(this.#text.charAt(this.#at))} ${where}`);
  }
}

function quoted(letter: string): string {
  return letter === "'" ? `'\\''` : `'${letter}'`;
}
