// What a node's kernel and runtime can enforce, and the rejection of pods that ask for more. Reasons and messages are
// upstream's.
import type { Pod } from "@keelson/api";
import { appArmorProfile } from "../config/security-profiles.ts";
import type { Verdict } from "../memory.ts";
import { initContainers, mainContainers } from "../pod-spec.ts";

export type NodeFeatures = {
  readonly appArmor: boolean;
  readonly imageVolumes: boolean;
  readonly recursiveReadOnlyMounts: boolean;
  readonly supplementalGroupsPolicy: boolean;
  /** The runtime handlers that have user namespaces; the default one has the empty name. */
  readonly userNamespaceHandlers?: readonly string[];
  /** The runtime does not create a container's log directory, as containerd does. */
  readonly needsLogDirectory?: boolean;
};

/** Undefined if the node can run the pod as specified. */
export function featureVerdict(pod: Pod, features: NodeFeatures): Verdict | undefined {
  if ((pod.spec?.os?.name ?? "linux") !== "linux")
    return rejection("PodOSNotSupported", "Failed to admit pod as the OS field doesn't match node OS");
  const needsAppArmor = [...initContainers(pod), ...mainContainers(pod)].some(
    (container) => (appArmorProfile(pod, container)?.type ?? "Unconfined") !== "Unconfined",
  );
  if (needsAppArmor && !features.appArmor)
    return rejection("AppArmor", "Cannot enforce AppArmor: AppArmor is not enabled on the host");
  if (pod.spec?.securityContext?.supplementalGroupsPolicy === "Strict" && !features.supplementalGroupsPolicy)
    return rejection(
      "SupplementalGroupsPolicyNotSupported",
      "SupplementalGroupsPolicy=Strict is not supported in this node",
    );
  return undefined;
}

/** CRI has no feature flag for image volumes. A runtime that is not known to lack them is asked, and may refuse. */
export function mountsImages(runtime: { readonly name: string; readonly version: string }): boolean {
  if (runtime.name === "docker") return false;
  const since = ({ containerd: 2_001, "cri-o": 1_031 } as Readonly<Record<string, number>>)[runtime.name] ?? 0;
  const [, major = "0", minor = "0"] = /(\d+)\.(\d+)/.exec(runtime.version) ?? [];
  return Number(major) * 1_000 + Number(minor) >= since;
}

function rejection(reason: string, message: string): Verdict {
  return { reason, message: `Pod was rejected: ${message}`, told: message };
}
