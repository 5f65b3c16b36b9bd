// A handler's result, before it is encoded in the format the client asked for.
import type { FailureStatus } from "@keelson/api";
import type { HttpHeaders } from "@keelson/ports";

export type Answer =
  /** One object as JSON-able data. `versioned` objects may be turned into tables or bare metadata. */
  | { readonly kind: "object"; readonly code: number; readonly object: unknown }
  | { readonly kind: "failure"; readonly status: FailureStatus }
  /** An already encoded body. */
  | {
      readonly kind: "bytes";
      readonly code: number;
      readonly contentType: string;
      readonly bytes: Uint8Array;
      readonly headers?: HttpHeaders;
    }
  /** A body that is encoded while it is sent. */
  | {
      readonly kind: "pieces";
      readonly code: number;
      readonly contentType: string;
      readonly pieces: AsyncIterable<Uint8Array>;
      readonly headers?: HttpHeaders;
    }
  /** The handler wrote the response itself. */
  | { readonly kind: "streamed" };

export function answerObject(object: unknown, code = 200): Answer {
  return { kind: "object", code, object };
}

export function answerJson(bytes: Uint8Array, code = 200): Answer {
  return { kind: "bytes", code, contentType: "application/json", bytes };
}

export function answerFailure(status: FailureStatus): Answer {
  return { kind: "failure", status };
}
