// How many published bytes the server has not read yet. The library buffers without a limit and does not say how much it holds,
// but the answer to a flush confirms everything that was sent before it.
import type { NatsConnection } from "nats";
import { natsLimits } from "./limits.ts";

export class UnconfirmedBytes {
  #bytes = 0;
  #isFlushing = false;

  get bytes(): number {
    return this.#bytes;
  }

  add(client: Pick<NatsConnection, "flush">, bytes: number): void {
    this.#bytes += bytes;
    if (this.#isFlushing || this.#bytes < natsLimits.confirmEveryBytes) return;
    this.#isFlushing = true;
    const flushed = this.#bytes;
    const settle = (): void => {
      this.#isFlushing = false;
      this.#bytes -= flushed;
      this.add(client, 0);
    };
    // A flush is rejected when the connection is lost, and the library drops its buffer then.
    client.flush().then(settle, settle);
  }
}
