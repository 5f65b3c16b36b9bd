// Streams a long list, encoding it in chunks as the client reads. Neither its length nor a slow client holds memory,
// and other requests are served between chunks.
import { concatBytes } from "@keelson/base";
import type { Kind } from "@keelson/api";
import type { Clock } from "@keelson/ports";
import type { CachedObject } from "../cache/cached-object.ts";
import { itemsEnd, itemsHead, comma, type ListMetadata, itemPieces } from "./forms.ts";
import { TimeSlices } from "./time-slices.ts";

export async function* listChunks(
  kind: Kind,
  metadata: ListMetadata,
  objects: readonly CachedObject[],
  clock: Clock,
): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = [itemsHead(kind, metadata)];
  const slices = new TimeSlices(clock);
  for (const [index, object] of objects.entries()) {
    if (index > 0) parts.push(comma);
    const pieces = itemPieces(object, kind, false);
    parts.push(...pieces);
    if (!slices.endsAfter(pieces.reduce((bytes, piece) => bytes + piece.length, 0))) continue;
    yield concatBytes(parts);
    parts = [];
    await slices.next();
  }
  yield concatBytes([...parts, itemsEnd]);
}
