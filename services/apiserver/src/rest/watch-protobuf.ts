// Encodes watch events in protobuf. Each event is framed once for all watchers.
import { must } from "@keelson/base";
import { encodeProtobufEvent, encodeProtobufObject, type Kind, protobufDefinitionOf } from "@keelson/api";
import { protobufMedia, type Shape } from "@keelson/rest";
import type { CachedObject } from "../cache/cached-object.ts";
import { collectionOf } from "../cache/collection-of.ts";
import type { ChangeType } from "../cache/collection.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { keptListItemsMin } from "../limits.ts";
import type { RequestContext } from "../request/request-context.ts";
import { partialMetadata, variantOf } from "./forms.ts";
import { itemKeeper } from "./list-protobuf.ts";
import { protobufBytes } from "./protobuf-form.ts";
import type { Watches } from "./shared-frames.ts";
import type { EventWriter } from "./watch-events.ts";

export type ProtobufWriterParts = { readonly cache: WatchCache; readonly watches: Watches };

export function createProtobufWriter(
  { cache, watches: { frames } }: ProtobufWriterParts,
  { response }: RequestContext,
  kind: Kind,
  shape: Shape,
): EventWriter {
  const form = `protobuf ${shape.kind} ${variantOf(kind)}`;
  const keepItem = itemKeeper(kind);
  const encode = (type: ChangeType, cached: CachedObject): Uint8Array => {
    if (shape.kind === "metadata") return typed(partialMetadata(cached.object, shape.version));
    const envelope = protobufBytes(frames, cached.object, kind);
    // A client that watches in protobuf lists again after a restart. For so many objects that would take seconds.
    if (type !== "DELETED" && collectionOf(cache, kind).objects.size >= keptListItemsMin) keepItem(cached, envelope);
    return envelope;
  };
  const variants = { ADDED: `+${form}`, MODIFIED: `=${form}`, DELETED: `-${form}` };
  return {
    contentType: `${protobufMedia};stream=watch`,
    event: (type, cached) => {
      const variant = variants[type];
      return response.write(
        frames.find(cached, variant) ?? frames.keep(cached, variant, encodeProtobufEvent(type, encode(type, cached))),
      );
    },
    bookmark: (object) => void response.write(encodeProtobufEvent("BOOKMARK", typed(object))),
    error: (status) => void response.write(encodeProtobufEvent("ERROR", typed(status))),
  };
}

/** Encodes an object as the kind that it names. */
function typed(object: object): Uint8Array {
  return must(
    encodeProtobufObject(protobufDefinitionOf(object) ?? "", { ...object }),
    "the object has a protobuf form",
  );
}
