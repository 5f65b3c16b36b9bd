// Encodes one object as the response to a read or write, in the format the client asked for.
import { type Kind, type KubeObject, notAcceptable } from "@keelson/api";
import { negotiate } from "@keelson/rest";
import { atVersion } from "../extensions/at-version.ts";
import { type Answer, answerFailure, answerJson, answerObject } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { supportedMedia } from "../request/respond.ts";
import { partialMetadata, writtenBytes } from "./forms.ts";
import { tableAnswer } from "./list.ts";
import { protobufBytes, protobufMedia, wantsProtobuf } from "./protobuf-form.ts";
import type { Watches } from "./shared-frames.ts";

export type PresentParts = { readonly watches: Watches };

/** `ready` supplies the object's JSON if the caller already has it. */
export function present(
  parts: PresentParts,
  context: RequestContext,
  kind: Kind,
  object: KubeObject,
  code: number,
  ready = (): Uint8Array | undefined => writtenBytes(object, kind),
): Answer {
  const form = negotiate(context.request.headers["accept"] ?? "", { transforms: true });
  if (form === undefined) return answerFailure(notAcceptable(supportedMedia));
  const current = atVersion(object, kind);
  switch (form.shape.kind) {
    case "object": {
      // The audit log needs the response body as JSON.
      if (wantsProtobuf(context.request.headers, kind) && context.trail?.level !== "RequestResponse") {
        const bytes = protobufBytes(parts.watches.frames, object, kind);
        return { kind: "bytes", code, contentType: protobufMedia, bytes };
      }
      const bytes = form.media === "json" ? ready() : undefined;
      return bytes === undefined ? answerObject(current, code) : answerJson(bytes, code);
    }
    case "metadata":
      return answerObject(partialMetadata(current, form.shape.version), code);
    case "table": {
      const metadata = { resourceVersion: current.metadata.resourceVersion };
      return answerObject(
        tableAnswer(context, kind, [current], { version: form.shape.version, metadata, header: true }),
        code,
      );
    }
  }
}
