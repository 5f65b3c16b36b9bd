// The result of a request step: a value, or the Status to return to the client.
import type { FailureStatus } from "@keelson/api";

export type Outcome<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly status: FailureStatus };
