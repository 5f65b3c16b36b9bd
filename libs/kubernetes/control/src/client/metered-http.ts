// Counts and times a component's requests to the API server, with client-go's metric names.
import type { Clock, HttpClient, Metrics } from "@keelson/ports";

const buckets = [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60];

/** A request's latency ends with its response headers. */
export function meterHttpClient(client: HttpClient, metrics: Metrics, clock: Pick<Clock, "monoMs">): HttpClient {
  const total = metrics.counter("rest_client_requests_total", "Requests to the API server by code, host and method.");
  const latency = metrics.histogram("rest_client_request_duration_seconds", "Latency of those requests.", buckets);
  return {
    origin: (url, tls, options) => {
      const origin = client.origin(url, tls, options);
      const host = url.replace(/^\w+:\/\//, "");
      return {
        upgrade: (request) => origin.upgrade(request),
        close: () => origin.close(),
        request: (request) => {
          const startedMs = clock.monoMs();
          const record = (code: string): void => {
            total.add(1, { code, host, method: request.method });
            latency.record((clock.monoMs() - startedMs) / 1000, { host, verb: request.method });
          };
          const response = origin.request(request);
          response.then(
            ({ status }) => record(String(status)),
            () => record("<error>"),
          );
          return response;
        },
      };
    },
  };
}
