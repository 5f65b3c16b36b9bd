// Ends the TCP connections with a node that stays silent, which their sockets would keep for 15 minutes or forever.
// A reset needs the connection's sequence number, and only the sockets know that. So:
//
// 1. conntrack lists the connections, and a rule answers each one's next segment with a reset.
// 2. A socket that only waits sends nothing. It gets a challenge, and its answer meets the rule.
// 3. If the node comes back, its sockets would wait for peers that are gone. They are challenged and reset in turn.
//
// A node is probed at its pods' gateway, so its silence says nothing about the machine's own addresses. Connections to
// host-network pods are spared while their address accepts new ones. They are still challenged, which harms none that is alive.
import { joinHostPort } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import {
  challengeOf,
  heardTimeoutMs,
  type LostConnection,
  lostConnectionsIn,
  type NodePlaces,
  removeResetTable,
  resetTable,
} from "@keelson/netrules";
import type { Clock, Counter, NetProbe, Programs, Scope, TcpChallenges, Telemetry } from "@keelson/ports";
import { connectTimeoutMs } from "@keelson/reachability";
import { runNft } from "../nft-filter.ts";
import {
  challengeBatchMax,
  challengePausesMs,
  connectedEndpointsMax,
  hostProbeEveryMs,
  observeAfterMs,
  resetApiAfterMs,
  resetConnectionsMax,
  resetRetryMs,
} from "./limits.ts";

export type ResetterWorld = {
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly programs: Programs;
  readonly tcpChallenges: TcpChallenges;
  readonly netProbe: NetProbe;
  /** The port at which every node's proxy listens. */
  readonly healthPort: number | undefined;
  /** Undefined for a Node that has been deleted. */
  readonly placesOf: (node: string) => NodePlaces | undefined;
  readonly resetAfterMs: number;
  /** The cluster IPs of the Service `kubernetes`. */
  readonly apiAddresses?: () => readonly string[];
};

/** One uninterrupted silence of a node. */
type Loss = {
  readonly node: string;
  readonly places: NodePlaces;
  phase: "silent" | "due" | "lost" | "returned";
  /** Whether the table notes which of the node's addresses still send. */
  isObserved: boolean;
  /** Of the earlier reset of the connections to the API, while the phase is `silent`. */
  apiReset: "waiting" | "due" | "done";
  readonly connections: LostConnection[];
  /** The machine's addresses whose connections are spared, and when each last accepted one. */
  readonly liveHosts: Map<string, number>;
  hostsProbedMs: number;
  /** How often the sockets have been challenged in this phase, and when the pause after that ends. */
  challenges: number;
  pauseEndsMs: number;
};

export class ConnectionResetter {
  readonly #world: ResetterWorld;
  readonly #counter: Counter;
  /** The losses that go on, by node. */
  readonly #current = new Map<string, Loss>();
  readonly #returned = new Set<Loss>();
  /** It starts as true, so that the table of an earlier run is removed. */
  #isTableStale = true;
  #isWorking = false;
  #hasFailed = false;
  #isPossible = true;

