// The cloud node controller: gives a new Node its provider ID, addresses and topology labels, and then removes the
// taint with which its kubelet registered. Afterwards it keeps the addresses current.
import { cloudNode, isSameAddress, jsonEqual, type Node, type NodeAddress, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { CloudProvider, Instance } from "../provider.ts";
import { type CloudController, type CloudWorld, recorderOf, write } from "./cloud-controller.ts";

const name = "cloud-node-controller";
const type = resources.nodes;

export type NodeOptions = {
  /** Each duty has its own loop and workers, so that updates of many nodes do not delay a new one. */
  readonly duty: "initialize" | "update";
  readonly workers: number | undefined;
  readonly updateEveryMs: number;
};

export function nodeController(world: CloudWorld, provider: CloudProvider, options: NodeOptions): CloudController {
  const { duty, workers, updateEveryMs } = options;
  const isOurs = (node: Node): boolean => (isUninitialized(node) || hasNoProviderId(node)) === (duty === "initialize");
  const nodes = world.informers.of(type);
  const record = recorderOf(world, type, name);
  const initialize = async (node: Node, instance: Instance): Promise<void> => {
    const taints = node.spec?.taints?.filter(({ key }) => key !== cloudNode.uninitializedTaint) ?? [];
    const spec = {
      providerID: node.spec?.providerID ?? instance.providerId,
      taints: taints.length === 0 ? null : taints,
    };
    const patch = { metadata: { labels: { ...labelsOf(instance), ...node.metadata.labels } }, spec };
    await write(world, type, node, { patch, why: `the node's machine is ${instance.providerId}` });
    record(node, "Normal", "Synced", "Node synced successfully");
  };
  return {
    name,
    workers,
    watch: (enqueue) => [
      nodes.onChange(({ key, object, previous }) => {
        if (object === undefined || !isOurs(object)) return;
        const isNew = previous === undefined || !isOurs(previous);
        if (isNew || isUninitialized(object) || providedIps(object) !== providedIps(previous)) enqueue(key);
      }),
    ],
    reconcile: async (key) => {
      let node = nodes.get(key);
      if (node === undefined || !isOurs(node) || !(hasNoProviderId(node) || belongsTo(provider, node)))
        return undefined;
      const instance = await provider.instanceOf(node);
      if (instance === undefined && isUninitialized(node))
        throw new AppError("cloud.not-found", `the cloud provider ${provider.name} has no machine for this node`);
      if (instance === undefined) return updateEveryMs;
      const addresses = addressesOf(node, instance);
      // The addresses go first: pods may be scheduled as soon as the taint is gone.
      if (addresses.length > 0 && !jsonEqual(addresses, node.status?.addresses)) {
        const why = "the node's addresses differ from its machine's";
        node = await write(world, type, node, { patch: { status: { addresses } }, why, subresource: "status" });
      }
      if (duty === "initialize") await initialize(node, instance);
      return updateEveryMs;
    },
    onFailure: (key, message) => record(nodes.get(key), "Warning", "SyncFailed", message),
  };
}

export function belongsTo(provider: CloudProvider, { spec }: Node): boolean {
  return spec?.providerID?.startsWith(`${provider.name}://`) === true;
}

function hasNoProviderId({ spec }: Node): boolean {
  return (spec?.providerID ?? "") === "";
}

function isUninitialized({ spec }: Node): boolean {
  return spec?.taints?.some(({ key }) => key === cloudNode.uninitializedTaint) === true;
}

function providedIps({ metadata }: Node): string | undefined {
  return metadata.annotations?.[cloudNode.providedIpAnnotation];
}

function labelsOf({ instanceType, region, zone }: Instance): Readonly<Record<string, string | undefined>> {
  return {
    "node.kubernetes.io/instance-type": instanceType,
    "topology.kubernetes.io/region": region,
    "topology.kubernetes.io/zone": zone,
  };
}

/**
 * The kubelet's `--node-ip` selects among the machine's addresses of its type, and comes first. Throws AppError
 * `cloud.not-found` if the machine does not have it.
 */
function addressesOf(node: Node, { addresses }: Instance): readonly NodeAddress[] {
  if (addresses.length === 0) return [];
  const chosen = (providedIps(node)?.split(",") ?? []).flatMap((ip) => {
    const found = addresses.filter(({ address }) => isSameAddress(address, ip));
    if (found.length === 0)
      throw new AppError("cloud.not-found", `--node-ip ${ip} is not an address of the node's machine`);
    return found;
  });
  const all = [...chosen, ...addresses.filter((one) => !chosen.some((other) => other.type === one.type))];
  const isHostname = (one: NodeAddress): boolean => one.type === "Hostname";
  return all.some(isHostname) ? all : [...all, ...(node.status?.addresses?.filter(isHostname) ?? [])];
}
