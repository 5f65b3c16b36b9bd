// Streams a long list, encoding it in chunks as the client reads. Neither its length nor a slow client holds memory,
// and other requests are served between chunks.
import { concatBytes } from "@keelson/base";
import type { Kind } from "@keelson/api";
import type { Clock } from "@keelson/ports";
import type { CachedObject } from "../cache/cached-object.ts";
import { listChunkBytes } from "../limits.ts";
import { itemsEnd, itemsHead, comma, type ListMetadata, itemPieces } from "./forms.ts";

export async function* listChunks(
  kind: Kind,
  metadata: ListMetadata,
  objects: readonly CachedObject[],
  clock: Clock,
): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = [itemsHead(kind, metadata)];
  let bytes = 0;
  for (const [index, object] of objects.entries()) {
    if (index > 0) parts.push(comma);
    for (const piece of itemPieces(object, kind, false)) {
      parts.push(piece);
      bytes += piece.length;
    }
    if (bytes < listChunkBytes) continue;
    yield concatBytes(parts);
    parts = [];
    bytes = 0;
    await new Promise<void>((resolve) => clock.soon(resolve));
  }
  yield concatBytes([...parts, itemsEnd]);
}
