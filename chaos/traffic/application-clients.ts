// The runner's side of the probers in application/: chooses the probes for one fault, and collects their attempts.
import { connect } from "node:net";
import { createInterface } from "node:readline";
import type { ProbeRecord } from "../checkers/connections.ts";
import { type ApplicationCluster, floatingIp } from "../cluster/application-cluster.ts";
import { application } from "../cluster/application-objects.ts";
import { aggregatedGroup, type Attempt, backendPorts, type Call, type Credentials } from "./application/probe.ts";

/** How a fault separates machines. */
export type Separation = {
  /** Machines that stay up, each with the node that it can no longer reach. Their pods and node ports are probed. */
  readonly observers: readonly (readonly [machine: string, loses: string])[];
  /** The machine that everybody loses; undefined in a partition. */
  readonly lost: string | undefined;
  /** A machine that still reaches all others in a partition. No attempt of its pod may fail. */
  readonly bystander?: string;
};

export type PlannedProbe = Omit<ProbeRecord, "attempts"> & {
  /** The machine whose pod makes the calls, or `outside`. */
  readonly client: string;
  readonly call: Call;
  /** The address that it calls must move to another machine. */
  readonly moves: boolean;
};

/**
 * All probes at once take as much CPU time as the five machines themselves, and the machines then lack it for their
 * failover. So a fault is injected once for each group of paths: those of Services and DNS, and those through the
 * ingress or an API server.
 */
export type PathGroup = "forwarded" | "proxied";

/** Under default-deny only pods can call the application, and they use no proxy. */
export function pathGroupsOf({ isDefaultDeny }: ApplicationCluster): readonly PathGroup[] {
  return isDefaultDeny ? ["forwarded"] : ["forwarded", "proxied"];
}

export function groupOf({ call, path }: PlannedProbe): PathGroup {
  return call.kind === "api" || /^(Ingress|Gateway)/.test(path) ? "proxied" : "forwarded";
}

type Surroundings = { readonly holders: ReadonlyMap<string, string>; readonly credentials: Credentials };

/** A probe for every way to the application that the fault can affect, and that does not begin on the lost machine. */
export function planProbes(
  cluster: ApplicationCluster,
  { observers, lost, bystander }: Separation,
  { holders, credentials }: Surroundings,
): readonly PlannedProbe[] {
  const probes: PlannedProbe[] = [];
  const http = (host: string, port = 80): Call => ({ kind: "http", host, port, hostHeader: application.hostname });
  const addOutside = (path: string, call: Call, loses: string | undefined): void =>
    void probes.push({ path, call, loses, client: "outside", moves: false });
  const addMoving = (path: string, call: Call): void =>
    void probes.push({ path, call, loses: undefined, client: "outside", moves: true });
  const heldBy = (machine: string, addresses: readonly string[]): string | undefined =>
    addresses.find((address) => holders.get(address) === machine);

  for (const [client, node] of observers) {
    const add = (path: string, call: Call, loses: string | undefined): void =>
      void probes.push({ path, call, loses, client, moves: false });
    const { clusterIp, affinityIp, affinityPorts } = application;
    add("ClusterIP", http(clusterIp), node);
    add("session affinity", { kind: "affinity", host: affinityIp, ports: affinityPorts, node }, node);
    add("UDP flow", { kind: "udp-flow", host: clusterIp, port: backendPorts.udp, node }, node);
    add("cluster DNS", { kind: "dns", name: application.name }, undefined);
    // A name server answers for all nodes alike, so it cannot help in a partition.
    if (lost !== undefined)
      add("headless Service", { kind: "headless", name: application.headlessName, port: backendPorts.http }, node);
    addOutside("NodePort", http(cluster.lab.address(client), application.nodePort), node);
    const address = heldBy(client, cluster.loadBalancerIps);
    if (address !== undefined) addOutside("LoadBalancer", http(address), node);
  }

  if (bystander !== undefined) probes.push(...bystanderProbes(bystander, cluster.machines.length));
  if (cluster.isDefaultDeny) return probes.filter(({ client }) => client !== "outside");

  const host = cluster.lab.address(cluster.controlPlanes.find((name) => name !== lost) ?? "");
  const api = { kind: "api", host, credentials, keepAlive: true } as const;
  const body = JSON.stringify({ metadata: { name: "probe", labels: application.admittedLabels } });
  const gateway = cluster.gatewayIps.find((address) => holders.get(address) !== lost);
  addOutside("Ingress", http(host), lost);
  if (gateway !== undefined) addOutside("Gateway", http(gateway), lost);
  addOutside("webhook", { ...api, path: "/api/v1/namespaces/default/configmaps?dryRun=All", body }, lost);
  addOutside("aggregated API", { ...api, path: `/apis/${aggregatedGroup}/v1/answers/node` }, lost);

  if (lost === undefined) return probes;
  const movingService = heldBy(lost, cluster.loadBalancerIps);
  const movingGateway = heldBy(lost, cluster.gatewayIps);
  if (movingService !== undefined) addMoving("LoadBalancer, address moves", http(movingService));
  if (movingGateway !== undefined) addMoving("Gateway, address moves", http(movingGateway));
  if (holders.get(floatingIp) === lost)
    addMoving("floating IP, address moves", { ...api, host: floatingIp, path: "/version", keepAlive: false });
  return probes;
}

