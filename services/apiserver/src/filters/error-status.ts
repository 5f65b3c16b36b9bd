// The Status for an error that a handler threw.
import { AppError, messageOf } from "@keelson/base";
import {
  badRequest,
  conflict,
  type FailureStatus,
  internalError,
  requestEntityTooLarge,
  serviceUnavailable,
  timeout,
  tooManyRequests,
} from "@keelson/api";
import { bodyBytesMax } from "../limits.ts";
import type { RequestContext } from "../request/request-context.ts";

const mutatingVerbs: ReadonlySet<string> = new Set(["create", "update", "patch", "delete", "deletecollection"]);

export function statusOf(error: unknown, { info }: RequestContext): FailureStatus {
  if (!(error instanceof AppError)) return internalError("the server had an unexpected problem");
  switch (error.code) {
    case "http.body-too-large":
      return requestEntityTooLarge(bodyBytesMax);
    case "http.bad-encoding":
      return badRequest(error.message);
    case "store.timeout":
      return timeout(
        "request did not complete within the allotted timeout",
        mutatingVerbs.has(info.verb) ? undefined : 1,
      );
    case "http.bad-fence":
      return badRequest(error.message);
    case "store.fenced":
      return conflict(info, info.name, "the client no longer holds its leader lease, or its pod has ended");
    case "store.reset":
      return conflict(info, info.name, error.message);
    case "store.uncertain":
      // No Retry-After: client-go would repeat the request by itself, even a POST.
      return internalError(error.message);
    case "store.overloaded":
      return tooManyRequests("the store has too many requests, please try again later", 1);
    case "store.unavailable":
      return serviceUnavailable(`the store is not available: ${error.message}`);
    case "store.too-large": {
      const limit = "the store's limit for one object (--max-request-bytes, by default 1572864)";
      return {
        ...requestEntityTooLarge(0),
        message: `Request entity too large: it exceeds ${limit}: ${error.message}`,
      };
    }
    default:
      return internalError(messageOf(error));
  }
}
