// What a command observes before it plans. Observing changes nothing.
import { type Generation, generationOf, isNewer } from "./generation.ts";
import { hasStoreMember, type MachineSettings } from "./settings.ts";

export type MachineFacts = {
  /** Undefined on a machine that is in no cluster. */
  readonly settings: MachineSettings | undefined;
  readonly isRunning: boolean;
  /** Names of the processes that should run and are not ready, if the agent says. */
  readonly failing?: readonly string[];
  /** It is a worker whose kubelet has no client certificate that is valid now. */
  readonly needsCertificate?: boolean;
  /** Of the store member whose data are on this machine. */
  readonly memberId: string | undefined;
  /** Addresses of the other control planes, as last known here. */
  readonly otherControlPlanes: readonly string[];
  /** The newest generation that this machine has heard of. */
  readonly newestGeneration: Generation;
};

export type Member = {
  readonly id: string;
  /** Empty until the member has started and caught up. */
  readonly name: string;
  readonly address: string;
  readonly isLearner: boolean;
  readonly isUp: boolean;
  /** It is the member of a store-only machine. */
  readonly isStoreOnly?: boolean;
  /** It is the member of a standby: a learner that is not joining. */
  readonly isReplica?: boolean;
};

export type StoreFacts = {
  /** True while the command holds the cluster lock. Only then is `members` sure to be current. */
  readonly hasQuorum: boolean;
  /** Empty when no member answers. */
  readonly members: readonly Member[];
};

export type NodeFacts = {
  readonly address: string | undefined;
  readonly isReady: boolean;
  readonly isControlPlane: boolean;
};

/** True for a machine with a store member whose cluster was restored elsewhere. */
export function isSuperseded({ settings, newestGeneration }: MachineFacts): boolean {
  return (
    settings !== undefined && hasStoreMember(settings) && isNewer(newestGeneration, generationOf(settings.cluster))
  );
}

/** By ID: a replacement may have taken this machine's name, and the machine may have a new address. */
export function ownMember({ memberId }: MachineFacts, { members }: StoreFacts): Member | undefined {
  return members.find(({ id }) => id === memberId);
}

export function haveQuorum(members: readonly Member[]): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner);
  return voters.filter(({ isUp }) => isUp).length > voters.length / 2;
}

export function votersDown(members: readonly Member[]): readonly Member[] {
  return members.filter(({ isLearner, isUp }) => !isLearner && !isUp);
}

/** The word that `keelson leave` takes for it. */
export function nameOf({ name, address }: Member): string {
  return name === "" ? address : name;
}
