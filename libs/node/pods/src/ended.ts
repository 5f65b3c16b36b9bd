// Decides whether an exited container stays terminated.
import type { Container, Pod } from "@keelson/api";
import type { PodMemory } from "./memory.ts";
import { restartsAfter } from "./pod-spec.ts";
import type { RuntimeContainer } from "./runtime-view.ts";

/** True if the container exited and will not run again. One stopped for a restart runs again whatever its exit code. */
export function isPermanentlyTerminated(
  { pod, memory }: { readonly pod: Pod; readonly memory: PodMemory },
  container: Container,
  run: RuntimeContainer | undefined,
): boolean {
  if (run?.phase !== "exited" || memory.restarting.has(run.id)) return false;
  return !restartsAfter(pod, container, run.exitCode);
}
