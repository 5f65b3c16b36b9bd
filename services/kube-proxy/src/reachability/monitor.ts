// Drives the failure detector with this node's clock and sockets, and keeps its peers in step with the Nodes.
import { AppError, messageOf, type Prng } from "@keelson/base";
import type { NodePlaces } from "@keelson/netrules";
import type {
  Clock,
  EchoSocket,
  HttpClient,
  IcmpEcho,
  NetProbe,
  Programs,
  Scope,
  TcpChallenges,
  Telemetry,
} from "@keelson/ports";
import { connectTimeoutMs, FailureDetector, roundMs } from "@keelson/reachability";
import type { ServiceView } from "../service-view.ts";
import { ConnectionResetter } from "./connection-resetter.ts";
import { refusalWaitMs } from "./limits.ts";
import { nodePlacesOf } from "./node-places.ts";
import { echoAddressOf, endpointAddressesOf, type NodeWithSlices } from "./probe-targets.ts";
import { loadPeers, PeerSaver, type StateFile } from "./state-file.ts";
import type { Verdicts } from "./verdicts.ts";
import { Witnesses } from "./witnesses.ts";

/** What the proxy needs to probe other nodes. */
export type ProbePorts = {
  readonly icmpEcho: IcmpEcho;
  readonly netProbe: NetProbe;
  readonly stateFile?: StateFile | undefined;
  /** Without it, no connection is reset. */
  readonly tcpChallenges?: TcpChallenges;
};

export type NodeMonitorWorld = ProbePorts & {
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly http: HttpClient;
  readonly programs: Programs;
  readonly prng: Prng;
  readonly view: Pick<ServiceView, "informers" | "slicesOn">;
  readonly verdicts: Verdicts;
  readonly nodeName: string;
  /** This proxy's health port. The others are assumed to use the same. */
  readonly healthPort: number | undefined;
  /** The silence after which the connections with a node are reset; 0 for never. */
  readonly resetAfterMs: number;
};

export class NodeMonitor {
  readonly #world: NodeMonitorWorld;
  readonly #detector: FailureDetector;
  readonly #resetter: ConnectionResetter | undefined;
  readonly witnesses: Witnesses;
  /** The echo addresses that have been looked up since a Node or an EndpointSlice last changed. */
  readonly #addresses = new Map<string, string | undefined>();

