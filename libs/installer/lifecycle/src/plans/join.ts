// `keelson join`. It succeeds when the Node is Ready, or the member of a store-only machine votes, and otherwise leaves
// the machine as it was. Typed again after an interruption, it goes on from what is there.
import {
  isSuperseded,
  type MachineFacts,
  type Member,
  type NodeFacts,
  ownMember,
  type StoreFacts,
  votersDown,
} from "../facts.ts";
import { generationOf, isNewer } from "../generation.ts";
import { type Plan, reject, type Rejection, rollBack, save, shutDown, type Step } from "../plan.ts";
import { clusterIdOf, hasStoreMember, type MachineSettings, type Operation } from "../settings.ts";
import { areDown, noQuorum, startOrRemove, superseded, unfinished } from "./rejections.ts";

export type JoinFacts = {
  readonly machine: MachineFacts;
  /** What the machine is to become. */
  readonly wanted: MachineSettings;
  /** The Node that has the wanted name today. */
  readonly node: NodeFacts | undefined;
  /** A worker does not look at the store. */
  readonly store: StoreFacts;
  readonly peerUrlOf: (address: string) => string;
};

const checkpoint = "before-join";
const preparing: Operation = { kind: "join", run: "nothing", checkpoint };
const starting: Operation = { kind: "join", run: "everything", checkpoint };

export function planJoin(facts: JoinFacts): Plan | Rejection {
  const { machine, wanted, node } = facts;
  const present = machine.settings;
  const conflict = present === undefined ? undefined : conflictWith(present, facts);
  if (conflict !== undefined) return conflict;
  if (present !== undefined && present.operation === undefined) {
    if (machine.needsCertificate === true) return planRenewal(present, facts);
    return { steps: [{ kind: "start" }, awaitReady(wanted)], notes: ["this machine had already joined"] };
  }
  if (wanted.role === "store")
    return node === undefined ? planMember(facts) : nameTaken(`there is a Node ${wanted.name}`);
  // The Node of a lost control plane stays Ready for a while. Whether that one is alive, the store knows at once.
  const replacesControlPlane = wanted.role === "control-plane" && node?.isControlPlane === true;
  if (node?.isReady === true && node.address !== wanted.address && !replacesControlPlane)
    return nameTaken(`the Node ${wanted.name} is Ready at ${node.address ?? "another address"}`);
  if (wanted.role === "control-plane") return planMember(facts);
  if (node?.isControlPlane === true) return nameTaken(`the Node ${wanted.name} is a control plane`);
  return {
    prepare: checkpointOf(machine),
    steps: [
      ...install(wanted),
      save(wanted, starting),
      { kind: "start" },
      { kind: "await-node-ready", name: wanted.name },
      save(wanted),
    ],
    undo: rollBack(wanted, preparing),
    finish: [{ kind: "discard-checkpoint", name: checkpoint }],
  };
}

/** A worker gets a new certificate with the token, and keeps its settings, pods and volumes. It has no valid one to lose. */
function planRenewal(present: MachineSettings, { wanted, node }: JoinFacts): Plan | Rejection {
  const { name, address } = present;
  if (node?.isControlPlane === true || (node?.isReady === true && node.address !== address))
    return nameTaken(`the Node ${name} is now the machine at ${node.address ?? "another address"}`);
  // The control planes that it knew may have been replaced while it was off.
  const settings = { ...present, apiServers: [...new Set([...wanted.apiServers, ...present.apiServers])] };
  return {
    steps: [
      { kind: "stop" },
      save(settings),
      { kind: "write-credentials", settings },
      { kind: "start" },
      awaitReady(settings),
    ],
    notes: ["this machine has a new certificate; its settings and volumes are unchanged"],
  };
}

/** Undefined when this is the join that made `present`, finished or not. */
function conflictWith(present: MachineSettings, { machine, wanted }: JoinFacts): Rejection | undefined {
  const { operation } = present;
  if (operation !== undefined && operation.kind !== "join") return unfinished(operation);
  if (clusterIdOf(present.cluster) !== clusterIdOf(wanted.cluster))
    return reject("machine.preflight", "this machine is in another cluster: run keelson reset first");
  const isOutdated = hasStoreMember(present) && isNewer(generationOf(wanted.cluster), generationOf(present.cluster));
  if (isOutdated || isSuperseded(machine)) return superseded;
  const fixed = ["name", "role", "isStandby", "address"] as const;
  const inEffect = ["apiPort", "runtime", "criSocket", "labels", "taints", "extraArgs"] as const;
  // A renewal needs only the printed line, and not the flags of the first join.
  const compared = inEffect.filter((field) => machine.needsCertificate !== true || !isEmpty(wanted[field]));
  const changed = [...fixed, ...(operation === undefined ? compared : [])].find(
    (field) => JSON.stringify(present[field]) !== JSON.stringify(wanted[field]),
  );
  if (changed === undefined) return undefined;
  if (changed === "isStandby") {
    const role = present.isStandby === true ? "standby" : "control plane";
    return reject("machine.preflight", `this machine is in the cluster as a ${role}: run keelson reset first`);
  }
  const advice = changed === "extraArgs" ? "use keelson reconfigure" : "give that one, or run keelson reset first";
  return reject(
    "machine.preflight",
    `this machine is in the cluster with another ${changed} (${JSON.stringify(present[changed])}): ${advice}`,
  );
}

