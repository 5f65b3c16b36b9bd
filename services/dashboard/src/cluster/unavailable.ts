// The failures for which the browser has words of its own.
import { AppError } from "@keelson/base";
import { ApiError } from "@keelson/control";
import type { FailureReason } from "../protocol.ts";

/** A source that does not answer, or that does not have what a view asks for. */
export class Unavailable extends AppError {
  readonly reason: FailureReason;

  constructor(reason: FailureReason, message: string) {
    super("api.unreachable", message, { retryable: reason === "cluster-down" || reason === "recorder-down" });
    this.reason = reason;
  }
}

/** For input that the dashboard rejects itself, as the API server would. */
export function invalidInput(message: string): ApiError {
  return new ApiError({ code: 400, body: { message } });
}
