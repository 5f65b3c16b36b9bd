// Drives the failure detector with this node's clock and sockets, and keeps its peers in step with the Nodes.
import { AppError, messageOf, type Prng } from "@keelson/base";
import type { EchoSocket, IcmpEcho, Logger, NetProbe, Scope } from "@keelson/ports";
import { connectTimeoutMs, FailureDetector, roundMs } from "@keelson/reachability";
import type { ServiceView } from "../service-view.ts";
import { echoAddressOf, endpointAddressesOf, type NodeWithSlices } from "./probe-targets.ts";
import { loadPeers, PeerSaver, type StateFile } from "./state-file.ts";
import type { Verdicts } from "./verdicts.ts";

/** What the proxy needs to probe other nodes. */
export type ProbePorts = {
  readonly icmpEcho: IcmpEcho;
  readonly netProbe: NetProbe;
  readonly stateFile?: StateFile | undefined;
};

export type NodeMonitorWorld = ProbePorts & {
  readonly logger: Logger;
  readonly prng: Prng;
  readonly view: Pick<ServiceView, "informers" | "slicesOn">;
  readonly verdicts: Verdicts;
  readonly nodeName: string;
  /** This proxy's health port. The others are assumed to use the same. */
  readonly healthPort: number | undefined;
};

export class NodeMonitor {
  readonly #world: NodeMonitorWorld;
  readonly #detector: FailureDetector;
  /** The echo addresses that have been looked up since a Node or an EndpointSlice last changed. */
  readonly #addresses = new Map<string, string | undefined>();

  constructor(world: NodeMonitorWorld) {
    this.#world = world;
    this.#detector = new FailureDetector({ prng: world.prng, addressOf: (name) => this.#echoAddressOf(name) });
  }

  /**
   * Call this once the informers have synced, and before the first rules are written: it restores the verdicts of the
   * last run before it returns, so that a restart sends no traffic to a node that was unreachable.
   */
  start(scope: Scope): void {
    const { icmpEcho, logger, verdicts } = this.#world;
    let socket: EchoSocket;
    try {
      socket = icmpEcho.open();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      logger.log("warn", "failed to probe other nodes; none will be avoided", { reason: messageOf(error) });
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
    const { logger, stateFile, verdicts } = this.#world;
    const detector = this.#detector;
    const saver = stateFile && new PeerSaver(stateFile, logger);
    while (!scope.stopped) {
      // The replies are taken right before they are missed. However long this process has stalled, they are all there.
      for (const reply of socket.takeReplies()) detector.replied(reply);
      for (const { payload } of socket.takeRequests()) detector.requested(payload);
      const { requests, connects, changes } = detector.round();
      for (const request of requests) socket.send(request);
      for (const name of connects) this.#connect(name, scope);
      verdicts.update(changes);
      saver?.saveIfChanged(detector, scope);
      await scope.sleep(roundMs);
    }
  }

  /**
   * Tries the peer's health port and a few of its endpoints. Those carry real traffic, so a firewall that blocks them too
   * blocks that traffic. A refused connection does not count, because a firewall that rejects all traffic refuses it too.
   */
  #connect(name: string, scope: Scope): void {
    const { healthPort, netProbe } = this.#world;
    const detector = this.#detector;
    const peer = this.#peerOf(name);
    const endpoints = peer === undefined ? [] : endpointAddressesOf(peer);
    if (endpoints.length === 0) detector.served(name);
    const health = healthPort === undefined ? [] : [`${this.#echoAddressOf(name)}:${healthPort}`];
    for (const address of [...health, ...endpoints])
      scope.run("connect", async () => {
        if ((await netProbe.probe(address, connectTimeoutMs)) !== "accepted") return;
        detector.connected(name);
        if (endpoints.includes(address)) detector.served(name);
      });
  }

  #echoAddressOf(name: string): string | undefined {
    if (!this.#addresses.has(name)) {
      const peer = this.#peerOf(name);
      this.#addresses.set(name, peer && echoAddressOf(peer));
    }
    return this.#addresses.get(name);
  }

  #peerOf(name: string): NodeWithSlices | undefined {
    const { view } = this.#world;
    const node = view.informers.nodes.get(name);
    return node && { node, slices: view.slicesOn(name) };
  }
}
