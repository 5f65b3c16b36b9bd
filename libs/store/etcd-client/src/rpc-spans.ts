// The spans of calls to the store, by OpenTelemetry's conventions for gRPC.
import { utf8 } from "@keelson/base";
import { type Attributes, type RpcClient, RpcError, rpcStatus, type Span, type Telemetry } from "@keelson/ports";
import { causeMetadata, traceOfCause } from "./cause.ts";

/** gRPC's names of its status codes, in their order. */
const statusNames = [
  "OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS",
  "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED",
  "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED",
]; // prettier-ignore

/** Only these fail a server's span. The others are the caller's mistakes. */
const serverFaults: ReadonlySet<number> = new Set([
  rpcStatus.unknown, rpcStatus.deadlineExceeded, rpcStatus.unimplemented,
  rpcStatus.internal, rpcStatus.unavailable, rpcStatus.dataLoss,
]); // prettier-ignore

/** The attributes of a call to the method at `path`, such as `/etcdserverpb.KV/Put`. */
export function rpcAttributes(path: string): Attributes {
  return { "rpc.system.name": "grpc", "rpc.method": path.slice(1) };
}

/** Ends `span` with the status of `call`, once that has settled. */
export function endRpcSpan(span: Span, kind: "client" | "server", call: Promise<unknown>): void {
  const end = (code: number, error?: unknown): void => {
    const name = statusNames[code] ?? "UNKNOWN";
    const isFailed = kind === "client" ? code !== rpcStatus.ok : serverFaults.has(code);
    span.set("rpc.response.status_code", name);
    if (isFailed) span.set("error.type", name);
    span.end(isFailed ? error : undefined);
  };
  call.then(
    () => end(rpcStatus.ok),
    (error: unknown) => end(error instanceof RpcError ? error.status : rpcStatus.unknown, error),
  );
}

/** Gives each attempt of a write a client span in the trace of its cause. Returns `client` itself if none is exported. */
export function traceStoreClient(client: RpcClient, telemetry: Telemetry): RpcClient {
  if (telemetry.recording !== true) return client;
  return {
    connect: (address, tls, serverName) => {
      const channel = client.connect(address, tls, serverName);
      const [, host = address, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
      const server = { "server.address": host, ...(port === undefined ? {} : { "server.port": Number(port) }) };
      return {
        stream: (method, options) => channel.stream(method, options),
        close: () => channel.close(),
        unary: (method, request, options) => {
          const cause = options?.metadata?.[causeMetadata];
          const parent = cause === undefined ? undefined : traceOfCause(utf8(decodeURIComponent(cause)));
          if (parent === undefined) return channel.unary(method, request, options);
          const attributes = { ...rpcAttributes(method.path), ...server };
          const span = telemetry.span(method.path.slice(1), { kind: "client", parent, attributes });
          const metadata = { ...options?.metadata, traceparent: span.traceparent };
          const call = channel.unary(method, request, { ...options, metadata });
          endRpcSpan(span, "client", call);
          return call;
        },
      };
    },
  };
}
