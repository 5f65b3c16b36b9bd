// The cloud controller manager service: runs the controllers that its provider supports, while it is the leader.
import { productVersion } from "@keelson/base";
import { createLeaderService, type LeaderService, type LeaderWorld } from "@keelson/control";
import type { CloudControllerManagerConfig, ControllerName } from "./config.ts";
import { type CloudController, type CloudWorld, runCloudController } from "./controllers/cloud-controller.ts";
import { lifecycleController } from "./controllers/node-lifecycle.ts";
import { nodeController } from "./controllers/node.ts";
import { routeController } from "./controllers/route.ts";
import { serviceController } from "./controllers/service.ts";
import type { CloudProvider } from "./provider.ts";

export function createCloudControllerManagerService(
  world: LeaderWorld & { readonly provider: CloudProvider },
  config: CloudControllerManagerConfig,
): LeaderService {
  const { clock, telemetry, provider } = world;
  return createLeaderService(world, config, `keelson-cloud-controller-manager/${productVersion}`, (tools) => {
    const loops = { ...tools, clock, telemetry };
    const controllers = createCloudControllers(loops, provider, config);
    return (term) => {
      for (const controller of controllers) runCloudController(loops, term, controller);
      telemetry.logger.log("info", "controllers run", {
        controllers: [...new Set(controllers.map(({ name }) => name))].join(","),
      });
    };
  });
}

/** Declares their informers. */
export function createCloudControllers(
  world: CloudWorld,
  provider: CloudProvider,
  config: CloudControllerManagerConfig,
): readonly CloudController[] {
  const { routes, loadBalancers } = provider;
  const { clusterCidrs, routePeriodMs: periodMs } = config;
  const factories: Readonly<Record<ControllerName, () => CloudController | readonly CloudController[] | undefined>> = {
    "cloud-node": () =>
      (["initialize", "update"] as const).map((duty) =>
        nodeController(world, provider, {
          duty,
          workers: config.nodeWorkers?.[duty],
          updateEveryMs: config.addressPeriodMs,
        }),
      ),
    "cloud-node-lifecycle": () => lifecycleController(world, provider, config.monitorPeriodMs),
    "node-route": () =>
      routes === undefined || clusterCidrs.length === 0
        ? undefined
        : routeController(world, routes, { clusterCidrs, periodMs }),
    "service-lb": () => (loadBalancers === undefined ? undefined : serviceController(world, loadBalancers)),
  };
  return config.controllers.flatMap((name) => factories[name]() ?? []);
}
