// The events of a watch in protobuf, for clients that ask for it first: those in Go go through an event in JSON five times. Other
// answers stay JSON, which they also take and which is sent as it is stored; an event is encoded once for all who watch.
import { must } from "@keelson/base";
import { encodeProtobufEvent, encodeProtobufObject, formatApiVersion, hasProtobufForm, type Kind } from "@keelson/api";
import { parseAccept } from "@keelson/rest";
import type { RequestContext } from "../http/request-context.ts";
import { atVersion, variantOf } from "./forms.ts";
import type { SharedFrames } from "./shared-frames.ts";
import type { EventWriter } from "./watch-events.ts";

const protobufMedia = "application/vnd.kubernetes.protobuf";

/** Undefined when the events are to be JSON: custom resources have no other form, and a WebSocket carries text. */
export function createProtobufWriter(
  frames: SharedFrames,
  { request, response }: RequestContext,
  kind: Kind,
): EventWriter | undefined {
  const { definition } = kind;
  const [first] = parseAccept(request.headers["accept"] ?? "");
  if (first?.type !== protobufMedia || first.parameters.has("as") || request.headers["upgrade"] !== undefined)
    return undefined;
  if (kind.custom !== undefined || definition === undefined || !hasProtobufForm(definition)) return undefined;
  const typeMeta = { apiVersion: formatApiVersion(kind), kind: kind.kind };
  const frameOf = (type: string, object: object): Uint8Array => frame(type, definition, { ...object, ...typeMeta });
  const form = `protobuf ${variantOf(kind)}`;
  const variants = { ADDED: `+${form}`, MODIFIED: `=${form}`, DELETED: `-${form}` };
  return {
    contentType: `${protobufMedia};stream=watch`,
    event: (type, cached) => {
      const variant = variants[type];
      return response.write(
        frames.find(cached, variant) ?? frames.keep(cached, variant, frameOf(type, atVersion(cached.object, kind))),
      );
    },
    bookmark: (object) => void response.write(frameOf("BOOKMARK", object)),
    error: (status) => void response.write(frame("ERROR", "meta.v1.Status", { ...status })),
  };
}

function frame(type: string, definition: string, object: Readonly<Record<string, unknown>>): Uint8Array {
  return encodeProtobufEvent(type, must(encodeProtobufObject(definition, object), "the kind has a protobuf form"));
}
