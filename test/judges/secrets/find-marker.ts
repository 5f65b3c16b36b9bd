// Looks for a marker in text that may hold it encoded, compressed or cut short.
import { constants, gunzipSync } from "node:zlib";

/** Tools cut long values, so any piece of this length counts. */
const pieceLength = 10;
/** A Helm release is base64 of base64 of gzip of JSON that has base64. */
const depthMax = 5;

/** The encodings around the marker, outermost first, such as `base64 of text`. Undefined if it is not there. */
export function findMarker(bytes: Buffer, marker: string, depth = 0): string | undefined {
  const text = bytes.toString("latin1");
  for (let at = 0; at + pieceLength <= marker.length; at++)
    if (text.includes(marker.slice(at, at + pieceLength))) return "text";
  if (depth === depthMax) return undefined;
  for (const [encoding, decoded] of decodings(bytes, text)) {
    const inner = findMarker(decoded, marker, depth + 1);
    if (inner !== undefined) return `${encoding} of ${inner}`;
  }
  return undefined;
}

function* decodings(bytes: Buffer, text: string): Generator<readonly [encoding: string, decoded: Buffer]> {
  if (bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8)
    yield ["gzip", gunzipSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH })];
  // A run may begin anywhere in a group of digits, so each offset is tried.
  for (const run of new Set(text.match(/[\w+/-]{16,}/g)))
    for (const offset of [0, 1, 2, 3]) yield ["base64", Buffer.from(run.slice(offset), "base64")];
  for (const run of new Set(text.match(/[\da-f]{20,}/gi)))
    for (const offset of [0, 1]) yield ["hex", Buffer.from(run.slice(offset), "hex")];
  // JSON.stringify writes a Buffer as an array, and a Uint8Array as an object with indexes.
  for (const run of new Set(text.match(/(?:(?:"\d+":\s*)?\d{2,3},\s*){10,}/g)))
    yield [
      "numbers",
      Buffer.from(
        run
          .replaceAll(/"\d+":/g, "")
          .split(",")
          .map(Number),
      ),
    ];
}
