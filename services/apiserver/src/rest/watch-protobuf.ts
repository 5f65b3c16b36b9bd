// Encodes watch events in protobuf. Each event is framed once for all watchers.
import { must } from "@keelson/base";
import {
  encodeProtobufEvent,
  encodeProtobufObject,
  type Kind,
  type KubeObject,
  protobufDefinitionOf,
} from "@keelson/api";
import { protobufMedia, type Shape } from "@keelson/rest";
import type { RequestContext } from "../request/request-context.ts";
import { partialMetadata, variantOf } from "./forms.ts";
import { protobufBytes } from "./protobuf-form.ts";
import type { SharedFrames } from "./shared-frames.ts";
import type { EventWriter } from "./watch-events.ts";

export function createProtobufWriter(
  frames: SharedFrames,
  { response }: RequestContext,
  kind: Kind,
  shape: Shape,
): EventWriter {
  const form = `protobuf ${shape.kind} ${variantOf(kind)}`;
  const encode = (object: KubeObject): Uint8Array =>
    shape.kind === "metadata" ? typed(partialMetadata(object, shape.version)) : protobufBytes(frames, object, kind);
  const variants = { ADDED: `+${form}`, MODIFIED: `=${form}`, DELETED: `-${form}` };
  return {
    contentType: `${protobufMedia};stream=watch`,
    event: (type, cached) => {
      const variant = variants[type];
      return response.write(
        frames.find(cached, variant) ?? frames.keep(cached, variant, encodeProtobufEvent(type, encode(cached.object))),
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
