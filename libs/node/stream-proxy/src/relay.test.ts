// Proves that a slow client gets all of a server's output, and that a side that never finishes is still cut.
import type { ByteStream } from "@keelson/ports";
import { createVirtualClock, type VirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { lingerMs, slowClientMs } from "./linger.ts";
import { relay } from "./relay.ts";

/** One side of the relay. It sends `chunks`, then nothing until it is closed or cut. */
class Peer implements ByteStream {
  readonly received: number[] = [];
  readonly incoming: AsyncIterable<Uint8Array>;
  readonly #closed = Promise.withResolvers<void>();
  /** Writes wait for this. */
  reading = Promise.resolve();
  isCut = false;

  constructor(chunks: readonly number[] = []) {
    this.incoming = this.#send(chunks);
  }

  async *#send(chunks: readonly number[]): AsyncGenerator<Uint8Array> {
    for (const chunk of chunks) if (!this.isCut) yield Uint8Array.of(chunk);
    await this.#closed.promise;
  }

  write(bytes: Uint8Array): boolean {
    if (!this.isCut) this.received.push(...bytes);
    return false;
  }

  drained(): Promise<void> {
    return this.reading;
  }

  end(): void {}

  close(): void {
    this.#closed.resolve();
  }

  cut(): void {
    this.isCut = true;
    this.close();
  }
}

const newClock = (): VirtualClock => createVirtualClock(() => new Promise((resolve) => void setImmediate(resolve)));

test("a client stays connected long after the server has finished, but not for ever", async () => {
  const [client, server, clock] = [new Peer(), new Peer([1, 2]), newClock()];
  const relayed = relay(client, server, clock);
  server.close();
  await clock.advance(slowClientMs - 1);
  expect([client.isCut, server.isCut]).toEqual([false, true]);
  await clock.advance(1);
  await relayed;
  expect(client.isCut).toBe(true);
});

test("a client that has finished sending and reads slowly gets everything", async () => {
  const [client, server, clock] = [new Peer(), new Peer([1, 2, 3]), newClock()];
  client.reading = new Promise((resolve) => void clock.after(6.5 * lingerMs, resolve));
  const relayed = relay(client, server, clock);
  client.close();
  await clock.advance(7 * lingerMs);
  await relayed;
  expect(client.received).toEqual([1, 2, 3]);
  expect(server.isCut).toBe(true);
});
