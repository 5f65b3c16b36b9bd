// The production controller manager, scheduler and simulated nodes as one service, for a process that also holds the API
// server. There is one of each, so nobody is elected. Everything comes through ports, so it also runs on a virtual clock.
import { AppError } from "@keelson/base";
import type { ClientConfig } from "@keelson/control";
import type { Clock, Entropy, HttpClient, Scope, Telemetry } from "@keelson/ports";
import type { Service } from "@keelson/process";
import {
  type ControllerManagerWorld,
  createControllerManagerService,
  parseControllerManagerConfig,
} from "@keelson/service-controller-manager";
import { createFleet, parseHollowConfig } from "@keelson/service-hollow";
import { createSchedulerService, parseSchedulerConfig } from "@keelson/service-scheduler";

export type ComponentName = "controller-manager" | "scheduler" | "nodes";

export const userNames: Readonly<Record<ComponentName, string>> = {
  "controller-manager": "system:kube-controller-manager",
  scheduler: "system:kube-scheduler",
  nodes: "system:simulated-nodes",
};

export type ComponentsWorld = Pick<ControllerManagerWorld, "hmacSha256" | "rootCa" | "sha256"> & {
  readonly clock: Clock;
  readonly entropy: Entropy;
  /** Each component runs in a child of it. */
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  readonly httpClient: HttpClient;
  /** The API server's address, and the component's credentials. */
  readonly apiOf: (component: ComponentName) => ClientConfig;
};

export type Components = {
  /** As in `--controllers` of the controller manager. If empty, it does not run. */
  readonly controllers: readonly string[];
  readonly hasScheduler: boolean;
  /** The number of simulated nodes, named node-1, node-2 and so on. */
  readonly nodes: number;
};

export const allComponents: Components = { controllers: ["*"], hasScheduler: true, nodes: 1 };

/** The flag is required, but `apiOf` takes the place of the file. */
const noKubeconfig = "--kubeconfig=none";

/**
 * A stopped service cannot start again, but another one can be created in the same process. Throws AppError
 * `cli.usage` for an unknown controller or too many nodes.
 */
export function createComponents(world: ComponentsWorld, chosen: Components): Required<Omit<Service, "extraStopMs">> {
  const worldOf = (name: ComponentName) => ({
    ...world,
    scope: world.scope.child(name),
    api: world.apiOf(name),
    eventBus: undefined,
    identity: name,
  });
  const unelected = [noKubeconfig, "--leader-elect=false"];
  const services: Service[] = [];
  if (chosen.controllers.length > 0) {
    const flags = [...unelected, `--controllers=${chosen.controllers.join(",")}`];
    const config = configOf(parseControllerManagerConfig(flags, {}));
    services.push(createControllerManagerService(worldOf("controller-manager"), config));
  }
  if (chosen.hasScheduler)
    services.push(createSchedulerService(worldOf("scheduler"), configOf(parseSchedulerConfig(unelected, {}))));
  const hollow = chosen.nodes > 0 ? parseHollowConfig([noKubeconfig, `--nodes=${chosen.nodes}`], {}) : undefined;
  const fleet = hollow && configOf(hollow).fleet;
  if (fleet !== undefined) services.push(createFleet(worldOf("nodes"), fleet));
  return {
    start: async () => void (await Promise.all(services.map((service) => service.start()))),
    stop: async () => void (await Promise.all(services.map((service) => service.stop()))),
    notReady: () => services.flatMap((service) => service.notReady?.() ?? []),
  };
}

function configOf<Config>(
  parsed: { readonly ok: true; readonly config: Config } | { readonly ok: false; readonly problems: readonly string[] },
): Config {
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  return parsed.config;
}
