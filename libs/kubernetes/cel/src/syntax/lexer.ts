// Splits an expression into tokens and decodes its string literals ("Syntax" in the CEL language definition).
import { concatBytes, utf8 } from "@keelson/base";
import { FatalIssue } from "./issues.ts";

export type Token = { readonly text: string; readonly at: number } & (
  | { readonly kind: "int" | "uint" | "double" | "word" | "quoted" | "symbol" | "end" }
  | { readonly kind: "string"; readonly value: string | Uint8Array }
);

const blank = /[\t\n\f\r ]+|\/\/[^\n]*/y;
const stringStart = /([bB]?)([rR]?)("""|'''|"|')/y;
const escape = /\\(?:([abfnrtv"'\\?`])|[xX]([\da-fA-F]{2})|([0-3][0-7]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8}))/y;
const patterns = [
  ["double", /\d*\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+/y],
  ["uint", /(?:0x[\da-fA-F]+|\d+)[uU]/y],
  ["int", /0x[\da-fA-F]+|\d+/y],
  ["word", /[A-Za-z_]\w*/y],
  ["quoted", /`[\w./ -]+`/y],
  ["symbol", /[=!<>]=|&&|\|\||[-+*/%!<>?:.,()[\]{}]/y],
] as const;
const controls: Readonly<Record<string, string>> = { a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };

/** The tokens of `source`, without the one of kind `end`. */
export function tokenize(source: string): readonly Token[] {
  const tokens: Token[] = [];
  let at = 0;
  while (at < source.length) {
    const skipped = matchAt(blank, source, at)?.[0];
    const token = skipped === undefined ? tokenAt(source, at) : undefined;
    if (token !== undefined) tokens.push(token);
    at += (skipped ?? token?.text ?? "").length;
  }
  return tokens;
}

function matchAt(pattern: RegExp, source: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(source);
}

function tokenAt(source: string, at: number): Token {
  const start = matchAt(stringStart, source, at);
  if (start !== null) return stringAt(source, start);
  for (const [kind, pattern] of patterns) {
    const text = matchAt(pattern, source, at)?.[0];
    if (text !== undefined) return { kind, text, at };
  }
  throw unrecognized(source, at, at + 1);
}

function stringAt(source: string, start: RegExpExecArray): Token {
  const [opening, bytesPrefix, rawPrefix, quote = ""] = start;
  const isBytes = bytesPrefix !== "";
  const parts: (string | number)[] = [];
  let at = start.index + opening.length;
  let plainFrom = at;
  const endPlain = (): number => parts.push(source.slice(plainFrom, at).replaceAll(/\r\n?/g, "\n"));
  while (!source.startsWith(quote, at)) {
    const character = source.charAt(at);
    if (character === "" || (quote.length === 1 && (character === "\n" || character === "\r")))
      throw unrecognized(source, start.index, at);
    if (character !== "\\" || rawPrefix !== "") {
      at++;
      continue;
    }
    const escaped = matchAt(escape, source, at);
    if (escaped === null) throw unrecognized(source, start.index, at + 2);
    endPlain();
    parts.push(unescaped(escaped, isBytes, start.index));
    at += escaped[0].length;
    plainFrom = at;
  }
  endPlain();
  const value = isBytes
    ? concatBytes(parts.map((part) => (typeof part === "string" ? utf8(part) : Uint8Array.of(part))))
    : parts.map((part) => (typeof part === "string" ? part : String.fromCodePoint(part))).join("");
  return { kind: "string", text: source.slice(start.index, at + quote.length), at: start.index, value };
}

/** A number is a byte in a bytes literal, and a code point in a string. */
function unescaped(
  [, letter, hex, octal, short, long]: RegExpExecArray,
  isBytes: boolean,
  at: number,
): string | number {
  if (letter !== undefined) return controls[letter] ?? letter;
  if (hex !== undefined) return Number.parseInt(hex, 16);
  if (octal !== undefined) return Number.parseInt(octal, 8);
  if (isBytes) throw new FatalIssue(at, "unable to unescape string");
  const point = Number.parseInt(short ?? long ?? "", 16);
  if (point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff)) throw new FatalIssue(at, "invalid unicode code point");
  return point;
}

function unrecognized(source: string, from: number, to: number): FatalIssue {
  return new FatalIssue(from, `Syntax error: token recognition error at: '${source.slice(from, to)}'`);
}
