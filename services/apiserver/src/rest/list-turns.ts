// How the work on a long list takes turns with other requests. A turn lasts as long as the others took before it. With a
// fixed amount for each turn of the event loop, a busy server would hardly advance the list.
import { concatBytes } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { Turns } from "@keelson/process";
import { listChunkBytes, listSliceMax } from "../limits.ts";

export function listTurns(clock: Clock): Turns {
  return new Turns(clock, { share: 1, shareMsMax: listSliceMax.ms });
}

/** Joins the pieces into chunks. A chunk grows for as long as its turn lasts, within the limits. */
export async function* chunksInTurns(
  pieces: Iterable<Uint8Array>,
  turns: Turns,
  bytesMin = listChunkBytes,
): AsyncGenerator<Uint8Array> {
  const chunk: Uint8Array[] = [];
  let bytes = 0;
  for (const piece of pieces) {
    chunk.push(piece);
    bytes += piece.length;
    if (bytes < bytesMin || (bytes < listSliceMax.bytes && !turns.isOver)) continue;
    yield concatBytes(chunk.splice(0));
    bytes = 0;
    await turns.next();
  }
  if (chunk.length > 0) yield concatBytes(chunk);
}
