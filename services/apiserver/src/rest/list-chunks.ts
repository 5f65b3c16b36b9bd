// Streams a long list, encoding it in chunks as the client reads. Neither its length nor a slow client holds memory,
// and other requests are served between chunks.
import type { Kind } from "@keelson/api";
import type { Clock } from "@keelson/ports";
import type { CachedObject } from "../cache/cached-object.ts";
import { itemsEnd, itemsHead, comma, type ListMetadata, itemPieces } from "./forms.ts";
import { chunksInTurns, listTurns } from "./list-turns.ts";

export async function* listChunks(
  kind: Kind,
  metadata: ListMetadata,
  objects: readonly CachedObject[],
  clock: Clock,
): AsyncGenerator<Uint8Array> {
  const pieces = function* (): Generator<Uint8Array, void> {
    yield itemsHead(kind, metadata);
    for (const [index, object] of objects.entries()) {
      if (index > 0) yield comma;
      yield* itemPieces(object, kind, false);
    }
    yield itemsEnd;
  };
  yield* chunksInTurns(pieces(), listTurns(clock));
}
