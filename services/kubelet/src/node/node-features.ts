// Finds out what a real node's kernel and runtime support.
import { text } from "@keelson/base";
import { mountsImages, type NodeFeatures } from "@keelson/pods";
import type { Clock, FileTree } from "@keelson/ports";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { featuresFreshMs } from "../limits.ts";

type World = { readonly clock: Clock; readonly files: FileTree; readonly runtime: RuntimeClient };

/** The answer is cached briefly, since the runtime can be upgraded under a running kubelet. Rejects if it is down. */
export function nodeFeatures(world: World): () => Promise<NodeFeatures> {
  let known: { readonly features: NodeFeatures; readonly untilMs: number } | undefined;
  return async () => {
    if (known === undefined || known.untilMs <= world.clock.monoMs())
      known = { features: await detect(world), untilMs: world.clock.monoMs() + featuresFreshMs };
    return known.features;
  };
}

async function detect({ files, runtime }: World): Promise<NodeFeatures> {
  const [{ runtimeName, runtimeVersion }, status] = await Promise.all([runtime.version(), runtime.status()]);
  const enabled = "/sys/module/apparmor/parameters/enabled";
  const hasModule = (await files.look(enabled)) !== undefined && text(await files.read(enabled)).startsWith("Y");
  const defaultHandler = status.runtimeHandlers.find(({ name }) => name === "");
  return {
    appArmor: hasModule && (await files.look("/sys/kernel/security/apparmor")) !== undefined,
    imageVolumes: mountsImages({ name: runtimeName, version: runtimeVersion }),
    recursiveReadOnlyMounts: defaultHandler?.features?.recursiveReadOnlyMounts === true,
    supplementalGroupsPolicy: status.features?.supplementalGroupsPolicy === true,
    userNamespaceHandlers: status.runtimeHandlers
      .filter(({ features }) => features?.userNamespaces)
      .map(({ name }) => name),
    needsLogDirectory: runtimeName !== "containerd",
  };
}
