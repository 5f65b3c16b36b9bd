// Routes one process's outbound connections through proxies, so that it can be partitioned without affecting the
// others.
import { PeerProxies } from "../faults/peer-proxy.ts";
import type { WholeCluster } from "./whole-cluster.ts";

/** A destination's ports, and how to point the process at other ones. */
type Destination = {
  readonly urls: (cluster: WholeCluster) => readonly string[];
  readonly reroute: (cluster: WholeCluster, name: string, ports: ReadonlyMap<number, number>) => void;
  /** The offset from its ports to the proxies' ports, which no cluster process uses. */
  readonly proxyOffset: number;
};

const destinations = {
  api: {
    urls: ({ apiservers }) => apiservers,
    reroute: (cluster, name, ports) => cluster.rerouteToApi(name, ports),
    proxyOffset: 61,
  },
  store: {
    urls: ({ storeEndpoints }) => storeEndpoints,
    reroute: (cluster, name, ports) => cluster.rerouteToStore(name, ports),
    proxyOffset: 88,
  },
} as const satisfies Record<string, Destination>;

export class Link {
  readonly #cluster: WholeCluster;
  readonly #name: string;
  readonly #to: keyof typeof destinations;
  readonly #proxies: PeerProxies;

  private constructor(cluster: WholeCluster, name: string, to: keyof typeof destinations) {
    this.#cluster = cluster;
    this.#name = name;
    this.#to = to;
    this.#proxies = new PeerProxies(() => name);
  }

  /** Restarts the process, which then goes through the proxies to the API servers or to the store's members. */
  static async of(cluster: WholeCluster, name: string, to: keyof typeof destinations): Promise<Link> {
    const link = new Link(cluster, name, to);
    const { urls, reroute, proxyOffset } = destinations[to];
    const detours = new Map<number, number>();
    for (const url of urls(cluster)) {
      const port = Number(new URL(url).port);
      detours.set(port, port + proxyOffset);
      await link.#proxies.listen(to, port + proxyOffset, port);
    }
    reroute(cluster, name, detours);
    await link.#restart();
    return link;
  }

  /** Drops traffic in both directions. Connections stay open, as behind a dead switch. */
  cut(): void {
    this.#proxies.block(this.#name, this.#to);
    this.#proxies.block(this.#to, this.#name);
  }

  restore(): void {
    this.#proxies.heal();
  }

  /** Reconnects the process directly. */
  async end(): Promise<void> {
    destinations[this.#to].reroute(this.#cluster, this.#name, new Map());
    this.#proxies.close();
    await this.#restart();
  }

  async #restart(): Promise<void> {
    await this.#cluster.stopProcess(this.#name);
    await this.#cluster.start(this.#name);
    await this.#cluster.ready();
  }
}
