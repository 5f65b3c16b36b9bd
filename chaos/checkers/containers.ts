// Checks that a fault does not disturb unrelated containers: the same ones run before and after, without restarts.
import type { Pod } from "@keelson/api";

/** Container ids and restarts by pod. */
export type Running = ReadonlyMap<string, string>;

export function runningOf(pods: ReadonlyMap<string, Pod>): Running {
  return new Map(
    [...pods].map(([name, { status }]) => [
      name,
      (status?.containerStatuses ?? [])
        .map(({ containerID, restartCount, state }) => {
          const how = state?.running === undefined ? "not running" : "running";
          return `${containerID ?? "no container"} ${how}, ${restartCount} restarts`;
        })
        .join("; "),
    ]),
  );
}

/** Pods that were there before and are not as they were. */
export function disturbed(before: Running, after: Running): readonly string[] {
  return [...before]
    .filter(([pod, containers]) => after.get(pod) !== containers)
    .map(([pod, containers]) => `${pod}: ${containers} before, ${after.get(pod) ?? "gone"} now`);
}
