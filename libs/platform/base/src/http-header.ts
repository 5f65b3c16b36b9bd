// Text in HTTP headers. A header's value is a string with one character for each byte on the wire, so that a proxy passes it
// on unchanged. Kubernetes puts names and warnings into those bytes as UTF-8.
import { text, utf8 } from "./bytes.ts";

type Message = {
  readonly headers: Readonly<Record<string, string>>;
  readonly repeated?: Readonly<Record<string, readonly string[]>> | undefined;
};

const notAscii = /[\u0080-\uffff]/;

/** The header value that carries the text. */
export function toHeaderValue(value: string): string {
  return notAscii.test(value) ? Array.from(utf8(value), (byte) => String.fromCharCode(byte)).join("") : value;
}

/** The text that a header value carries. */
export function fromHeaderValue(value: string): string {
  return notAscii.test(value) ? text(Uint8Array.from(value, (character) => character.charCodeAt(0))) : value;
}

/** The text of each header of this lower-case name. A comma separates nothing: it can be part of a group's name. */
export function headerTexts({ headers, repeated }: Message, name: string): readonly string[] {
  const value = headers[name];
  return value === undefined ? [] : (repeated?.[name] ?? [value]).map(fromHeaderValue);
}

/** False for text that a receiver would not get back: it strips surrounding white space, and rejects control characters. */
export function fitsHeader(value: string): boolean {
  // oxlint-disable-next-line no-control-regex -- these are the characters that a header cannot have
  return value.isWellFormed() && !/^[ \t]|[ \t]$|[\0-\b\n-\x1f\x7f]/.test(value);
}