function bystanderProbes(client: string, members: number): readonly PlannedProbe[] {
  const calls: Readonly<Record<string, Call>> = {
    "a third node's ClusterIP": { kind: "http", host: application.clusterIp, port: 80 },
    "a third node's headless Service": {
      kind: "headless",
      name: application.headlessName,
      port: backendPorts.http,
      members,
    },
  };
  return Object.entries(calls).map(([path, call]) => ({ path, call, client, loses: undefined, moves: false }));
}

/** An idle connection from each machine's pod to each other one's, through the Service. */
export function planHeldConnections({ machines }: ApplicationCluster): readonly PlannedProbe[] {
  return machines.flatMap((client) =>
    machines
      .filter((node) => node !== client)
      .map((node) => {
        const call = { kind: "held", host: application.clusterIp, node } as const;
        return { path: `from ${client} to ${node}`, call, client, loses: node, moves: false };
      }),
  );
}

/**
 * The probes share the host's CPUs with the cluster. A load-balanced call meets the lost pod once in five attempts, so it is
 * made more often than one that meets the fault every time.
 */
function periodMsOf(probe: PlannedProbe): number {
  const { call, moves } = probe;
  if (moves || call.kind === "affinity" || call.kind === "udp-flow") return call.kind === "api" ? 200 : 100;
  return groupOf(probe) === "proxied" ? 70 : 50;
}

export type RunningProbes = {
  /** One for each planned probe. They grow until `stop`. */
  readonly records: readonly ProbeRecord[];
  readonly stop: () => void;
};

/** Starts the probes. If a prober cannot be reached or ends, its records get no more attempts, which fails their paths. */
export function startProbes(cluster: ApplicationCluster, planned: readonly PlannedProbe[]): RunningProbes {
  const records = planned.map(({ path, loses }) => ({ path, loses, attempts: [] as Attempt[] }));
  const numbered = planned.map((probe, id) => ({ ...probe, id }));
  const sockets = [...Map.groupBy(numbered, ({ client }) => client)].map(([client, own]) => {
    const socket = connect(cluster.proberSocket(client));
    const probes = own.map((probe) => ({ id: probe.id, call: probe.call, periodMs: periodMsOf(probe) }));
    socket.write(`${JSON.stringify(probes)}\n`);
    createInterface(socket)
      .on("error", () => socket.destroy())
      .on("line", (line) => {
        const attempt = JSON.parse(line) as Attempt;
        records[attempt.probe]?.attempts.push(attempt);
      });
    return socket;
  });
  return { records, stop: () => sockets.forEach((socket) => socket.destroy()) };
}
