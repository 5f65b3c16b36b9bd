// The nodes of a fleet: names, addresses, and how a kubelet would describe them.
import { isJsonObject, parseJson, parseQuantity } from "@keelson/api";
import { AppError, productVersion } from "@keelson/base";
import type { NodeDescription } from "@keelson/pods";
import { AddressPool, formatAddress, parseCidr } from "../runtime/addresses.ts";
import type { FleetConfig, NamedNode } from "./fleet.ts";

export type FleetNode = {
  readonly name: string;
  readonly capacity?: Readonly<Record<string, string>> | undefined;
  readonly podCidr: string;
  readonly addresses: AddressPool;
};

/** All nodes use the loopback address, as simulated nodes with kubelets do. */
export const hostIp = "127.0.0.1";

const blockSize = 256;

/** The number of nodes that a cluster CIDR has pod CIDRs for. */
export function nodesWithin(clusterCidr: string): number {
  const range = parseCidr(clusterCidr);
  return range === undefined || range.prefix > 24 ? 0 : 2 ** (24 - range.prefix);
}

/** Throws AppError `hollow.bad-nodes-file`. */
export function parseNodesFile(text: string, path: string): readonly NamedNode[] {
  const parsed = parseJson(text);
  if (parsed.ok && Array.isArray(parsed.value) && parsed.value.every(isNamedNode)) return parsed.value;
  throw new AppError("hollow.bad-nodes-file", `${path} must be a JSON list of {name, capacity}`);
}

function isNamedNode(node: unknown): node is NamedNode {
  if (!isJsonObject(node) || typeof node["name"] !== "string") return false;
  const { capacity = {} } = node;
  return (
    isJsonObject(capacity) && Object.values(capacity).every((one) => typeof one === "string" && parseQuantity(one))
  );
}

export function nodesOf({ clusterCidr, count, first, named }: FleetConfig): readonly FleetNode[] {
  const base = parseCidr(clusterCidr)?.base ?? 0;
  return Array.from({ length: count }, (_, i) => {
    const podCidr = `${formatAddress(base + (first + i - 1) * blockSize)}/24`;
    const { name = `node-${first + i}`, capacity } = named?.[first + i - 1] ?? {};
    return { name, capacity, podCidr, addresses: new AddressPool(podCidr) };
  });
}

export function descriptionOf({ name, podCidr, capacity = {} }: FleetNode, { podsMax }: FleetConfig): NodeDescription {
  return {
    name,
    addresses: [hostIp],
    machine: {
      hostname: name,
      cpus: 32,
      memoryBytes: 256 * 2 ** 30,
      architecture: "amd64",
      operatingSystem: "linux",
      kernelVersion: "",
      osImage: "simulated",
      machineId: name,
      bootId: name,
    },
    health: { name: "hollow", version: productVersion, problem: undefined },
    podsMax,
    capacity,
    labels: {},
    taints: [],
    localVolumes: undefined,
    podCidr,
    providerId: undefined,
    unschedulable: false,
    pressure: { memory: false, disk: false },
    port: 0,
    images: [],
  };
}
