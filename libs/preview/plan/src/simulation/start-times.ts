// Among pods of equal priority, the scheduler preempts the one that started last. Start times are whole seconds, and a tie is
// decided by the order in the real scheduler's memory. So each simulation breaks ties in its own way.
import type { Pod } from "@keelson/api";
import type { Prng } from "@keelson/base";

/** Returns the pod with random milliseconds in its start time. An API server writes that time as `2030-01-01T12:00:00Z`. */
export function withRandomStartFraction(pod: Pod, prng: Prng): Pod {
  const started = pod.status?.startTime;
  if (started?.length !== "2030-01-01T12:00:00Z".length) return pod;
  const milliseconds = String(prng.below(1000)).padStart(3, "0");
  return { ...pod, status: { ...pod.status, startTime: `${started.slice(0, -1)}.${milliseconds}000Z` } };
}
