// Decodes the value of a variable that is not UTF-8. A runtime writes a container's environment as JSON, for which Go replaces
// each invalid byte with U+FFFD. Doing that here gives the same value, and also suits runtimes that reject such bytes in CRI.
import { text } from "@keelson/base";

/** The well-formed sequences of more than one byte (Unicode, table 3-7), or else one byte above ASCII. */
const sequences =
  /(?:[\xC2-\xDF]|\xE0[\xA0-\xBF]|\xED[\x80-\x9F]|(?:[\xE1-\xEC\xEE\xEF]|\xF0[\x90-\xBF]|[\xF1-\xF3][\x80-\xBF]|\xF4[\x80-\x8F])[\x80-\xBF])[\x80-\xBF]|[\x80-\xFF]/g;

export function replacedText(bytes: Uint8Array): string {
  const latin1 = Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  const valid = latin1.replace(sequences, (sequence) => (sequence.length > 1 ? sequence : "\xEF\xBF\xBD"));
  return text(Uint8Array.from(valid, (character) => character.charCodeAt(0)));
}
