// Lists in protobuf. Each item is encoded once and kept with its object, so a list is a concatenation of shared bytes.
import {
  encodeProtobufListItem,
  formatApiVersion,
  type Kind,
  protobufListFrame,
  protobufListItemIn,
} from "@keelson/api";
import { concatBytes } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { CachedObject } from "../cache/cached-object.ts";
import { atVersion } from "../extensions/at-version.ts";
import { encodedPerTurnMin } from "../limits.ts";
import { type ListMetadata, variantOf } from "./forms.ts";
import { chunksInTurns, listTurns } from "./list-turns.ts";

export function protobufList(kind: Kind, metadata: ListMetadata, objects: readonly CachedObject[]): Uint8Array {
  return concatBytes(framed(kind, metadata, objects.map(itemEncoder(kind))));
}

/**
 * A long list, in chunks between which other requests are served. The envelope starts with the length of the list, so
 * every item is encoded before the first is sent.
 */
export async function* protobufListChunks(
  kind: Kind,
  metadata: ListMetadata,
  objects: readonly CachedObject[],
  clock: Clock,
): AsyncGenerator<Uint8Array> {
  const turns = listTurns(clock);
  const encode = itemEncoder(kind);
  const items: Uint8Array[] = [];
  for (const object of objects) {
    if (items.push(encode(object)) % encodedPerTurnMin === 0 && turns.isOver) await turns.next();
  }
  yield* chunksInTurns(framed(kind, metadata, items), turns);
}

/** Returns a function that takes an object's list item from its encoding for a watch, so that no list has to encode it. */
export function itemKeeper(kind: Kind): (cached: CachedObject, envelope: Uint8Array) => void {
  const variant = itemVariantOf(kind);
  return (cached, envelope) => void cached.binary(variant, () => protobufListItemIn(envelope));
}

function itemVariantOf(kind: Kind): string {
  return `protobuf ${variantOf(kind)}`;
}

function itemEncoder(kind: Kind): (cached: CachedObject) => Uint8Array {
  const variant = itemVariantOf(kind);
  const definition = kind.definition ?? "";
  return (cached) => cached.binary(variant, (object) => encodeProtobufListItem(definition, atVersion(object, kind)));
}

function framed(kind: Kind, metadata: ListMetadata, items: readonly Uint8Array[]): Uint8Array[] {
  const list = { apiVersion: formatApiVersion(kind), kind: kind.listKind, metadata };
  const [head, end] = protobufListFrame(
    list,
    items.reduce((sum, item) => sum + item.length, 0),
  );
  return [head, ...items, end];
}
