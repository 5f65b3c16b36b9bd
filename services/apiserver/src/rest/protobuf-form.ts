// Protobuf responses, for clients that prefer them; Go clients take several times longer to decode JSON. An object is
// encoded once for its writer and all watchers.
import { must } from "@keelson/base";
import { encodeProtobufObject, formatApiVersion, type Kind, type KubeObject } from "@keelson/api";
import { atVersion } from "../extensions/at-version.ts";
import { variantOf } from "./forms.ts";
import type { SharedFrames } from "./shared-frames.ts";

/** A stored object at the version of `kind`, in its envelope. */
export function protobufBytes(frames: SharedFrames, object: KubeObject, kind: Kind): Uint8Array {
  const variant = `protobuf ${variantOf(kind)}`;
  return frames.find(object, variant) ?? frames.keep(object, variant, inEnvelope(atVersion(object, kind), kind));
}

/** Encodes the object as `kind`, regardless of its own apiVersion and kind. */
function inEnvelope(object: object, kind: Kind): Uint8Array {
  const typed = { ...object, apiVersion: formatApiVersion(kind), kind: kind.kind };
  return must(encodeProtobufObject(kind.definition ?? "", typed), "the kind has a protobuf form");
}
