// A TCP listener of the userspace mode. Each connection is proxied to an endpoint; an endpoint that does not accept is
// skipped.
import { AppError } from "@keelson/base";
import type { ByteStream, Clock, ConnectionListener, Connections } from "@keelson/ports";
import { connectionsMax, connectTimeoutMs, endpointTriesMax } from "../limits.ts";
import { addressText, type Door } from "./doors.ts";
import { EndpointChoice } from "./endpoint-choice.ts";

export class TcpDoor {
  readonly #world: { readonly clock: Clock; readonly connections: Connections };
  readonly #choice = new EndpointChoice();
  #door: Door;
  #listener: ConnectionListener | undefined;

  constructor(world: { readonly clock: Clock; readonly connections: Connections }, door: Door) {
    this.#world = world;
    this.#door = door;
  }

  async open(): Promise<void> {
    this.#listener = await this.#world.connections.listen(this.#door.address, connectionsMax, (client, from) => {
      if (this.#door.lets(from)) void this.#join(client, from);
      else client.cut();
    });
  }

  /** New connections go to these endpoints. */
  lead(door: Door): void {
    this.#door = door;
  }

  /** Stops accepting; existing connections continue. */
  shut(): void {
    this.#listener?.retire();
  }

  async #join(client: ByteStream, from: string): Promise<void> {
    const endpoint = await this.#reach(from);
    if (endpoint === undefined) return client.cut();
    await Promise.all([pass(client, endpoint), pass(endpoint, client)]);
  }

  async #reach(from: string): Promise<ByteStream | undefined> {
    const { clock, connections } = this.#world;
    const door = this.#door;
    for (const endpoint of this.#choice.order(door, from, clock.monoMs()).slice(0, endpointTriesMax)) {
      try {
        const stream = await connections.connect(addressText(endpoint.address, endpoint.port), connectTimeoutMs);
        this.#choice.took(door, from, { endpoint, nowMs: clock.monoMs() });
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
