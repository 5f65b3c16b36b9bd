// What the Nodes and the machines' own reports say. A worker can write anything into its report, so what it reports is
// always attributed to it.
import { listed } from "../text.ts";
import { holdMs, linkReportAgeMs } from "./limits.ts";
import type { ClusterProblem, Condition } from "./problem.ts";
import { machineDownMessage } from "./store-conditions.ts";

/** What one of a machine's own checks has found. */
export type ReportedProblem = Pick<Condition, "check" | "message" | "remedy"> & {
  /** For NodeUnreachable: the nodes that the machine cannot reach. */
  readonly nodes?: readonly string[];
};

/** A Node, or a machine that has only a store member. */
export type MachineFacts = {
  readonly name: string;
  readonly isWorker: boolean;
  /** `silent`: its kubelet does not report. `stopped`: its agent has said that it stops. */
  readonly state: "ready" | "unready" | "silent" | "stopped";
  /** For how long it has been in that state, if that is known. */
  readonly lastedMs?: number | undefined;
  /** For how long a silent kubelet had not reported before that, if no other node noticed its loss earlier. */
  readonly unnoticedMs?: number | undefined;
  /** Whether the cluster has cut off the pods that must not run twice. */
  readonly isFenced: boolean;
  /** Undefined if it has no current report. */
  readonly report: { readonly notReady: readonly string[]; readonly problems: readonly ReportedProblem[] } | undefined;
};

/** What is known of the machines besides their own facts. */
export type MachinesContext = {
  /** The voters that answer, whose machines are therefore up. */
  readonly upVoters: ReadonlySet<string>;
  /** The voters that have a condition of the store. */
  readonly downVoters: ReadonlySet<string>;
  /** The machines that have the problem MachineDown. */
  readonly downMachines: ReadonlySet<string>;
  readonly remedyForMachine: (name: string) => string;
};

/** Every control plane reports these, and they are one problem. */
const clusterWideChecks: ReadonlySet<string> = new Set(["Backup", "StoreAlarm", "Rollout"]);
/** These rest on the members and the Nodes, and not on a report. */
const observedChecks: ReadonlySet<string> = new Set([
  "Quorum",
  "QuorumAtRisk",
  "MachineDown",
  "MemberDown",
  "NodeNotReady",
  "NodeFenced",
  "Notifications",
]);

/** The conditions of all machines. */
export function machineConditions(machines: readonly MachineFacts[], context: MachinesContext): readonly Condition[] {
  const reporting = machines.filter((machine) => isReporting(machine, context));
  const reachable = new Set(machines.filter((machine) => !isSilent(machine, context)).map(({ name }) => name));
  return [
    ...machines.flatMap((machine) => stateConditions(machine, context)),
    ...machines.filter(({ isFenced }) => isFenced).map(fenceCondition),
    ...reporting.flatMap((machine) => [...processConditions(machine, context), ...reportedConditions(machine)]),
    ...unreachableNodes(reporting).filter(({ object }) => reachable.has(object)),
  ];
}

/** Whether a problem comes from the report of a machine that cannot update it now. */
export function isFromStaleReport(
  { check, machines: involved }: ClusterProblem,
  machines: readonly MachineFacts[],
  context: MachinesContext,
): boolean {
  if (observedChecks.has(check) || check === "NodeUnreachable") return false;
  return machines.some((machine) => involved.includes(machine.name) && !isReporting(machine, context));
}

/** A machine that is back counts at once, though its problem stays open until that is confirmed. */
function isSilent({ name, state }: MachineFacts, { downMachines, downVoters }: MachinesContext): boolean {
  return state === "silent" || state === "stopped" || (downMachines.has(name) && downVoters.has(name));
}

function isReporting(machine: MachineFacts, context: MachinesContext): boolean {
  return machine.report !== undefined && !isSilent(machine, context);
}

