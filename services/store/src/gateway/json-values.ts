// Splits a byte stream into its consecutive JSON objects, which are the requests of a streaming call.
import { AppError, concatBytes, strictText } from "@keelson/base";
import { JsonError } from "@keelson/wire";

const [quote, backslash] = [0x22, 0x5c];
const [openBrace, closeBrace, openBracket, closeBracket] = [0x7b, 0x7d, 0x5b, 0x5d];
const whitespace: ReadonlySet<number> = new Set([0x20, 0x0a, 0x0d, 0x09]);

/**
 * Yields the text of each object as soon as it is complete. Throws if the stream starts with anything else, or if an
 * object exceeds `bytesMax`. As in etcd, anything else after the first object only ends the requests.
 */
export async function* jsonObjects(pieces: AsyncIterable<Uint8Array>, bytesMax: number): AsyncGenerator<string> {
  let parts: Uint8Array[] = [];
  let [length, depth, count] = [0, 0, 0];
  let [isQuoted, isEscaped] = [false, false];
  for await (const piece of pieces) {
    let start = 0;
    for (let at = 0; at < piece.length; at++) {
      const byte = piece[at] as number;
      if (depth === 0) {
        if (whitespace.has(byte)) continue;
        if (byte !== openBrace && count > 0) return;
        if (byte !== openBrace) throw notAnObject();
        [start, length] = [at, 0];
      }
      if (++length > bytesMax) throw new AppError("http.body-too-large", `the body is larger than ${bytesMax} bytes`);
      if (isEscaped) isEscaped = false;
      else if (isQuoted) [isQuoted, isEscaped] = [byte !== quote, byte === backslash];
      else if (byte === quote) isQuoted = true;
      else if (byte === openBrace || byte === openBracket) depth++;
      else if ((byte === closeBrace || byte === closeBracket) && --depth === 0) {
        const text = strictText(concatBytes([...parts, piece.subarray(start, at + 1)]));
        if (text === undefined) throw new JsonError("the body is not UTF-8");
        parts = [];
        count++;
        yield text;
      }
    }
    if (depth > 0) parts.push(piece.subarray(start));
  }
  if (depth > 0 && count === 0) throw notAnObject();
}

function notAnObject(): JsonError {
  return new JsonError("the body is not a JSON object");
}
