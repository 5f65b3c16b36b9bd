// DNS over TCP, for responses that do not fit in a datagram. The queries of a connection are answered in order, and
// idle connections are closed.
import { StreamReader, withLength } from "@keelson/dns";
import { AppError } from "@keelson/base";
import type { ByteStream, Clock, Timer } from "@keelson/ports";
import { idleClientMs } from "./limits.ts";

export type Answer = (query: Uint8Array) => Uint8Array | Promise<Uint8Array> | undefined;

/** Resolves when the connection is over. */
export async function serveStream(stream: ByteStream, clock: Clock, answer: Answer): Promise<void> {
  const reader = new StreamReader();
  let idleTimer: Timer = clock.after(idleClientMs, () => stream.cut());
  try {
    for await (const chunk of stream.incoming) {
      for (const query of reader.push(chunk)) {
        idleTimer.cancel();
        idleTimer = clock.after(idleClientMs, () => stream.cut());
        const answered = await answer(query);
        if (answered !== undefined && !stream.write(withLength(answered))) await stream.drained();
      }
    }
    stream.end();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
  } finally {
    idleTimer.cancel();
  }
}
