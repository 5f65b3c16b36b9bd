// The interface of an attack and its resources: connections that are closed at its end, seeded randomness, and a
// deadline.
import type { Prng } from "@keelson/base";
import type { StoreCluster } from "./cluster.ts";
import { RawConnection, preface, settings, type RawTls } from "./wire.ts";

export type PortKind = "client" | "peer";

export type Attack = {
  readonly name: string;
  /** Only against plain or only against TLS clusters; absent: both. */
  readonly only?: "plain" | "tls";
  /** It impersonates a member, so elections may follow. */
  readonly forgesMembers?: boolean;
  /** It fills buffers up to this stated limit. Once they are freed, malloc may keep their pages for reuse. */
  readonly buffersMb?: number;
  run(target: Target): Promise<void>;
};

export class Target {
  readonly cluster: StoreCluster;
  readonly member: number;
  readonly prng: Prng;
  readonly #until: number;
  readonly #connections = new Set<RawConnection>();

  constructor(options: { cluster: StoreCluster; member: number; prng: Prng; ms: number }) {
    this.cluster = options.cluster;
    this.member = options.member;
    this.prng = options.prng;
    this.#until = performance.now() + options.ms;
  }

  /** False once the attack has to end. */
  get going(): boolean {
    return performance.now() < this.#until;
  }

  get leftMs(): number {
    return Math.max(0, this.#until - performance.now());
  }

  port(portKind: PortKind): number {
    return portKind === "client" ? this.cluster.clientPort(this.member) : this.cluster.peerPort(this.member);
  }

  /** TCP, or TLS with the credentials given (default: those of a proper client). */
  connect(portKind: PortKind, tls: RawTls | undefined = this.cluster.clientTls as RawTls | undefined): RawConnection {
    return this.#track(new RawConnection(this.port(portKind), this.cluster.clientTls === undefined ? undefined : tls));
  }

  /** TCP to a port that may want TLS. */
  connectBare(portKind: PortKind): RawConnection {
    return this.#track(new RawConnection(this.port(portKind)));
  }

  /** A connection that has sent the HTTP/2 preface. */
  async http2(portKind: PortKind, pairs: readonly (readonly [number, number])[] = []): Promise<RawConnection> {
    const connection = this.connect(portKind);
    await Promise.race([connection.open, this.pause(2_000)]);
    connection.write(preface, settings(pairs));
    return connection;
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, Math.min(ms, this.leftMs)));
  }

  end(): void {
    for (const connection of this.#connections) connection.destroy();
    this.#connections.clear();
  }

  #track(connection: RawConnection): RawConnection {
    this.#connections.add(connection);
    void connection.closed.then(() => this.#connections.delete(connection));
    return connection;
  }
}
