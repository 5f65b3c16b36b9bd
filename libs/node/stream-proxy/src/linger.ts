// Decides how long a relayed connection stays open after one of its two sides has finished.
import type { ByteStream, Clock } from "@keelson/ports";

/** After one side has finished or disconnected, the server has this long to finish. */
export const lingerMs = 10_000;
/**
 * After that, the client has this long to read the rest and close. Megabytes can still be in socket buffers, and closing
 * the socket would discard them at the client's next ping.
 */
export const slowClientMs = 4 * 60 * 60_000;

export class Linger {
  readonly #client: ByteStream;
  readonly #server: ByteStream;
  #isWaitingForClient = false;

  constructor(client: ByteStream, server: ByteStream) {
    this.#client = client;
    this.#server = server;
  }

  /** Waits until the client accepts more of the server's output. The server is not cut meanwhile. */
  async clientDrained(): Promise<void> {
    this.#isWaitingForClient = true;
    await this.#client.drained();
    this.#isWaitingForClient = false;
  }

  /** Resolves once both directions have been read to their end, and cuts a side that takes too long. */
  async finished(directions: readonly Promise<void>[], clock: Clock): Promise<void> {
    await Promise.race(directions);
    const cutServer = (): void => {
      if (this.#isWaitingForClient) serverTimer = clock.after(lingerMs, cutServer);
      else this.#server.cut();
    };
    let serverTimer = clock.after(lingerMs, cutServer);
    const clientTimer = clock.after(slowClientMs, () => this.#client.cut());
    try {
      await Promise.all(directions);
    } finally {
      serverTimer.cancel();
      clientTimer.cancel();
    }
  }
}
