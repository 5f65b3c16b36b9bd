// Recovers probe results from the pod's status, so that a kubelet restart changes nothing for running containers.
import type { Pod } from "@keelson/api";
import { probed, type PodMemory } from "../memory.ts";
import { runningContainer, type RuntimePod } from "../runtime-view.ts";

/** Only a status that describes the very run that the runtime has is used. */
export function adoptedProbes(memory: PodMemory, { status }: Pod, runtime: RuntimePod): PodMemory {
  const reported = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return reported.reduce((known, { name, containerID = "", ready, started }) => {
    const id = runningContainer(runtime, name)?.id;
    return id !== undefined && containerID.endsWith(`://${id}`) ? probed(known, id, { ready, started }) : known;
  }, memory);
}
