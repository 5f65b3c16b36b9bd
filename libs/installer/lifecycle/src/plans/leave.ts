// `keelson leave` and `keelson reset`. The store member is removed first: that is the one step that the cluster can
// reject, and then nothing has changed.
import {
  haveQuorum,
  isSuperseded,
  type MachineFacts,
  type Member,
  nameOf,
  type NodeFacts,
  ownMember,
  type StoreFacts,
  votersDown,
} from "../facts.ts";
import { type Plan, reject, type Rejection, shutDown, type Step } from "../plan.ts";
import { type MachineSettings, roleNames } from "../settings.ts";
import { areDown, inNoCluster, noQuorum, startOrRemove, superseded, unfinished } from "./rejections.ts";

export type LeaveFacts = {
  readonly machine: MachineFacts;
  readonly store: StoreFacts;
  /** The Node of the machine that is to go. */
  readonly node: NodeFacts | undefined;
  /** Why the API would not delete that Node, such as an admission webhook. */
  readonly nodeDeletionProblem: string | undefined;
};

/** Removes another machine, named by its Node or, if it never finished joining, by its address. */
export function planRemoval(facts: LeaveFacts, name: string): Plan | Rejection {
  const { machine, store } = facts;
  const { settings } = machine;
  if (settings === undefined) return inNoCluster;
  if (settings.role !== "control-plane")
    return reject(
      "machine.not-control-plane",
      `a ${roleNames[settings.role]} cannot remove ${name}: run this on a control plane`,
    );
  if (isSuperseded(machine)) return superseded;
  if (settings.operation !== undefined) return unfinished(settings.operation);
  if (!store.hasQuorum) return noQuorum(store);
  const member = store.members.find((one) => one.name === name || one.address === name);
  // A Node with the name of a store-only machine is another machine.
  const node = member?.isStoreOnly === true ? undefined : facts.node;
  if (member === undefined && node === undefined) {
    const known = `the store's members are ${store.members.map(nameOf).join(", ")}`;
    return reject("machine.unknown", `there is no machine ${name}: ${known}, and kubectl get nodes lists the others`);
  }
  const obstacle = obstacleToRemoving(member, facts);
  if (obstacle !== undefined) return obstacle;
  const isRunning = member?.isUp ?? node?.isReady === true;
  return {
    steps: [
      ...(member === undefined ? [] : [{ kind: "remove-member", address: member.address } as const]),
      ...(node === undefined ? [] : [{ kind: "delete-node", name } as const]),
    ],
    notes: [
      `${name} has left the cluster`,
      ...(isRunning ? [`if ${name} is still running, run keelson reset there`] : []),
    ],
  };
}

/** This machine leaves and stops. Its files stay. */
export function planLeave(facts: LeaveFacts): Plan | Rejection {
  const { settings } = facts.machine;
  if (settings === undefined) return inNoCluster;
  if (isOnlyControlPlane(facts))
    return reject("machine.no-majority", "this is the only control plane: keelson reset ends the cluster");
  return planDeparture(settings, facts);
}

/** This machine leaves and is cleaned up. `force`: also when the cluster cannot be told, or needs it. */
export function planReset(facts: LeaveFacts, force: boolean): Plan | Rejection {
  const { settings } = facts.machine;
  const wipe = { kind: "wipe" } as const;
  if (settings === undefined) return { steps: [{ kind: "stop" }, wipe] };
  const alone = (note: string): Plan => ({ steps: [...stopForGood(settings), wipe], notes: [note] });
  if (isOnlyControlPlane(facts)) {
    const obstacle = obstacleToEnding(facts.store);
    if (obstacle !== undefined && !force) return withForceHint(obstacle);
    return alone("this was the only control plane: the cluster ends with it");
  }
  const departure = planDeparture(settings, facts);
  if (!("reason" in departure)) return { ...departure, steps: [...departure.steps, wipe] };
  if (force) return alone(`the cluster was not told: on another control plane, run keelson leave ${settings.name}`);
  return withForceHint(departure);
}

/**
 * Whether a reset may erase the last copy of the cluster's objects or keys: no other machine is known to run with both. A
 * machine that has left, was superseded, or never finished its first command holds nothing that the cluster depends on.
 */
