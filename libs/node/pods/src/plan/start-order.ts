// Containers start in the order of the spec, as in upstream's kubelet: one that is pulling its image or running its
// postStart hook holds back those after it. Service meshes rely on this to have their proxy up before the application.
import type { Container } from "@keelson/api";
import { imageState, postStartState, type PodMemory } from "../memory.ts";
import { runningContainer, type RuntimePod } from "../runtime-view.ts";

type Known = { readonly memory: PodMemory; readonly runtime: RuntimePod };

/** Whether the container's start is still under way after these actions. A container in a backoff holds nothing back. */
export function holdsLaterContainers(
  { memory, runtime }: Known,
  container: Container,
  actions: readonly { readonly kind: string }[],
): boolean {
  const running = runningContainer(runtime, container.name);
  if (running !== undefined) return postStartState(memory, running) === "running";
  const isPulling = imageState(memory, container)?.kind === "pulling";
  const hasHook = container.lifecycle?.postStart !== undefined;
  return isPulling || actions.some(({ kind }) => kind === "pull" || (kind === "start" && hasHook));
}
