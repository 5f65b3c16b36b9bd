// Many requests, a few at a time.
import type { Answer } from "./client.ts";

/** Throws at the first that is refused. */
export async function repeat(count: number, send: (index: number) => Promise<Answer>, inFlight = 32): Promise<void> {
  let next = 0;
  const one = async (): Promise<void> => {
    while (next < count) {
      const { status, body } = await send(next++);
      if (status >= 300) throw new Error(`${status}: ${String(body)}`);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, one));
}
