// Streams a long list, encoding it in chunks as the client reads. Neither its length nor a slow client holds memory,
// and other requests are served between chunks.
import { formatYaml, type Kind } from "@keelson/api";
import { utf8 } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { CachedObject } from "../cache/cached-object.ts";
import { yamlChunkBytes } from "../limits.ts";
import { arrayHead, itemsEnd, itemsHead, comma, type ListMetadata, itemPieces } from "./forms.ts";
import { chunksInTurns, listTurns } from "./list-turns.ts";

/** A list in any shape, whose items are made one at a time. */
export type ShapedList = {
  /** All other fields. */
  readonly envelope: object;
  readonly field: "items" | "rows";
  readonly items: Iterable<unknown>;
};

export function listChunks(
  kind: Kind,
  metadata: ListMetadata,
  objects: readonly CachedObject[],
  clock: Clock,
): AsyncGenerator<Uint8Array> {
  const pieces = jsonPieces(itemsHead(kind, metadata), objects, (object) => itemPieces(object, kind, false));
  return chunksInTurns(pieces, listTurns(clock));
}

export function shapedJsonChunks({ envelope, field, items }: ShapedList, clock: Clock): AsyncGenerator<Uint8Array> {
  const pieces = jsonPieces(arrayHead(envelope, field), items, (item) => [utf8(JSON.stringify(item))]);
  return chunksInTurns(pieces, listTurns(clock));
}

/** The list must have an item. */
export function shapedYamlChunks({ envelope, field, items }: ShapedList, clock: Clock): AsyncGenerator<Uint8Array> {
  const pieces = function* (): Generator<Uint8Array, void> {
    yield utf8(`${formatYaml(envelope)}${field}:\n`);
    for (const item of items) yield utf8(formatYaml([item]));
  };
  return chunksInTurns(pieces(), listTurns(clock), yamlChunkBytes);
}

function* jsonPieces<Item>(
  head: Uint8Array,
  items: Iterable<Item>,
  encode: (item: Item) => readonly Uint8Array[],
): Generator<Uint8Array, void> {
  yield head;
  let isFirst = true;
  for (const item of items) {
    if (!isFirst) yield comma;
    isFirst = false;
    yield* encode(item);
  }
  yield itemsEnd;
}
