// Copies bytes between two connections until both are closed, with backpressure in both directions.
import { AppError } from "@keelson/base";
import type { ByteStream, Clock } from "@keelson/ports";
import { Linger } from "./linger.ts";

/** Resolves once both connections are closed, whichever ended or failed first. */
export function relay(client: ByteStream, server: ByteStream, clock: Clock): Promise<void> {
  const linger = new Linger(client, server);
  const directions = [copy(client, server, () => server.drained()), copy(server, client, () => linger.clientDrained())];
  return linger.finished(directions, clock);
}

async function copy(from: ByteStream, to: ByteStream, drained: () => Promise<void>): Promise<void> {
  try {
    for await (const chunk of from.incoming) if (!to.write(chunk)) await drained();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
  }
  // Also after a failure: data received before it must still be delivered.
  to.end();
}
