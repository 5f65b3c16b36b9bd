// The controllers, scheduler and simulated nodes of a test cluster. They are thrown away at a reset and started again
// after it, so that no expectation, back-off or assumed pod survives.
import { createNodeHttpClient } from "@keelson/adapters/http";
import type { BaseWorld } from "@keelson/adapters/node";
import { createMetrics } from "@keelson/adapters/telemetry";
import { AppError } from "@keelson/base";
import type { ClientConfig } from "@keelson/control";
import { allComponents, type ComponentName } from "@keelson/envtest/components";
import { createNodeComponents } from "@keelson/envtest/node-components";
import type { HttpClient, HttpOrigin, Logger } from "@keelson/ports";

export type ControllersOptions = {
  readonly nodes: number;
  readonly rootCa: string;
  readonly apiOf: (component: ComponentName) => ClientConfig;
};

export type RunningControllers = {
  readonly notReady: () => readonly string[];
  /** They send no request afterwards. It does not wait for those under way, which a webhook may hold up. */
  readonly halt: () => void;
};

export function startControllers(world: BaseWorld, { nodes, ...api }: ControllersOptions): RunningControllers {
  const scope = world.scope.child("components");
  const http = createNodeHttpClient({ http2: true });
  const ensureRunning = (): void => {
    if (scope.stopped) throw new AppError("net.disconnected", "the controllers were stopped for a reset");
  };
  const httpClient: HttpClient = {
    origin: (...target): HttpOrigin => {
      const origin = http.origin(...target);
      scope.onStop(() => origin.close());
      return {
        request: async (request) => {
          ensureRunning();
          return origin.request(request);
        },
        upgrade: (request) => origin.upgrade(request),
        close: () => origin.close(),
      };
    },
  };
  // The requests that `halt` cuts off are no news.
  const logger: Logger = {
    ...world.telemetry.logger,
    log: (...line) => (scope.stopped ? undefined : world.telemetry.logger.log(...line)),
  };
  // Their own metrics, whose collectors would otherwise keep every earlier set of informers in memory.
  const telemetry = { ...world.telemetry, logger, metrics: createMetrics() };
  const components = createNodeComponents(
    { ...world, ...api, scope, telemetry, httpClient },
    { ...allComponents, nodes },
  );
  scope.run("start", () => components.start());
  return {
    notReady: components.notReady,
    halt: () => world.scope.run("halt", async () => void (await Promise.all([scope.stop(), components.stop()]))),
  };
}
