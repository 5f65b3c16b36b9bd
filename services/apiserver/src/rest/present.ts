// Encodes one object as the response to a read or write, in the format the client asked for.
import type { Kind, KubeObject } from "@keelson/api";
import { protobufMedia } from "@keelson/rest";
import { atVersion } from "../extensions/at-version.ts";
import { type Answer, answerFailure, answerJson, answerObject } from "../request/answer.ts";
import { formFor } from "../request/negotiate.ts";
import type { RequestContext } from "../request/request-context.ts";
import { partialMetadata, writtenBytes } from "./forms.ts";
import { tableAnswer } from "./list.ts";
import { protobufBytes } from "./protobuf-form.ts";
import type { Watches } from "./shared-frames.ts";

export type PresentParts = { readonly watches: Watches };

export function present(
  parts: PresentParts,
  context: RequestContext,
  kind: Kind,
  object: KubeObject,
  code: number,
): Answer {
  const negotiated = formFor(context, kind.definition);
  if (!negotiated.ok) return answerFailure(negotiated.status);
  const form = negotiated.value;
  const current = atVersion(object, kind);
  switch (form.shape.kind) {
    case "object": {
      // At level RequestResponse the audit log needs the object, not its encoding.
      if (form.media === "protobuf" && context.trail?.level !== "RequestResponse") {
        const bytes = protobufBytes(parts.watches.frames, object, kind);
        return { kind: "bytes", code, contentType: protobufMedia, bytes };
      }
      const bytes = form.media === "json" ? writtenBytes(object, kind) : undefined;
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
