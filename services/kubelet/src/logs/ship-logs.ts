// Starts a log shipper for each sink that the flags name.
import type { ApiClient } from "@keelson/control";
import type { HttpClient, Scope } from "@keelson/ports";
import type { LogShippingConfig } from "./flags.ts";
import { LogShipper, type LogShipperOptions } from "./log-shipper.ts";
import { type LogSink, otlpSink, storeSink } from "./sinks.ts";

export type ShipLogsOptions = Omit<LogShipperOptions, "sink" | "podBytesPerSecond"> & {
  readonly client: ApiClient;
  readonly httpClient: HttpClient;
  readonly scope: Scope;
  readonly nodeName: string;
};

export function shipLogs(options: ShipLogsOptions, config: LogShippingConfig): readonly LogShipper[] {
  const { client, httpClient, nodeName, scope } = options;
  if (options.logRoot === "") return [];
  const sinks: LogSink[] = config.toStore ? [storeSink(client, nodeName)] : [];
  if (config.otlp !== undefined) {
    const origin = httpClient.origin(config.otlp.origin, undefined);
    scope.onStop(() => origin.close());
    sinks.push(otlpSink(origin, config.otlp.path, nodeName));
  }
  return sinks.map((sink) => {
    const shipper = new LogShipper({ ...options, sink, podBytesPerSecond: config.podBytesPerSecond });
    scope.run(`ship logs to ${sink.name}`, (own) => shipper.run(own));
    return shipper;
  });
}
