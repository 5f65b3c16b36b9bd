// Copies bytes between two connections until both are closed, with backpressure in both directions.
import { AppError } from "@keelson/base";
import type { ByteStream, Clock } from "@keelson/ports";

/** After one side has finished or disconnected, the other has this long to finish. */
export const lingerMs = 10_000;

/** Resolves once both connections are closed, whichever ended or failed first. */
export async function relay(a: ByteStream, b: ByteStream, clock: Clock): Promise<void> {
  const cut = (): void => {
    a.cut();
    b.cut();
  };
  const both = [copy(a, b), copy(b, a)];
  await Promise.race(both);
  const timer = clock.after(lingerMs, cut);
  await Promise.all(both);
  timer.cancel();
}

async function copy(from: ByteStream, to: ByteStream): Promise<void> {
  try {
    for await (const chunk of from.incoming) if (!to.write(chunk)) await to.drained();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
  }
  // Also after a failure: data received before it must still be delivered.
  to.end();
}
