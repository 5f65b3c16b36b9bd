// No-op telemetry for tests and simulations.
import type { Telemetry } from "@keelson/ports";

const nothing = (): void => undefined;

const instrument = {
  add: nothing,
  set: nothing,
  record: nothing,
  clear: nothing,
  declare: nothing,
  bind: () => nothing,
};

const logger: Telemetry["logger"] = { log: () => undefined, with: () => logger };

export const silentTelemetry: Telemetry = {
  logger,
  metrics: {
    counter: () => instrument,
    gauge: () => instrument,
    histogram: () => instrument,
    onCollect: () => () => undefined,
    remove: nothing,
    expose: () => "",
  },
  span: () => ({ traceparent: "", set: () => undefined, event: () => undefined, end: () => undefined }),
};
