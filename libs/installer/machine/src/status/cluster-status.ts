// The status of all machines, derived from their Nodes: the contract of `keelson status --all --json`. Pure.
import type { Node } from "@keelson/api";
import { controlPlaneLabel, standbyLabel } from "../api/role-labels.ts";
import type { Problem } from "../problem.ts";
import type { MachineRole } from "../settings/machine-settings.ts";
import {
  decodeReport,
  type MachineReport,
  type RelayedReport,
  reportAnnotation,
  stoppedReport,
  type StoreRole,
} from "./machine-report.ts";

export type MachineStatus = {
  readonly name: string;
  readonly role: MachineRole | "standby";
  readonly address: string | undefined;
  readonly version: string | undefined;
  /** A store-only machine has none. */
  readonly node: "Ready" | "NotReady" | "Unknown" | "None";
  /**
   * `silent`: the machine does not answer, so its last report is not shown. `none`: it publishes no report.
   * `stopped`: its agent was stopped.
   */
  readonly report: "current" | "silent" | "stopped" | "none" | "unreadable";
  readonly storeRole: StoreRole | undefined;
  /** The format of its store member's data directory, if it has reported that. */
  readonly storeDataFormat?: number | undefined;
  readonly notReady: readonly string[];
  readonly warnings: readonly string[];
  /** Those of its last report also when it is silent, since one of them may be why. */
  readonly problems?: readonly Problem[];
};

export type QuorumStatus = {
  /** Whether the store served a linearizable read. */
  readonly hasQuorum: boolean;
  readonly voters: readonly string[];
  /** Voters that are known to be up, and voters whose state is unknown. */
  readonly up: readonly string[];
  readonly unknown: readonly string[];
  readonly leader: string | undefined;
};

export type ClusterStatus = {
  readonly server: string;
  readonly machines: readonly MachineStatus[];
  readonly store: QuorumStatus;
  /** Absent if the cluster has none. `holder` is absent while no control plane reports that it has the address. */
  readonly floatingIp?: { readonly address: string; readonly holder?: string };
};

export type Observed = {
  readonly server: string;
  readonly nodes: readonly Node[];
  /** Nodes whose kubelet the API server could not reach just now. */
  readonly unreachable: ReadonlySet<string>;
  readonly hasQuorum: boolean;
};

export function clusterStatusOf({ server, nodes, unreachable, hasQuorum }: Observed): ClusterStatus {
  const ofNodes = nodes.map((node) => machineOf(node, unreachable)).toSorted(byRoleAndName);
  const controlPlanes = ofNodes.filter(({ role }) => role === "control-plane");
  // The store's own list also has members whose Node is gone.
  const witness = controlPlanes.find(isLeader) ?? controlPlanes.find(({ storeRole }) => storeRole === "follower");
  const seen = reportOf(nodes.find(({ metadata }) => metadata.name === witness?.name));
  const storeOnly = (seen?.storeMachines ?? []).map(storeOnlyMachineOf);
  const members = [...controlPlanes, ...storeOnly];
  const machines = [...ofNodes, ...storeOnly].toSorted(byRoleAndName);
  const leader = members.find(isLeader);
  const voters = seen?.store?.voters ?? controlPlanes.map(({ name }) => name);
  const votersThat = (test: (machine: MachineStatus) => boolean): readonly string[] =>
    members.filter((machine) => voters.includes(machine.name) && test(machine)).map(({ name }) => name);
  const up = votersThat(({ storeRole }) => storeRole === "leader" || storeRole === "follower");
  const unknown = votersThat(({ report }) => report === "none" || report === "unreadable");
  const store = { hasQuorum, voters, up, unknown, leader: hasQuorum ? leader?.name : undefined };
  return { server, machines, store, ...floatingIpOf(controlPlanes, nodes, hasQuorum) };
}

/** Without a quorum the reports are old, and no machine has the address. */
function floatingIpOf(
  controlPlanes: readonly MachineStatus[],
  nodes: readonly Node[],
  hasQuorum: boolean,
): Pick<ClusterStatus, "floatingIp"> {
  const states = controlPlanes.flatMap(({ name, report }) => {
    const state = reportOf(nodes.find(({ metadata }) => metadata.name === name))?.floatingIp;
    return state === undefined || report !== "current" ? [] : { name, ...state };
  });
  const held = hasQuorum ? states.find(({ isHeld }) => isHeld) : undefined;
  if (held !== undefined) return { floatingIp: { address: held.address, holder: held.name } };
  return states[0] === undefined ? {} : { floatingIp: { address: states[0].address } };
}

function isLeader({ storeRole }: MachineStatus): boolean {
  return storeRole === "leader";
}

function byRoleAndName(a: MachineStatus, b: MachineStatus): number {
  return a.role.localeCompare(b.role, "en") || a.name.localeCompare(b.name, "en", { numeric: true });
}

/** By its label, which a node cannot give itself. */
export function isControlPlane({ metadata }: Node): boolean {
  return metadata.labels?.[controlPlaneLabel] !== undefined;
}

function roleOf(node: Node): MachineStatus["role"] {
  if (isControlPlane(node)) return "control-plane";
  return node.metadata.labels?.[standbyLabel] === undefined ? "worker" : "standby";
}

function machineOf(node: Node, unreachable: ReadonlySet<string>): MachineStatus {
  const name = node.metadata.name ?? "";
  const ready = node.status?.conditions?.find(({ type }) => type === "Ready")?.status;
  const readiness = ready === "True" ? "Ready" : ready === "False" ? "NotReady" : "Unknown";
  const last = reportOf(node);
  const report = reportState(node.metadata.annotations?.[reportAnnotation], {
    isReadable: last !== undefined,
    isSilent: readiness === "Unknown" || unreachable.has(name),
  });
  const current = report === "current" ? last : undefined;
  return {
    name,
    role: roleOf(node),
    address:
      last?.address ??
      node.status?.addresses?.find(({ type, address }) => type === "InternalIP" && !address.includes(":"))?.address,
    version: last?.version,
    node: readiness,
    report,
    storeRole: roleOf(node) === "worker" ? undefined : current?.store?.role,
    storeDataFormat: roleOf(node) === "worker" ? undefined : current?.store?.dataFormat,
    notReady: current?.notReady ?? [],
    warnings: current?.warnings ?? [],
    problems: last?.problems ?? [],
  };
}

function storeOnlyMachineOf({ name, address, storeRole, report: text }: RelayedReport): MachineStatus {
  const last = decodeReport(text ?? "");
  const report = reportState(text, { isReadable: last !== undefined, isSilent: storeRole === "down" });
  const current = report === "current" ? last : undefined;
  return {
    name,
    role: "store",
    address,
    version: last?.version,
    node: "None",
    report,
    storeRole: storeRole === "down" ? undefined : storeRole,
    storeDataFormat: current?.store?.dataFormat,
    notReady: current?.notReady ?? [],
    warnings: current?.warnings ?? [],
    problems: last?.problems ?? [],
  };
}

function reportState(
  text: string | undefined,
  { isReadable, isSilent }: { readonly isReadable: boolean; readonly isSilent: boolean },
): MachineStatus["report"] {
  if (isSilent) return text === stoppedReport ? "stopped" : "silent";
  // A kubelet that runs although its agent has stopped has only just started.
  if (text === undefined || text === stoppedReport) return "none";
  return isReadable ? "current" : "unreadable";
}

function reportOf(node: Node | undefined): MachineReport | undefined {
  return decodeReport(node?.metadata.annotations?.[reportAnnotation] ?? "");
}