export function mayHoldLastCopy(facts: LeaveFacts): boolean {
  const { machine, store } = facts;
  const { settings, memberId } = machine;
  if (settings === undefined) return memberId !== undefined;
  const { operation } = settings;
  const wasInCluster = operation === undefined || operation.previous !== undefined;
  if (settings.role === "worker" || !wasInCluster || isSuperseded(machine)) return false;
  const hasCopy = ({ id, address, isUp, isLearner, isStoreOnly = false, isReplica = false }: Member): boolean =>
    id !== memberId && address !== settings.address && isUp && !isStoreOnly && (!isLearner || isReplica);
  return isOnlyControlPlane(facts) || !store.members.some(hasCopy);
}

function withForceHint({ code, reason }: Rejection): Rejection {
  return reject(
    code,
    `${reason}. Nothing was changed; --force resets this machine regardless, and erases its copy of the store, which may be the newest`,
  );
}

/** A running learner is promoted without the cluster lock, also after its `keelson join` has ended. */
function obstacleToEnding({ hasQuorum, members }: StoreFacts): Rejection | undefined {
  const joining = members.find(
    ({ isLearner, isUp, isStoreOnly = false, isReplica = false }) => isLearner && isUp && !isStoreOnly && !isReplica,
  );
  if (!hasQuorum || joining === undefined) return undefined;
  const name = nameOf(joining);
  return reject("machine.not-now", `${name} is still joining: wait for it, or remove it (keelson leave ${name})`);
}

function planDeparture(settings: MachineSettings, facts: LeaveFacts): Plan | Rejection {
  const { machine, store, node } = facts;
  const { name, address, operation } = settings;
  if (settings.role === "worker")
    return {
      steps: stopForGood(settings),
      notes: [`a worker cannot delete its Node: run kubectl delete node ${name}`],
    };
  // After an interrupted restore, a machine that was a member before still is.
  if (isSuperseded(machine) || (operation?.kind === "restore" && operation.previous === undefined))
    return { steps: stopForGood(settings) };
  // Its member is known to be gone, or has never had data.
  const isNeeded = operation?.kind !== "leave" && !(operation?.kind === "join" && machine.memberId === undefined);
  if (!store.hasQuorum) return isNeeded ? noQuorum(store) : { steps: stopForGood(settings) };
  const member = ownMember(machine, store) ?? store.members.find((one) => one.address === address);
  // A replacement may have taken over the name.
  const ownsNode = node !== undefined && (node.address === address || member?.name === name);
  const obstacle = obstacleToRemoving(member, ownsNode ? facts : { ...facts, nodeDeletionProblem: undefined });
  if (obstacle !== undefined) return obstacle;
  return {
    steps: [
      ...(member === undefined ? [] : [{ kind: "remove-member", address: member.address } as const]),
      ...stopForGood(settings),
      // After the kubelet has stopped, or it would register again.
      ...(ownsNode ? [{ kind: "delete-node", name } as const] : []),
    ],
    notes: [`${name} has left the cluster`],
  };
}

function stopForGood(settings: MachineSettings): readonly Step[] {
  return shutDown(settings, { kind: "leave", run: "nothing" });
}

function obstacleToRemoving(member: Member | undefined, facts: LeaveFacts): Rejection | undefined {
  const { store, nodeDeletionProblem } = facts;
  const remaining = store.members.filter((one) => one !== member);
  if (member !== undefined && !haveQuorum(remaining)) {
    const down = votersDown(remaining);
    const [first] = down;
    const why = first === undefined ? "it is the only member" : `${areDown(down)}: first ${startOrRemove(first)}`;
    return reject("machine.no-majority", `without ${nameOf(member)} the store would lose its quorum, since ${why}`);
  }
  if (nodeDeletionProblem === undefined) return undefined;
  return reject("machine.refused", `the Node cannot be deleted: ${nodeDeletionProblem}`);
}

function isOnlyControlPlane({ machine, store }: LeaveFacts): boolean {
  const { settings, otherControlPlanes } = machine;
  if (settings?.role !== "control-plane" || settings.isStandby === true || isSuperseded(machine)) return false;
  if (settings.operation?.kind === "restore") return otherControlPlanes.length === 0;
  if (store.members.length === 0) return otherControlPlanes.length === 0;
  return store.members.every(
    ({ id, isLearner, isStoreOnly = false }) => isLearner || isStoreOnly || id === machine.memberId,
  );
}
