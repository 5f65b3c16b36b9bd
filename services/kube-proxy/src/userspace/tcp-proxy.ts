// A TCP listener of the userspace mode. Each connection is proxied to an endpoint; an endpoint that does not accept is
// skipped.
import { AppError } from "@keelson/base";
import type { ByteStream, Clock, ConnectionListener, Connections } from "@keelson/ports";
import { connectionsMax, connectTimeoutMs, endpointTriesMax } from "../limits.ts";
import { addressText, type Frontend } from "./frontends.ts";
import { EndpointChoice } from "./endpoint-choice.ts";

export class TcpProxy {
  readonly #world: { readonly clock: Clock; readonly connections: Connections };
  readonly #choice = new EndpointChoice();
  #frontend: Frontend;
  #listener: ConnectionListener | undefined;

  constructor(world: { readonly clock: Clock; readonly connections: Connections }, frontend: Frontend) {
    this.#world = world;
    this.#frontend = frontend;
  }

  async open(): Promise<void> {
    this.#listener = await this.#world.connections.listen(this.#frontend.address, connectionsMax, (client, from) => {
      if (this.#frontend.lets(from)) void this.#join(client, from);
      else client.cut();
    });
  }

  /** New connections go to these endpoints. */
  setFrontend(frontend: Frontend): void {
    this.#frontend = frontend;
  }

  /** Stops accepting; existing connections continue. */
  stopListening(): void {
    this.#listener?.retire();
  }

  async #join(client: ByteStream, from: string): Promise<void> {
    const endpoint = await this.#connectEndpoint(from);
    if (endpoint === undefined) return client.cut();
    await Promise.all([pass(client, endpoint), pass(endpoint, client)]);
  }

  async #connectEndpoint(from: string): Promise<ByteStream | undefined> {
    const { clock, connections } = this.#world;
    const frontend = this.#frontend;
    for (const endpoint of this.#choice.order(frontend, from, clock.monoMs()).slice(0, endpointTriesMax)) {
      try {
        const stream = await connections.connect(addressText(endpoint.address, endpoint.port), connectTimeoutMs);
        this.#choice.took(frontend, from, { endpoint, nowMs: clock.monoMs() });
        return stream;
      } catch (error) {
        if (!(error instanceof AppError)) throw error; // try the next endpoint
      }
    }
    return undefined;
  }
}

async function pass(from: ByteStream, to: ByteStream): Promise<void> {
  try {
    for await (const bytes of from.incoming) if (!to.write(bytes)) await to.drained();
    to.end();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    to.cut(); // propagate the reset
  }
}
