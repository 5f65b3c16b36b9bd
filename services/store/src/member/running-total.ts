// A counter that mirrors a total kept elsewhere, read when metrics are collected.
import type { Metrics } from "@keelson/ports";

/** `read` must never decrease. */
export function countTotal(metrics: Metrics, name: string, help: string, read: () => number): void {
  const counter = metrics.counter(name, help);
  let counted = 0;
  metrics.onCollect(() => {
    const total = read();
    counter.add(total - counted);
    counted = total;
  });
}
