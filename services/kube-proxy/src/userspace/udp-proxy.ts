// A UDP listener of the userspace mode. Each client has a socket to its endpoint until it has been idle for a while.
import { AppError } from "@keelson/base";
import type { Endpoint } from "@keelson/netrules";
import type { Clock, DatagramPeer, Datagrams, DatagramSocket, Timer } from "@keelson/ports";
import { udpClientsMax, udpIdleMs } from "../limits.ts";
import { addressText, type Frontend } from "./frontends.ts";
import { EndpointChoice } from "./endpoint-choice.ts";

type Client = { readonly endpoint: Endpoint; readonly socket: Promise<DatagramSocket | undefined>; timer: Timer };

export class UdpProxy {
  readonly #world: { readonly clock: Clock; readonly datagrams: Datagrams };
  readonly #choice = new EndpointChoice();
  readonly #clients = new Map<string, Client>();
  #frontend: Frontend;
  #socket: DatagramSocket | undefined;

  constructor(world: { readonly clock: Clock; readonly datagrams: Datagrams }, frontend: Frontend) {
    this.#world = world;
    this.#frontend = frontend;
  }

  async open(): Promise<void> {
    this.#socket = await this.#world.datagrams.open(this.#frontend.address, (bytes, from) => {
      if (this.#frontend.lets(from.address)) void this.#send(bytes, from);
    });
  }

  /** Sets the endpoints. Clients of a removed endpoint move to one of these. */
  setFrontend(frontend: Frontend): void {
    this.#frontend = frontend;
    const kept = new Set(frontend.endpoints.map(({ address, port }) => addressText(address, port)));
    for (const [id, { endpoint }] of this.#clients)
      if (!kept.has(addressText(endpoint.address, endpoint.port))) this.#forget(id);
  }

  stopListening(): void {
    for (const id of this.#clients.keys()) this.#forget(id);
    void this.#socket?.close();
  }

  async #send(bytes: Uint8Array, from: DatagramPeer): Promise<void> {
    const id = addressText(from.address, from.port);
    const client = this.#clients.get(id) ?? this.#add(id, from);
    if (client === undefined) return;
    client.timer.cancel();
    client.timer = this.#world.clock.after(udpIdleMs, () => this.#forget(id));
    (await client.socket)?.send(bytes, client.endpoint);
  }

  /** Undefined if there are too many clients. */
  #add(id: string, from: DatagramPeer): Client | undefined {
    const { clock, datagrams } = this.#world;
    const [endpoint] = this.#choice.order(this.#frontend, from.address, clock.monoMs());
    if (endpoint === undefined || this.#clients.size >= udpClientsMax) return undefined;
    this.#choice.took(this.#frontend, from.address, { endpoint, nowMs: clock.monoMs() });
    const any = endpoint.address.includes(":") ? "[::]:0" : "0.0.0.0:0";
    const socket = datagrams
      .open(any, (answer, sender) => {
        if (sender.address === endpoint.address && sender.port === endpoint.port) this.#socket?.send(answer, from);
      })
      .catch((error: unknown) => {
        if (!(error instanceof AppError)) throw error;
        return undefined; // no descriptor left: the datagram is lost
      });
    const client = { endpoint, socket, timer: clock.after(udpIdleMs, () => this.#forget(id)) };
    this.#clients.set(id, client);
    return client;
  }

  #forget(id: string): void {
    const client = this.#clients.get(id);
    this.#clients.delete(id);
    client?.timer.cancel();
    void client?.socket.then((socket) => socket?.close());
  }
}
