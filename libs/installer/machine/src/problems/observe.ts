// One look at a cluster of machines, from what a control plane knows of the voters, the Nodes and itself. Pure.
import {
  type Condition,
  hasQuorum,
  holdMs,
  isFromStaleReport,
  machineConditions,
  type MachineFacts,
  type Observation,
  openProblems,
  type ProblemLog,
  storeConditions,
  type StoreRemedies,
  type VoterState,
} from "@keelson/findings/problems";
import { machinePorts } from "../listeners.ts";

/** What a control plane knows. */
export type Knowledge = {
  readonly voters: readonly VoterState[];
  /** Its own facts are current also when it cannot publish them. */
  readonly own: MachineFacts;
  /** Undefined while the Nodes are not known. */
  readonly machines: readonly MachineFacts[] | undefined;
  readonly nodesFailure: string | undefined;
};

const remedies: StoreRemedies = {
  machineDown: (name) =>
    `Start ${name} and its service keelson, or repair its network. If it is lost for good, join another machine under its name, or remove it:\n    keelson leave ${name}`,
  memberDown: (name) =>
    `Run keelson status on ${name}, read the log of its store, and check that TCP port ${machinePorts.storePeer} is open between the members.`,
  quorum: `Start the other machines with a store member, or repair the network (TCP port ${machinePorts.storePeer}). Only if they are lost for good, go on with the data of a control plane that is left:\n    keelson restore --force-new-cluster`,
  twoVoters: "Join a third control plane, or a store-only machine.",
};

/** These are seen without the Nodes. */
const storeChecks: ReadonlySet<string> = new Set(["Quorum", "QuorumAtRisk", "MemberDown", "Notifications"]);

export function observeMachines({ voters, own, machines, nodesFailure }: Knowledge, log: ProblemLog): Observation {
  const down = openProblems(log).filter(({ check }) => check === "MachineDown");
  const downMachines = new Set(down.map(({ object }) => object));
  const ofStore = storeConditions({ observer: own.name, voters, downMachines, remedies });
  const namesOf = (isUp: boolean): ReadonlySet<string> =>
    new Set(voters.filter(({ state }) => (state === "up") === isUp).map(({ name }) => name));
  const context = {
    upVoters: namesOf(true),
    downVoters: namesOf(false),
    downMachines,
    remedyForMachine: remedies.machineDown,
  };
  if (!hasQuorum(voters))
    return {
      conditions: [...ofStore, ...machineConditions([own], context)],
      isUnseen: () => true,
      unknown: ["without a quorum, the other machines' reports are not known"],
    };
  if (machines === undefined)
    return {
      conditions: [...ofStore, ...machineConditions([own], context), ...unreadNodes(own.name, nodesFailure)],
      isUnseen: ({ check }) => !storeChecks.has(check),
      unknown: ["the Nodes and their reports have not been read"],
    };
  const current = machines.map((machine) => (machine.name === own.name ? { ...machine, report: own.report } : machine));
  const all = current.some(({ name }) => name === own.name) ? current : [...current, own];
  return {
    conditions: [...ofStore, ...machineConditions(all, context)],
    isUnseen: (problem) => isFromStaleReport(problem, all, context),
    unknown: [],
  };
}

function unreadNodes(observer: string, failure: string | undefined): readonly Condition[] {
  if (failure === undefined) return [];
  return [
    {
      check: "ApiServers",
      object: "",
      message: `no API server lists the Nodes for ${observer}`,
      remedy: "Run keelson status on each control plane, and read the logs of their API servers.",
      machines: [],
      holdMs: holdMs.apiServers,
    },
  ];
}