function stateConditions(machine: MachineFacts, context: MachinesContext): readonly Condition[] {
  const { name, state, lastedMs, unnoticedMs = 0 } = machine;
  if (state === "ready") return [];
  const common = { object: name, machines: [name], lastedMs };
  if (state === "unready" || context.upVoters.has(name)) {
    const remedy = `Run keelson status on ${name}, and ask for the cause:\n    keelson why node/${name}`;
    const hold = state === "silent" ? holdMs.silentKubelet : holdMs.unreadyNode;
    return [{ ...common, check: "NodeNotReady", message: `the node ${name} is not ready`, remedy, holdMs: hold }];
  }
  const down = { ...common, check: "MachineDown", remedy: context.remedyForMachine(name) };
  if (state === "silent")
    return [{ ...down, message: machineDownMessage(name), holdMs: 0, lastedMs: (lastedMs ?? 0) + unnoticedMs }];
  return [{ ...down, message: `Keelson is stopped on the machine ${name}`, holdMs: holdMs.stoppedAgent }];
}

function fenceCondition({ name }: MachineFacts): Condition {
  return {
    check: "NodeFenced",
    object: name,
    message: `the node ${name} is fenced, and its pods that must not run twice are replaced`,
    remedy: "The fence ends by itself when the node is back, or when its Node is deleted.",
    machines: [name],
    holdMs: 0,
  };
}

function processConditions({ name, report }: MachineFacts, { downVoters }: MachinesContext): readonly Condition[] {
  const notReady = (report?.notReady ?? []).filter((process) => !(downVoters.has(name) && /^store\b/.test(process)));
  if (notReady.length === 0) return [];
  const isHalted = notReady.some((process) => /\((?:stopped|paused)\)$/.test(process));
  return [
    {
      check: "ProcessDown",
      object: name,
      message: `${name} has processes that are not ready: ${listed(notReady, 8)}`,
      remedy: `Run keelson status on ${name}, and read their logs. keelson start or keelson resume brings back one that was stopped or paused.`,
      machines: [name],
      holdMs: isHalted ? holdMs.haltedProcess : holdMs.unreadyProcess,
    },
  ];
}

/** The machine has already waited until it was sure of each. */
function reportedConditions({ name, isWorker, report }: MachineFacts): readonly Condition[] {
  const problems = (report?.problems ?? []).filter(({ nodes }) => nodes === undefined);
  const byCheck = Map.groupBy(problems, ({ check }) =>
    /^[A-Za-z]+$/.test(check) && !observedChecks.has(check) ? check : "Other",
  );
  return [...byCheck].map(([check, alike]) => {
    const isClusterWide = !isWorker && clusterWideChecks.has(check);
    const message = alike.map((one) => one.message).join("; ");
    return {
      check,
      object: isClusterWide ? "" : name,
      message: isClusterWide ? message : `${name}: ${message}`,
      remedy: [...new Set(alike.map(({ remedy }) => remedy))].join("\n"),
      machines: [name],
      holdMs: check === "Backup" ? holdMs.backup : 0,
    };
  });
}

function unreachableNodes(reporting: readonly MachineFacts[]): readonly Condition[] {
  const links = reporting.flatMap(({ name, report }) =>
    (report?.problems ?? []).flatMap(({ nodes = [] }) => nodes.map((to) => ({ from: name, to }))),
  );
  return [...Map.groupBy(links, ({ to }) => to)].map(([name, toIt]) => ({
    check: "NodeUnreachable",
    object: name,
    message: `the node ${name} cannot be reached from ${listed(toIt.map(({ from }) => from).toSorted())}`,
    remedy: "Check that the machine is up, and that the network and the firewalls between them pass pod traffic.",
    // If a single machine misses it, the fault is in the link between the two, and both directions are one incident.
    machines: [name, ...(toIt.length === 1 ? toIt.map(({ from }) => from) : [])],
    holdMs: holdMs.unreachableNode,
    lastedMs: linkReportAgeMs,
  }));
}
