// What the commands and the agent read in a Node.
import { isIPv4 } from "node:net";
import type { Node, NodeCondition } from "@keelson/api";

/** Machines know each other by their IPv4 addresses. */
export function machineAddressOf(node: Node): string | undefined {
  return internalIps(node).find((address) => isIPv4(address));
}

export function internalIps({ status }: Node): readonly string[] {
  return (status?.addresses ?? []).flatMap(({ type, address }) => (type === "InternalIP" ? [address] : []));
}

export function readyCondition({ status }: Node): NodeCondition | undefined {
  return status?.conditions?.find(({ type }) => type === "Ready");
}

export function isReady(node: Node): boolean {
  return readyCondition(node)?.status === "True";
}
