// The machines of a rollout: the store's members, and the Nodes. A node can write anything about itself, so only the store says
// which machines have a member, and a machine proves its name when it is called.
import { isIPv4 } from "node:net";
import type { Node } from "@keelson/api";
import type { ListedMachine, Member } from "@keelson/lifecycle";
import { machinePorts } from "../listeners.ts";
import { decodeReport, reportAnnotation } from "../status/machine-report.ts";

export function listMachines(
  members: readonly Member[],
  nodes: readonly Node[],
  leaderId: string | undefined,
): readonly ListedMachine[] {
  const byName = new Map(nodes.map((node) => [node.metadata.name ?? "", node]));
  const withMembers = members.map(({ id, name, address }) => ({
    // A member has no name until it has joined.
    name: name === "" ? address : name,
    address,
    hasNode: byName.has(name),
    hasStoreMember: true,
    isStoreLeader: id === leaderId,
    remedy: remedyFor(byName.get(name)),
  }));
  const workers = [...byName]
    .filter(([name]) => !members.some((member) => member.name === name))
    .map(([name, node]) => ({
      name,
      address: addressOf(node),
      hasNode: true,
      hasStoreMember: false,
      isStoreLeader: false,
      remedy: remedyFor(node),
    }));
  return [...withMembers, ...workers];
}

/** Empty if it has none. */
function addressOf(node: Node): string {
  const ofStatus = (node.status?.addresses ?? []).flatMap(({ type, address }) =>
    type === "InternalIP" ? address : [],
  );
  return [reportOf(node)?.address ?? "", ...ofStatus].find((address) => isIPv4(address)) ?? "";
}

function remedyFor(node: Node | undefined): string {
  const check = `Run keelson status there, and allow TCP port ${machinePorts.rollout} from the control planes`;
  const isReady = node?.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True");
  if (node === undefined || isReady !== true) return check;
  return reportOf(node) === undefined ? "It publishes no report: skip it if it is not a Keelson machine" : check;
}

function reportOf(node: Node): ReturnType<typeof decodeReport> {
  return decodeReport(node.metadata.annotations?.[reportAnnotation] ?? "");
}
