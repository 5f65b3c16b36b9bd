// Assembles a kubelet's NodeFence from the ports of its process.
import { type Node, resources } from "@keelson/api";
import { createPrng, toHex } from "@keelson/base";
import type { Informers } from "@keelson/control";
import type { KubeletWorld } from "../world.ts";
import { NftKernel } from "./nft-kernel.ts";
import { NodeFence, type NodeFenceWorld } from "./node-fence.ts";

export type FenceParts = Pick<
  NodeFenceWorld,
  "cache" | "client" | "events" | "evict" | "nodeName" | "pods" | "rootDir" | "runtime"
> & {
  readonly informers: Informers;
  readonly isSimulated: boolean;
};

/** Undefined for a simulated node, unless it has a simulated kernel. */
export function createFence(world: KubeletWorld, parts: FenceParts): NodeFence | undefined {
  const { informers, isSimulated, nodeName } = parts;
  const { logger } = world.telemetry;
  const kernel = world.fenceKernel ?? (isSimulated ? undefined : new NftKernel({ ...world, logger, nodeName }));
  if (kernel === undefined) return undefined;
  return new NodeFence({
    ...world,
    ...parts,
    kernel,
    prng: createPrng(toHex(world.entropy.bytes(8))),
    bootId: world.machine.bootId,
    systemName: world.machine.systemName,
    nodes: informers.of<Node>(resources.nodes, { fieldSelector: `metadata.name=${nodeName}` }),
  });
}
