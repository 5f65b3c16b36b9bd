// A virtual clock whose wall time a test can set, as an operator or NTP would.
import { createVirtualClock } from "@keelson/sim";

export function createSettableClock(): ReturnType<typeof createVirtualClock> & { setBy(ms: number): void } {
  const clock = createVirtualClock(async () => {
    for (let i = 0; i < 3; i++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  let offsetMs = 0;
  return { ...clock, wallMs: () => clock.wallMs() + offsetMs, setBy: (ms) => void (offsetMs += ms) };
}