function isEmpty(value: object | string | number | undefined): boolean {
  return value === undefined || (typeof value === "object" && Object.keys(value).length === 0);
}

/** For a control plane, a standby and a store-only machine. */
function planMember(facts: JoinFacts): Plan | Rejection {
  const { machine, wanted, node, store, peerUrlOf } = facts;
  const { name, address } = wanted;
  const hasNode = wanted.role !== "store";
  const others = store.members.filter((member) => member.address !== address && member.name !== name);
  const peers = [...others.filter((member) => member.name !== ""), wanted];
  const initialCluster = peers.map((peer) => `${peer.name}=${peerUrlOf(peer.address)}`).join(",");
  // Without quorum the member list is unknown. The vote that is missing may be this machine's, so it starts.
  const isMember = store.hasQuorum ? ownMember(machine, store) !== undefined : machine.memberId !== undefined;
  const resumed = isMember ? machine.settings : undefined;
  const settings: MachineSettings = { ...wanted, store: resumed?.store ?? { initialCluster, state: "existing" } };
  const changes = resumed === undefined ? memberChanges(facts) : [];
  if ("reason" in changes) return changes;
  const replaced = changes.find((step) => step.kind === "add-member")?.replaces;
  return {
    prepare: checkpointOf(machine),
    steps: [
      ...(resumed === undefined ? [...install(settings), { kind: "discard-store" } as const, ...changes] : []),
      save(settings, starting),
      // A member that votes already is not interrupted. An agent that was told to run nothing has to read that again.
      { kind: resumed?.operation?.run === "nothing" ? "restart" : "start" },
      { kind: "await-voter", address },
      ...(hasNode ? [{ kind: "label-control-plane", name } as const] : []),
      awaitReady(wanted),
      save(settings),
    ],
    undo: [
      // First, and the rest only if the store agrees: the data of a voter are never removed.
      { kind: "remove-member", address, except: replaced },
      ...shutDown(settings, preparing),
      ...(hasNode && node === undefined ? [{ kind: "delete-node", name } as const] : []),
      { kind: "roll-back", operation: preparing },
    ],
    finish: [{ kind: "discard-checkpoint", name: checkpoint }],
  };
}

/** How the store gets a member for a machine that has no data of one. */
function memberChanges({ wanted, store }: JoinFacts): readonly Step[] | Rejection {
  const { name, address, isStandby = false } = wanted;
  if (!store.hasQuorum) return noQuorum(store);
  const sameName = store.members.find((member) => member.name === name);
  if (sameName?.isUp === true) {
    return nameTaken(`the ${kindOf(sameName)} ${name} is running at ${sameName.address}`);
  }
  // A standby has no vote, so it takes the place of no voter.
  const voters = isStandby ? [] : store.members.filter(({ isLearner }) => !isLearner);
  const replaced =
    voters.find((member) => member === sameName) ??
    voters.find((member) => member.address === address && member.name === "");
  const [down] = votersDown(store.members).filter((member) => member !== replaced);
  if (down !== undefined && isStandby)
    return reject("machine.no-majority", `${areDown([down])}: first ${startOrRemove(down)}`);
  if (down !== undefined)
    return reject(
      "machine.no-majority",
      `${areDown([down])}, and one more member would raise the quorum: ${startOrRemove(down)}`,
    );
  // A learner that is down was left by an interrupted join. It has no vote, and it would block every other one.
  // A standby that has joined may only be cut off, and stays unless this machine takes its place.
  const stays = (member: Member): boolean =>
    member.isReplica === true && member.name !== "" && member.name !== name && member.address !== address;
  const abandoned = store.members.filter((member) => member.isLearner && !member.isUp && !stays(member));
  const addition: Step = { kind: "add-member", address, replaces: replaced?.id, ...(isStandby && { isReplica: true }) };
  return [...abandoned.map(removal), addition];
}

function kindOf({ isReplica = false, isStoreOnly = false }: Member): string {
  if (isReplica) return "standby";
  return isStoreOnly ? "store-only machine" : "control plane";
}

function awaitReady({ role, name }: MachineSettings): Step {
  return role === "store" ? { kind: "await-processes" } : { kind: "await-node-ready", name };
}

function removal({ address }: Member): Step {
  return { kind: "remove-member", address };
}

/** After an interrupted attempt, that one's checkpoint has the machine as it was. */
function checkpointOf({ settings }: MachineFacts): readonly Step[] {
  return settings === undefined ? [{ kind: "checkpoint", name: checkpoint }] : [];
}

function install(settings: MachineSettings): readonly Step[] {
  return [save(settings, preparing), { kind: "stop" }, { kind: "write-credentials", settings }];
}

function nameTaken(why: string): Rejection {
  return reject(
    "machine.name-taken",
    `${why}: choose another --node-name, or remove that machine first (keelson leave)`,
  );
}
