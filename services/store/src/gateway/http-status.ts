// Maps gRPC errors to HTTP status codes and error bodies, as the gateway of etcd 3.4 does.
import { JsonError } from "@keelson/wire";
import { RpcError, rpcStatus } from "@keelson/ports";
import { AppError, messageOf } from "@keelson/base";

type HttpStatus = { readonly status: number; readonly text: string };

/** By gRPC code. Other codes are internal errors. */
const statuses: ReadonlyMap<number, HttpStatus> = new Map([
  [rpcStatus.canceled, { status: 408, text: "Request Timeout" }],
  [rpcStatus.invalidArgument, { status: 400, text: "Bad Request" }],
  [rpcStatus.deadlineExceeded, { status: 504, text: "Gateway Timeout" }],
  [rpcStatus.notFound, { status: 404, text: "Not Found" }],
  [rpcStatus.alreadyExists, { status: 409, text: "Conflict" }],
  [rpcStatus.permissionDenied, { status: 403, text: "Forbidden" }],
  [rpcStatus.resourceExhausted, { status: 429, text: "Too Many Requests" }],
  [rpcStatus.failedPrecondition, { status: 412, text: "Precondition Failed" }],
  [rpcStatus.aborted, { status: 409, text: "Conflict" }],
  [rpcStatus.outOfRange, { status: 400, text: "Bad Request" }],
  [rpcStatus.unimplemented, { status: 501, text: "Not Implemented" }],
  [rpcStatus.unavailable, { status: 503, text: "Service Unavailable" }],
  [rpcStatus.unauthenticated, { status: 401, text: "Unauthorized" }],
]);
const internalError: HttpStatus = { status: 500, text: "Internal Server Error" };
const tooLarge: HttpStatus = { status: 413, text: "Request Entity Too Large" };

/** An error with both its gRPC code and its HTTP status. */
export type Failure = HttpStatus & { readonly code: number; readonly message: string };

export function failureOf(error: unknown): Failure {
  if (error instanceof AppError && error.code === "http.body-too-large")
    return { ...tooLarge, code: rpcStatus.resourceExhausted, message: "etcdserver: request is too large" };
  const otherCode = error instanceof JsonError ? rpcStatus.invalidArgument : rpcStatus.unknown;
  const code = error instanceof RpcError ? error.status : otherCode;
  return { ...(statuses.get(code) ?? internalError), code, message: messageOf(error) };
}

/** The body of an error response. */
export function errorBody({ code, message }: Failure): string {
  return JSON.stringify({ error: message, message, code });
}

/** The last line of a stream that failed after it had begun. */
export function errorLine({ code, status, text, message }: Failure): string {
  return `${JSON.stringify({ error: { grpc_code: code, http_code: status, message, http_status: text } })}\n`;
}
