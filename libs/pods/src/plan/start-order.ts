// A container's postStart hook holds back the containers after it, as in upstream's kubelet, which starts them one by
// one. Service meshes rely on this to have their proxy up before the application.
import type { Container } from "@keelson/api";
import { imageState, postStartState, type PodMemory } from "../memory.ts";
import { runningContainer, type RuntimePod } from "../runtime-view.ts";

type Known = { readonly memory: PodMemory; readonly runtime: RuntimePod };

/** Whether the container's hook is running or about to. A container in a backoff holds nothing back. */
export function holdsLaterContainers(
  { memory, runtime }: Known,
  container: Container,
  actions: readonly { readonly kind: string }[],
): boolean {
  if (container.lifecycle?.postStart === undefined) return false;
  const running = runningContainer(runtime, container.name);
  if (running !== undefined) return postStartState(memory, running) !== undefined;
  const isPulling = imageState(memory, container)?.kind === "pulling";
  return isPulling || actions.some(({ kind }) => kind === "pull" || kind === "start");
}
