// The restart backoff (CrashLoopBackOff). A container that the kubelet stopped itself (failed liveness probe, lost
// sandbox) restarts immediately unless its previous run also exited recently, as upstream.
import { crashBackoffResetMs } from "./limits.ts";
import { exitMs, type PodMemory } from "./memory.ts";
import type { RuntimePod } from "./runtime-view.ts";

type Known = { readonly memory: PodMemory; readonly runtime: Pick<RuntimePod, "containers"> };

/** The exit time from which the backoff is measured; undefined if there is none. */
export function countedEndMs({ memory, runtime }: Known, container: string): number | undefined {
  const [newest, before] = runtime.containers.filter(({ name }) => name === container);
  const counted = newest !== undefined && memory.restarting.has(newest.id) ? before : newest;
  return counted?.phase === "exited" ? exitMs(memory, counted) : undefined;
}

/** When the container may run again; 0: at any time. */
export function restartAtMs(known: Known, container: string): number {
  const endedMs = countedEndMs(known, container);
  const wait = known.memory.restarts.get(container);
  if (endedMs === undefined || wait === undefined || endedMs - wait.finishedMs > crashBackoffResetMs) return 0;
  return endedMs + wait.delayMs;
}
