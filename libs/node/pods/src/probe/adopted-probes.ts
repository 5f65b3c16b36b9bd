// Recovers probe results and in-place resizes from the pod's status, so that a kubelet restart changes nothing for
// running containers.
import type { Pod } from "@keelson/api";
import { containerResized, probed, type PodMemory } from "../memory.ts";
import { reportedResourcesText } from "../resources/resize.ts";
import { runningContainer, type RuntimePod } from "../runtime-view.ts";

/** Only a status that describes the very run that the runtime has is used. */
export function adoptedProbes(memory: PodMemory, pod: Pod, runtime: RuntimePod): PodMemory {
  const { status } = pod;
  const reported = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return reported.reduce((known, { name, containerID = "", ready, started, resources = {} }) => {
    const id = runningContainer(runtime, name)?.id;
    if (id === undefined || !containerID.endsWith(`://${id}`)) return known;
    const withProbes = probed(known, id, { ready, started });
    const applied = reportedResourcesText(resources, pod);
    return applied === undefined ? withProbes : containerResized(withProbes, { id, name }, applied);
  }, memory);
}
