// Makes an error that a handler threw during the delivery of a change fatal.
import { AssertionFailure } from "@keelson/base";

/** The view may have silently missed the change, so the process must restart. */
export function undelivered(error: unknown): AssertionFailure {
  if (error instanceof AssertionFailure) return error;
  return new AssertionFailure("a change can be delivered", { error: error instanceof Error ? error.stack : error });
}
