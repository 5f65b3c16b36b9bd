// A TCP relay to one loopback port that can discard what either side sends, for tests of lost requests and responses.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

type Direction = "requests" | "responses";

export class LossyRelay {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #loss: { readonly direction: Direction; readonly happened: () => void } | undefined;

  private constructor(port: number) {
    this.#server = createServer({ noDelay: true }, (client) => {
      const server = connect({ host: "127.0.0.1", port, noDelay: true });
      this.#forward(client, server, "requests");
      this.#forward(server, client, "responses");
    });
  }

  static async start(endpoint: string): Promise<LossyRelay> {
    const relay = new LossyRelay(Number(endpoint.split(":").at(-1)));
    await once(relay.#server.listen(0, "127.0.0.1"), "listening");
    return relay;
  }

  get endpoint(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Discards everything in this direction until `reset`. Resolves when the first bytes are lost. */
  lose(direction: Direction): Promise<void> {
    return new Promise((happened) => (this.#loss = { direction, happened }));
  }

  /** Breaks the current connections. New ones lose nothing. */
  reset(): void {
    this.#loss = undefined;
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.#server.close();
    this.reset();
  }

  #forward(from: Socket, to: Socket, direction: Direction): void {
    this.#sockets.add(from);
    from.on("data", (bytes) => (this.#loss?.direction === direction ? this.#loss.happened() : to.write(bytes)));
    from.on("error", () => to.destroy());
    from.on("close", () => {
      this.#sockets.delete(from);
      to.destroy();
    });
  }
}
