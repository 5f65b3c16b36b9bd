// The members of the store: who they are, and adding and removing one.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, messageOf } from "@keelson/base";
import type { Member, StoreStep } from "@keelson/lifecycle";
import { type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { isReplica } from "@keelson/replication";
import { replacesMetadata } from "@keelson/service-store/member";
import { accepts, Deadline } from "@keelson/supervisor";
import { etcdserverpb, storepb } from "@keelson/wire";
import { machinePorts, peerUrl } from "../listeners.ts";
import {
  hostsWithStore,
  addressOf,
  isCallFailure,
  isLockFailure,
  memberIdText,
  statusAt,
  type StoreAccess,
  storeCall,
  withChannel,
  withQuorum,
} from "./store-access.ts";
import { storeOnlyMemberIds } from "./store-machines.ts";

const { Cluster } = etcdserverpb;

const retryMs = 300;
/** An election, or the previous change of members, is over within this. */
const changeLimitMs = 60_000;
/** A new member listens within this. */
const startLimitMs = 60_000;
/** As long as a new member is alive it may take its time: it copies the whole store. */
const catchUpLimitMs = 15 * 60_000;

/** As the quorum knows them, else as one member does; none when no member answers. */
export async function listMembers(access: StoreAccess): Promise<readonly Member[]> {
  const members = (await attempt(() => withQuorum(access, currentMembers))) ?? (await lastKnownMembers(access));
  const storeOnly =
    (await attempt(() => withQuorum(access, storeOnlyMemberIds))) ??
    (await fromAnyMember(access, storeOnlyMemberIds)) ??
    [];
  return Promise.all(
    members.map(async (member) => ({
      id: memberIdText(member.ID),
      name: member.name,
      address: addressOf(member),
      isLearner: member.isLearner,
      isReplica: isStandbyMember(member),
      isUp: await isUp(member, access),
      isStoreOnly: storeOnly.includes(memberIdText(member.ID)),
    })),
  );
}

export function isStandbyMember({ ID: id, isLearner }: etcdserverpb.Member): boolean {
  return isReplica({ id, isLearner });
}

/** Whether enough voters accept connections for a quorum, however slowly they answer. */
export async function majorityRuns(access: StoreAccess): Promise<boolean> {
  const voters = (await lastKnownMembers(access)).filter(({ isLearner }) => !isLearner);
  const listening = await Promise.all(voters.map((voter) => listensToPeers(addressOf(voter))));
  return listening.filter(Boolean).length > voters.length / 2;
}

/** Makes the learner at `address` a voter. False when that has to wait: for the learner to catch up, or for a leader. */
export async function promoteMember(access: StoreAccess, address: string): Promise<boolean> {
  const promote = async (channel: RpcChannel): Promise<boolean> => {
    const member = (await currentMembers(channel)).find((one) => addressOf(one) === address);
    if (member === undefined || member.name === "") return false;
    if (member.isLearner) await channel.unary(Cluster.MemberPromote, { ID: member.ID }, storeCall);
    return true;
  };
  return (await attempt(() => withQuorum(access, promote))) ?? false;
}

async function currentMembers(channel: RpcChannel): Promise<readonly etcdserverpb.Member[]> {
  return (await channel.unary(Cluster.MemberList, { linearizable: true }, storeCall)).members;
}

async function lastKnownMembers(access: StoreAccess): Promise<readonly etcdserverpb.Member[]> {
  const list = await fromAnyMember(access, (channel) => channel.unary(Cluster.MemberList, {}, storeCall));
  return list?.members ?? [];
}

/** The answer of the first member that gives one, with or without quorum. */
async function fromAnyMember<T>(access: StoreAccess, ask: (channel: RpcChannel) => Promise<T>): Promise<T | undefined> {
  for (const host of await hostsWithStore(access)) {
    const answer = await attempt(() => withChannel(host, access.tls, ask));
    if (answer !== undefined) return answer;
  }
  return undefined;
}

async function isUp(member: etcdserverpb.Member, { tls }: StoreAccess): Promise<boolean> {
  // Until it has caught up, a member serves only its peers.
  if (member.name === "") return listensToPeers(addressOf(member));
  const status = await statusAt(addressOf(member), tls);
  return typeof status !== "string" && status.header?.memberId === member.ID;
}

function listensToPeers(host: string): Promise<boolean> {
  return accepts({ host, port: machinePorts.storePeer });
}

/**
 * Throws AppError `machine.no-majority` when the store keeps rejecting a change, `machine.not-ready` after a wait. A change of
 * members takes no condition, so `confirmLock` runs just before each attempt, and throws if the lock is lost.
 */
export function performStoreStep(
  access: StoreAccess,
  step: StoreStep,
  confirmLock: (channel: RpcChannel) => Promise<void>,
): Promise<void> {
  const find = async (channel: RpcChannel): Promise<etcdserverpb.Member | undefined> =>
    (await currentMembers(channel)).find(
      (member) =>
        addressOf(member) === step.address &&
        member.ID !==
          idOf(step.kind === "add-member" ? step.replaces : step.kind === "remove-member" ? step.except : undefined),
    );
  switch (step.kind) {
    case "add-member":
      if (step.isReplica === true)
        return change(access, `add a replica at ${step.address}`, async (channel) => {
          if ((await find(channel)) !== undefined) return;
          await confirmLock(channel);
          await channel.unary(storepb.Replicas.Add, { peerUrls: [peerUrl(step.address)] }, storeCall);
        });
      return change(access, `add a member at ${step.address}`, async (channel) => {
        // The answer to an earlier attempt may have been lost.
        if ((await find(channel)) !== undefined) return;
        const replaced = idOf(step.replaces);
        const request = { peerURLs: [peerUrl(step.address)], isLearner: replaced === undefined };
        const metadata = replaced === undefined ? {} : replacesMetadata(replaced);
        await confirmLock(channel);
        await channel.unary(Cluster.MemberAdd, request, { ...storeCall, metadata });
      });
    case "remove-member":
      return change(access, `remove the member at ${step.address}`, async (channel) => {
        const member = await find(channel);
        if (member === undefined) return;
        await confirmLock(channel);
        await channel.unary(Cluster.MemberRemove, { ID: member.ID }, storeCall);
      });
    case "await-voter":
      return awaitVoter(step.address, () => attempt(() => withQuorum(access, find)));
  }
}

function idOf(hex: string | undefined): bigint | undefined {
  return hex === undefined ? undefined : BigInt(`0x${hex}`);
}

async function change(access: StoreAccess, what: string, call: (channel: RpcChannel) => Promise<void>): Promise<void> {
  const deadline = new Deadline(changeLimitMs);
  for (;;) {
    try {
      return await withQuorum(access, call);
    } catch (error) {
      if (!isCallFailure(error) || isLockFailure(error)) throw error;
      if (!isTransient(error) || deadline.hasPassed())
        throw new AppError("machine.no-majority", `the store did not ${what}: ${messageOf(error)}`, { cause: error });
      await sleep(retryMs);
    }
  }
}

function isTransient(error: RpcError | AppError): boolean {
  const { failedPrecondition, unavailable, deadlineExceeded, resourceExhausted } = rpcStatus;
  const transient: readonly number[] = [failedPrecondition, unavailable, deadlineExceeded, resourceExhausted];
  return !(error instanceof RpcError) || transient.includes(error.status);
}

async function awaitVoter(address: string, find: () => Promise<etcdserverpb.Member | undefined>): Promise<void> {
  const [start, catchUp] = [new Deadline(startLimitMs), new Deadline(catchUpLimitMs)];
  for (;;) {
    const member = await find();
    if (member !== undefined && member.name !== "" && (!member.isLearner || isStandbyMember(member))) return;
    if (catchUp.hasPassed() || (start.hasPassed() && !(await listensToPeers(address))))
      throw new AppError("machine.not-ready", `the store member at ${address} has not caught up`);
    await sleep(retryMs);
  }
}

/** Undefined when the store does not answer. */
async function attempt<T>(call: () => Promise<T>): Promise<T | undefined> {
  try {
    return await call();
  } catch (error) {
    if (!isCallFailure(error)) throw error;
    return undefined;
  }
}
