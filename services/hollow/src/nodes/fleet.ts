// Simulates thousands of nodes in one process, without kubelets. They write what kubelets on the hollow runtime would,
// but share one watch, one connection and one queue. Logs, exec and probes are unavailable, since they need a kubelet.
import { resources, type Pod } from "@keelson/api";
import { createPrng, productVersion, toHex } from "@keelson/base";
import { createApiClient, createEventRecorder, createInformers, type ClientConfig, WorkQueue } from "@keelson/control";
import type { Clock, Entropy, HttpClient, OwnedScope, Telemetry } from "@keelson/ports";
import type { Service } from "@keelson/process";
import { LeaseKeeper } from "./lease-keeper.ts";
import { NodeKeeper } from "./node-keeper.ts";
import { onThisNode, PodKeeper, shortened } from "./pod-keeper.ts";
import { type FleetNode, nodesOf } from "./fleet-nodes.ts";

export type NamedNode = { readonly name: string; readonly capacity?: Readonly<Record<string, string>> };

export type FleetConfig = {
  readonly kubeconfigFile: string;
  readonly count: number;
  /** Index in the name of the first node. */
  readonly first: number;
  readonly nodesFile?: string | undefined;
  /** The contents of `nodesFile`. */
  readonly named?: readonly NamedNode[] | undefined;
  /** Each node has a /24 of it. */
  readonly clusterCidr: string;
  readonly leaseSeconds: number;
  readonly podsMax: number;
};

export type FleetWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: OwnedScope;
  readonly telemetry: Telemetry;
  readonly httpClient: HttpClient;
  readonly api: ClientConfig;
};

export function createFleet(world: FleetWorld, config: FleetConfig): Service {
  const { clock, scope, telemetry } = world;
  const { logger, metrics } = telemetry;
  const prng = createPrng(toHex(world.entropy.bytes(8)));
  const client = createApiClient({
    http: world.httpClient,
    clock,
    config: world.api,
    userAgent: `keelson-hollow/${productVersion}`,
    preferredServer: prng.below(64),
  });
  const informers = createInformers({ client, clock, prng: prng.fork("informers"), logger });
  const nodes: ReadonlyMap<string, FleetNode> = new Map(nodesOf(config).map((node) => [node.name, node]));
  const apiNodes = informers.of(resources.nodes);
  const pods = informers.of<Pod>(resources.pods, { fieldSelector: "spec.nodeName!=", transform: shortened });
  const keeper = { client, clock, logger, nodes };
  const queue = (name: string): WorkQueue => new WorkQueue(clock, prng.fork(name));
  const events = createEventRecorder({ client, clock, prng: prng.fork("events"), logger, scope });
  const leases = new LeaseKeeper({ ...keeper, queue: queue("leases"), seconds: config.leaseSeconds });
  const nodeKeeper = new NodeKeeper({
    ...keeper,
    queue: queue("nodes"),
    config,
    informer: apiNodes,
    onRegistered: (node) => leases.keep(node),
  });
  const podKeeper = new PodKeeper({ ...keeper, queue: queue("pods"), informer: pods, events });
  const registered = metrics.gauge(
    "hollow_nodes",
    "Number of simulated nodes of this process that are registered in the API.",
  );
  const running = metrics.gauge("kubelet_running_pods", "Pods that run on the nodes of this process.");
  metrics.onCollect(() => {
    registered.set(nodeKeeper.registered);
    running.set(pods.list().filter((pod) => onThisNode(nodes, pod) && pod.status?.phase === "Running").length);
  });
  return {
    start: () => {
      informers.start(scope);
      scope.run("nodes", async () => {
        await informers.synced();
        if (scope.stopped) return;
        leases.start(scope);
        nodeKeeper.start(scope);
        podKeeper.start(scope);
      });
      return Promise.resolve();
    },
    stop: async () => {
      await scope.stop();
      client.close();
    },
    notReady: () => {
      const missing = config.count - nodeKeeper.registered;
      return [
        ...informers.unsynced().map((resource) => `${resource} not in sync`),
        ...(missing === 0 ? [] : [`${missing} nodes not registered`]),
      ];
    },
  };
}
