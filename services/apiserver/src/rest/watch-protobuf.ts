// Encodes watch events in protobuf. Each event is framed once for all watchers.
import { must } from "@keelson/base";
import { encodeProtobufEvent, encodeProtobufObject, type Kind } from "@keelson/api";
import type { RequestContext } from "../request/request-context.ts";
import { variantOf } from "./forms.ts";
import { inEnvelope, protobufBytes, protobufMedia, wantsProtobuf } from "./protobuf-form.ts";
import type { SharedFrames } from "./shared-frames.ts";
import type { EventWriter } from "./watch-events.ts";

/** Undefined when the events are to be JSON; a WebSocket carries text. */
export function createProtobufWriter(
  frames: SharedFrames,
  { request, response }: RequestContext,
  kind: Kind,
): EventWriter | undefined {
  if (!wantsProtobuf(request.headers, kind) || request.headers["upgrade"] !== undefined) return undefined;
  const form = `protobuf ${variantOf(kind)}`;
  const variants = { ADDED: `+${form}`, MODIFIED: `=${form}`, DELETED: `-${form}` };
  return {
    contentType: `${protobufMedia};stream=watch`,
    event: (type, cached) => {
      const variant = variants[type];
      return response.write(
        frames.find(cached, variant) ??
          frames.keep(cached, variant, encodeProtobufEvent(type, protobufBytes(frames, cached.object, kind))),
      );
    },
    bookmark: (object) => void response.write(encodeProtobufEvent("BOOKMARK", inEnvelope(object, kind))),
    error: (status) => {
      const object = must(encodeProtobufObject("meta.v1.Status", { ...status }), "a Status has a protobuf form");
      response.write(encodeProtobufEvent("ERROR", object));
    },
  };
}
