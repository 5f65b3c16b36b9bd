// The listening sockets of one instance: one for each port of each Gateway, since the port on which a connection
// arrives is all that tells which Gateway's address the client used.
import { AppError } from "@keelson/base";
import type { HttpListener, HttpRelay, RelayExchange, Scope, ServerCertificate } from "@keelson/ports";
import { connectionsMax, drainMs } from "../limits.ts";

export type PortRange = { readonly first: number; readonly last: number };

export type SocketSpec = {
  readonly serve: (exchange: RelayExchange) => Promise<void>;
  readonly certificateFor: ((serverName: string) => ServerCertificate | undefined) | undefined;
  /** The port that this socket had before a restart. */
  readonly previousPort: number | undefined;
};

export type SocketsOptions = {
  readonly host: string;
  /** Undefined: the operating system picks the ports. */
  readonly range: PortRange | undefined;
};

export class Sockets {
  readonly #relay: HttpRelay;
  readonly #options: SocketsOptions;
  readonly #open = new Map<string, HttpListener>();
  /** Ports are handed out in turn, so that a node with outdated rules reaches a closed port and not another Gateway. */
  #turn = 0;

  constructor(relay: HttpRelay, options: SocketsOptions) {
    this.#relay = relay;
    this.#options = options;
  }

  portOf(id: string): number | undefined {
    const address = this.#open.get(id)?.address;
    return address === undefined ? undefined : Number(address.slice(address.lastIndexOf(":") + 1));
  }

  /** Opens and closes sockets. One that finds no free port stays closed. Closed ones drain as part of `scope`. */
  async update(wanted: ReadonlyMap<string, SocketSpec>, scope: Scope): Promise<void> {
    for (const [id, listener] of this.#open) {
      if (wanted.has(id)) continue;
      this.#open.delete(id);
      scope.run("close a socket", () => listener.close(drainMs));
    }
    const missing = [...wanted].filter(([id]) => !this.#open.has(id));
    for (const [id, spec] of missing)
      if (spec.previousPort !== undefined) await this.#listen(id, spec, spec.previousPort);
    const { first, last } = this.#options.range ?? { first: 0, last: 0 };
    let untried = this.#options.range === undefined ? missing.length : last - first + 1;
    for (const [id, spec] of missing)
      while (!this.#open.has(id) && untried-- > 0)
        await this.#listen(id, spec, first + (this.#turn++ % (last - first + 1)));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open.values()].map((listener) => listener.close(drainMs)));
    this.#open.clear();
  }

  async #listen(id: string, { serve, certificateFor }: SocketSpec, port: number): Promise<void> {
    const { host, range } = this.#options;
    if (range !== undefined && (port < range.first || port > range.last)) return;
    try {
      const options = { address: `${host}:${port}`, certificateFor, acceptsH2c: true, connectionsMax };
      this.#open.set(id, await this.#relay.listen(options, serve));
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== "net.address-in-use") throw error;
    }
  }
}
