// Gathers what the kubelet reports in its Node.
import type { Machine, NodeDescription } from "@keelson/pods";
import type { criv1 } from "@keelson/wire/external";
import type { KubeletConfig } from "../config.ts";
import { nodeImagesMax } from "../limits.ts";
import type { NodeParts } from "./node-parts.ts";

type NodeState = Pick<NodeDescription, "name" | "addresses" | "otherAddresses" | "machine" | "health"> & {
  readonly parts: NodeParts | undefined;
  /** `host:port` of the kubelet API, if it is served. */
  readonly apiAddress: string | undefined;
  readonly images: readonly criv1.Image[];
};

export async function describeNode(
  config: KubeletConfig,
  { parts, apiAddress = "", images, ...state }: NodeState,
): Promise<NodeDescription> {
  const { capacity, labels, podCidr, podsMax, providerId, taints, unschedulable } = config;
  return {
    ...state,
    podsMax,
    capacity: { ...(await parts?.capacity()), ...capacity },
    devices: await parts?.devices.counts(),
    thresholds: parts?.thresholds ?? {},
    reserved: config.resources?.reserved,
    labels,
    taints,
    podCidr,
    localVolumes: parts?.localVolumes,
    providerId,
    externalCloud: config.hasCloudProvider ? { nodeIps: config.nodeIps } : undefined,
    unschedulable,
    pressure: parts?.pressure() ?? { memory: false, disk: false },
    port: Number(/:(\d+)$/.exec(apiAddress)?.[1] ?? 0),
    images: images
      .slice(0, nodeImagesMax)
      .map(({ repoTags, repoDigests, size }) => ({ names: [...repoDigests, ...repoTags], sizeBytes: size })),
  };
}

export function nodeNameOf({ nodeName }: KubeletConfig, { hostname }: Machine): string {
  return nodeName ?? hostname.toLowerCase();
}