  constructor(world: ResetterWorld) {
    this.#world = world;
    this.#counter = world.telemetry.metrics.counter(
      "keelson_proxy_lost_connections_total",
      "TCP connections that were chosen for a reset because their other end is on a lost node.",
    );
  }

  /** Takes the silences of a round. The work is done in the background, so that it delays no probe. */
  update(silences: ReadonlyMap<string, number>, scope: Scope): void {
    if (!this.#isPossible) return;
    for (const loss of this.#current.values()) if ((silences.get(loss.node) ?? 0) === 0) this.#end(loss);
    for (const [node, silentMs] of silences) {
      if (silentMs === 0) continue;
      const loss = this.#current.get(node) ?? this.#begin(node);
      if (loss === undefined) continue;
      this.#probeHosts(loss, scope);
      this.#advance(loss, silentMs);
    }
    const hasWork = this.#isTableStale || this.#current.size + this.#returned.size > 0;
    if (this.#isWorking || !hasWork) return;
    this.#isWorking = true;
    scope.run("reset connections", async () => {
      await this.#work(scope);
      this.#isWorking = false;
    });
  }

  /** Another program has changed the table, or may have. The next round writes it again, if it is needed. */
  restoreTable(): void {
    if (this.#current.size + this.#returned.size > 0) this.#isTableStale = true;
  }

  #begin(node: string): Loss | undefined {
    const places = this.#world.placesOf(node);
    if (places === undefined) return undefined;
    const loss: Loss = {
      node,
      places,
      phase: "silent",
      isObserved: false,
      apiReset: "waiting",
      connections: [],
      liveHosts: new Map(),
      hostsProbedMs: -Infinity,
      challenges: 0,
      pauseEndsMs: 0,
    };
    this.#current.set(node, loss);
    return loss;
  }

  #advance(loss: Loss, silentMs: number): void {
    const { resetAfterMs } = this.#world;
    if (!loss.isObserved && silentMs >= Math.min(observeAfterMs, resetAfterMs - heardTimeoutMs)) {
      loss.isObserved = true;
      this.#isTableStale = true;
    }
    if (loss.apiReset === "waiting" && silentMs >= resetApiAfterMs) loss.apiReset = "due";
    if (loss.phase === "silent" && silentMs >= resetAfterMs) loss.phase = "due";
  }

  #probeHosts(loss: Loss, scope: Scope): void {
    const { clock, netProbe, healthPort, resetAfterMs } = this.#world;
    const { liveHosts, places } = loss;
    if (clock.monoMs() - loss.hostsProbedMs < hostProbeEveryMs) return;
    loss.hostsProbedMs = clock.monoMs();
    for (const [address, acceptedMs] of liveHosts) {
      if (clock.monoMs() - acceptedMs < resetAfterMs) continue;
      // Now the machine is lost too.
      liveHosts.delete(address);
      this.#counter.add(loss.connections.filter(({ lost }) => lost.own.address === address).length);
      this.#isTableStale = true;
      loss.challenges = 0;
    }
    // Once its connections have been reset, an address has none left to spare.
    const maySpare = (address: string): boolean => loss.phase === "silent" || liveHosts.has(address);
    for (const address of places.addresses.filter(maySpare)) {
      const endpoints = places.endpoints.filter((one) => one.address === address).slice(0, connectedEndpointsMax);
      for (const port of [...endpoints.map((one) => one.port), ...(healthPort === undefined ? [] : [healthPort])])
        scope.run("connect", async () => {
          const answer = await netProbe.probe(joinHostPort(address, port), connectTimeoutMs);
          if (answer === "accepted" && maySpare(address)) liveHosts.set(address, clock.monoMs());
        });
    }
  }

  #end(loss: Loss): void {
    this.#current.delete(loss.node);
    this.#isTableStale = true;
    loss.phase = "returned";
    loss.challenges = 0;
    loss.pauseEndsMs = 0;
    const isDeleted = this.#world.placesOf(loss.node) === undefined;
    if (resetOf(loss).length > 0 && !isDeleted) this.#returned.add(loss);
  }

  async #work(scope: Scope): Promise<void> {
    try {
      await this.#findApiConnections();
      await this.#findConnections();
      await this.#writeTable();
      for (const loss of [...this.#current.values(), ...this.#returned]) await this.#challengeIfDue(loss, scope);
      this.#hasFailed = false;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      const { logger } = this.#world.telemetry;
      if (!this.#hasFailed) logger.log("warn", "cannot reset connections to lost nodes", { reason: messageOf(error) });
      this.#hasFailed = true;
      this.#isPossible = error.code !== "program.missing";
      // Where nft never works, it is tried only while a node is lost.
      this.#isTableStale = this.#current.size + this.#returned.size > 0;
      await scope.sleep(resetRetryMs);
    }
  }

  async #findApiConnections(): Promise<void> {
    const addresses = this.#world.apiAddresses?.() ?? [];
    const isDue = ({ apiReset, phase }: Loss): boolean => apiReset === "due" && phase === "silent";
    const due = [...this.#current.values()].filter(isDue);
    if (due.length === 0 || addresses.length === 0) return;
    const listing = await this.#listConnections(due.map(({ places }) => places));
    const stillDue = new Map(due.filter(isDue).map((loss) => [loss, loss.places]));
    for (const [{ connections }, connection] of lostConnectionsIn(listing, stillDue)) {
      const isToApi = addresses.includes(connection.survivor.peer.address);
      if (isToApi && connections.length < resetConnectionsMax) connections.push(connection);
    }
    for (const loss of stillDue.keys()) loss.apiReset = "done";
    this.#isTableStale = true;
  }

  async #findConnections(): Promise<void> {
    const due = [...this.#current.values()].filter(({ phase }) => phase === "due");
    if (due.length === 0) return;
    const listing = await this.#listConnections(due.map(({ places }) => places));
    // A node may have answered meanwhile.
    const stillDue = new Map(due.filter(({ phase }) => phase === "due").map((loss) => [loss, loss.places]));
    // A connection to the API that has not ended yet is listed again.
    const known = new Set([...stillDue.keys()].flatMap(({ connections }) => connections.map(keyOfConnection)));
    for (const [{ connections }, connection] of lostConnectionsIn(listing, stillDue))
      if (!known.has(keyOfConnection(connection)) && connections.length < resetConnectionsMax)
        connections.push(connection);
    for (const loss of stillDue.keys()) {
      const fields = { node: loss.node, connections: resetOf(loss).length };
      this.#world.telemetry.logger.log("warn", "a node stays unreachable; resetting the connections with it", fields);
      this.#counter.add(fields.connections);
      loss.phase = "lost";
      loss.challenges = 0;
      loss.pauseEndsMs = 0;
      this.#isTableStale = true;
    }
  }

  async #listConnections(places: readonly NodePlaces[]): Promise<string> {
    const all = places.flatMap(({ podCidrs, addresses }) => [...podCidrs, ...addresses]);
    let listing = "";
    for (const family of new Set(all.map((one) => (one.includes(":") ? "ipv6" : "ipv4")))) {
      const { code, stdout, stderr } = await this.#world.programs.run("conntrack", ["-L", "-p", "tcp", "-f", family]);
      if (code !== 0) throw new AppError("program.refused", `conntrack: ${stderr.trim()}`, { retryable: true });
      listing += stdout;
    }
    return listing;
  }

  async #writeTable(): Promise<void> {
    if (!this.#isTableStale) return;
    this.#isTableStale = false;
    const silent = [...this.#current.values()].map(({ places }) => places);
    const lost = [...this.#current.values()].flatMap(resetOf);
    const returned = [...this.#returned].flatMap(resetOf);
    const isNeeded = silent.length + returned.length > 0;
    await runNft(this.#world.programs, isNeeded ? resetTable({ silent, lost, returned }) : removeResetTable);
  }

  async #challengeIfDue(loss: Loss, scope: Scope): Promise<void> {
    const { clock, tcpChallenges } = this.#world;
    const { connections, phase } = loss;
    if (connections.length === 0 || clock.monoMs() < loss.pauseEndsMs) return;
    const pauseMs = challengePausesMs[loss.challenges];
    if (pauseMs === undefined) {
      if (this.#returned.delete(loss)) this.#isTableStale = true;
      return;
    }
    loss.challenges++;
    loss.pauseEndsMs = clock.monoMs() + pauseMs;
    for (let from = 0; from < connections.length && loss.phase === phase && !scope.stopped; from += challengeBatchMax) {
      const batch = connections.slice(from, from + challengeBatchMax);
      tcpChallenges.send(batch.map(({ survivor, lost }) => challengeOf(phase === "returned" ? lost : survivor)));
      await scope.sleep(1);
    }
  }
}

function keyOfConnection({ survivor }: LostConnection): string {
  return JSON.stringify(survivor);
}

/** The connections that are not spared. */
function resetOf({ connections, liveHosts }: Loss): readonly LostConnection[] {
  return connections.filter(({ lost }) => !liveHosts.has(lost.own.address));
}
