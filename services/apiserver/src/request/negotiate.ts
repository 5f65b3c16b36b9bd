// Chooses the encoding of a response from the Accept header.
import { type FailureStatus, hasProtobufForm, notAcceptable } from "@keelson/api";
import { negotiate, type Negotiated, protobufMedia } from "@keelson/rest";
import type { Outcome } from "../outcome.ts";
import type { RequestContext } from "./request-context.ts";

/** The form in which to send an object of a definition. Custom resources have none, and no protobuf encoding. */
export function formFor(
  { request }: RequestContext,
  definition: string | undefined,
  transforms = true,
): Outcome<Negotiated> {
  const isBuiltIn = definition !== undefined && hasProtobufForm(definition);
  // A WebSocket carries text.
  const protobuf = request.headers["upgrade"] !== undefined ? undefined : isBuiltIn ? "object" : "metadata";
  const form = negotiate(request.headers["accept"] ?? "", { transforms, protobuf });
  return form === undefined ? { ok: false, status: unacceptable(protobuf === "object") } : { ok: true, value: form };
}

function unacceptable(hasProtobuf: boolean): FailureStatus {
  return notAcceptable(["application/json", "application/yaml", ...(hasProtobuf ? [protobufMedia] : [])]);
}
