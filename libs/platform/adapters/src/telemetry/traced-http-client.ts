// Gives each HTTP request that belongs to a trace a client span, by OpenTelemetry's conventions. Backends draw the graph
// of services from the pairs of client and server spans.
import { AppError } from "@keelson/base";
import type { HttpClient, Span, Telemetry } from "@keelson/ports";
import { hostOf, portOf } from "../dial/client-options.ts";

/** Returns `client` itself if no spans are exported. A span ends with the response's headers. */
export function traceHttpClient(client: HttpClient, telemetry: Telemetry): HttpClient {
  if (telemetry.recording !== true) return client;
  return {
    origin: (url, tls, options) => {
      const origin = client.origin(url, tls, options);
      const server = new URL(url);
      return {
        upgrade: (request) => origin.upgrade(request),
        close: () => origin.close(),
        request: (request) => {
          const parent = request.headers?.["traceparent"];
          if (typeof parent !== "string") return origin.request(request);
          const attributes = {
            "http.request.method": request.method,
            "url.full": server.origin + request.target,
            "server.address": hostOf(server),
            "server.port": portOf(server),
          };
          const span = telemetry.span(request.method, { kind: "client", parent, attributes });
          const response = origin.request({
            ...request,
            headers: { ...request.headers, traceparent: span.traceparent },
          });
          response.then(
            ({ status }) => endAnswered(span, status),
            (error: unknown) => {
              span.set("error.type", error instanceof AppError ? error.code : "_OTHER");
              span.end(error);
            },
          );
          return response;
        },
      };
    },
  };
}

function endAnswered(span: Span, status: number): void {
  span.set("http.response.status_code", status);
  if (status >= 400) span.set("error.type", String(status));
  span.end(status >= 400 ? `HTTP ${status}` : undefined);
}