  constructor(world: NodeMonitorWorld) {
    this.#world = world;
    this.#detector = new FailureDetector({ prng: world.prng, addressOf: (name) => this.#echoAddressOf(name) });
    const { resetAfterMs, tcpChallenges, verdicts, view } = world;
    this.witnesses = new Witnesses({
      ...world,
      nodes: view.informers.nodes,
      onConfirmed: (names) => verdicts.confirm(names),
    });
    if (tcpChallenges !== undefined && resetAfterMs > 0)
      this.#resetter = new ConnectionResetter({
        ...world,
        tcpChallenges,
        placesOf: (name) => this.#placesOf(name),
        apiAddresses: () => view.informers.services.get("default/kubernetes")?.spec?.clusterIPs ?? [],
      });
  }

  /**
   * Call this once the informers have synced, and before the first rules are written: it restores the verdicts of the
   * last run before it returns, so that a restart sends no traffic to a node that was unreachable.
   */
  start(scope: Scope): void {
    const { icmpEcho, telemetry, verdicts } = this.#world;
    let socket: EchoSocket;
    try {
      socket = icmpEcho.open();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("warn", "failed to probe other nodes; none will be avoided", { reason: messageOf(error) });
      verdicts.fail(messageOf(error));
      return;
    }
    this.#followNodes();
    verdicts.update(new Map());
    scope.run("probes", (own) => this.#run(socket, own).finally(() => socket.close()));
  }

  #followNodes(): void {
    const { nodeName, stateFile, verdicts, view } = this.#world;
    const { nodes, slices } = view.informers;
    for (const saved of stateFile === undefined ? [] : loadPeers(stateFile)) {
      if (saved.name === nodeName || nodes.get(saved.name) === undefined) continue;
      this.#detector.add(saved.name, saved);
      if (saved.isUnreachable) verdicts.restore(saved.name);
    }
    slices.onChange(() => this.#addresses.clear());
    nodes.onChange(({ key, object }) => {
      this.#addresses.delete(key);
      if (key === nodeName) return;
      if (object === undefined) this.#detector.remove(key);
      else this.#detector.add(key);
      verdicts.nodeChanged(key);
    });
  }

  async #run(socket: EchoSocket, scope: Scope): Promise<void> {
    const { stateFile, telemetry, verdicts } = this.#world;
    const detector = this.#detector;
    const saver = stateFile && new PeerSaver(stateFile, telemetry.logger);
    while (!scope.stopped) {
      // The replies are taken right before they are missed. However long this process has stalled, they are all there.
      for (const reply of socket.takeReplies()) detector.replied(reply);
      for (const { payload } of socket.takeRequests()) detector.requested(payload);
      const { requests, connects, changes } = detector.round();
      const { silences, suspects } = detector;
      for (const request of requests) socket.send(request);
      for (const name of connects) this.#connect(name, scope);
      verdicts.update(changes, silences);
      this.witnesses.update({ unreachable: [...silences.keys()], suspects }, scope);
      this.#resetter?.update(silences, scope);
      saver?.saveIfChanged(detector, scope);
      await scope.sleep(roundMs);
    }
  }

  /**
   * Tries the peer's health port and a few of its endpoints. A refusal there does not count, because a firewall that
   * rejects all traffic refuses too.
   *
   * A firewall may drop the health port while a NetworkPolicy closes the endpoints to this node, so the kubelet's port is
   * tried as well. The kubelet does not listen on the pods' gateway. But if nothing else is refused, a refusal there
   * comes from the peer's kernel.
   */
  #connect(name: string, scope: Scope): void {
    const { healthPort, netProbe } = this.#world;
    const detector = this.#detector;
    const peer = this.#peerOf(name);
    const host = this.#echoAddressOf(name);
    const endpoints = peer === undefined ? [] : endpointAddressesOf(peer);
    if (endpoints.length === 0) detector.served(name);
    const health = healthPort === undefined ? [] : [`${host}:${healthPort}`];
    let isTrafficRefused = false;
    for (const address of [...endpoints, ...health])
      scope.run("connect", async () => {
        const answer = await netProbe.probe(address, connectTimeoutMs);
        const isEndpoint = endpoints.includes(address);
        if (answer === "refused" && (isEndpoint || endpoints.length === 0)) isTrafficRefused = true;
        if (answer !== "accepted") return;
        detector.connected(name);
        if (isEndpoint) detector.served(name);
      });
    const kubeletPort = peer?.node.status?.daemonEndpoints?.kubeletEndpoint?.Port ?? 0;
    if (kubeletPort < 1 || kubeletPort > 65_535) return;
    scope.run("connect", async () => {
      const answer = await netProbe.probe(`${host}:${kubeletPort}`, connectTimeoutMs);
      if (answer === "refused") await scope.sleep(refusalWaitMs);
      if (answer === "accepted" || (answer === "refused" && !isTrafficRefused)) detector.connected(name);
    });
  }

  #echoAddressOf(name: string): string | undefined {
    if (!this.#addresses.has(name)) {
      const peer = this.#peerOf(name);
      this.#addresses.set(name, peer && echoAddressOf(peer));
    }
    return this.#addresses.get(name);
  }

  /** See `ConnectionResetter.restoreTable`. */
  restoreResetTable(): void {
    this.#resetter?.restoreTable();
  }

  #placesOf(name: string): NodePlaces | undefined {
    const peer = this.#peerOf(name);
    return peer && nodePlacesOf(peer, this.#world.verdicts.reportedAddressesOf(name));
  }

  #peerOf(name: string): NodeWithSlices | undefined {
    const { view } = this.#world;
    const node = view.informers.nodes.get(name);
    return node && { node, slices: view.slicesOn(name) };
  }
}
