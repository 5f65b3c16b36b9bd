// Objects in protobuf, for clients that ask for it first: those in Go take several times as long to read JSON. An object is
// encoded once for its writer and for all who watch.
import { must } from "@keelson/base";
import { encodeProtobufObject, formatApiVersion, hasProtobufForm, type Kind, type KubeObject } from "@keelson/api";
import type { HttpHeaders } from "@keelson/ports";
import { parseAccept } from "@keelson/rest";
import { atVersion, variantOf } from "./forms.ts";
import type { SharedFrames } from "./shared-frames.ts";

export const protobufMedia = "application/vnd.kubernetes.protobuf";

/** False also for custom resources, which have no such form. */
export function wantsProtobuf(headers: HttpHeaders, { custom, definition }: Kind): boolean {
  const accept = headers["accept"] ?? "";
  if (!/protobuf/i.test(accept)) return false;
  const [first] = parseAccept(accept);
  if (first?.type !== protobufMedia || first.parameters.has("as")) return false;
  return custom === undefined && definition !== undefined && hasProtobufForm(definition);
}

/** A stored object at the version of `kind`, in its envelope. */
export function protobufBytes(frames: SharedFrames, object: KubeObject, kind: Kind): Uint8Array {
  const variant = `protobuf ${variantOf(kind)}`;
  return frames.find(object, variant) ?? frames.keep(object, variant, inEnvelope(atVersion(object, kind), kind));
}

/** Whatever the object says of its type, it is shown as one of `kind`. */
export function inEnvelope(object: object, kind: Kind): Uint8Array {
  const typed = { ...object, apiVersion: formatApiVersion(kind), kind: kind.kind };
  return must(encodeProtobufObject(kind.definition ?? "", typed), "the kind has a protobuf form");
}
