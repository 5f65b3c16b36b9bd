// How a machine becomes a member of the store, takes the place of one that is lost, and leaves.
import { createGrpcClient } from "@keelson/adapters/grpc";
import { AppError, messageOf } from "@keelson/base";
import { accepts } from "@keelson/supervisor";
import { type RpcChannel, RpcError, rpcStatus, type TlsMaterial } from "@keelson/ports";
import { replacesMetadata } from "@keelson/service-store/member";
import { etcdserverpb } from "@keelson/wire";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../api/api-access.ts";
import { hostOf } from "../api/server-addresses.ts";
import { clientUrl, peerUrl } from "../processes/store.ts";

const { Cluster } = etcdserverpb;

const callTimeoutMs = 10_000;
const retryMs = 300;
/** One newcomer at a time catches up; a second one waits. */
const turnLimitMs = 60_000;
/** As long as a newcomer lives it may take its time: it copies everything that the store holds. */
const catchUpLimitMs = 15 * 60_000;
/** A member that was only busy answers within this. */
const removalLimitMs = 15_000;

export type StoreAccess = {
  /** Hosts of control-plane machines. */
  readonly hosts: readonly string[];
  readonly tls: TlsMaterial;
};

type Session = { readonly channel: RpcChannel; readonly members: readonly etcdserverpb.Member[] };

/** Asks the first member that lists them all. Throws AppError `machine.no-store`. */
async function withMembers<T>({ hosts, tls }: StoreAccess, use: (session: Session) => Promise<T>): Promise<T> {
  const problems: string[] = [];
  for (const host of hosts) {
    const channel = createGrpcClient().connect(clientUrl(host).replace("https://", ""), tls);
    try {
      let members: readonly etcdserverpb.Member[];
      try {
        ({ members } = await channel.unary(Cluster.MemberList, {}, { timeoutMs: callTimeoutMs }));
      } catch (error) {
        problems.push(`${host}: ${messageOf(error)}`);
        continue;
      }
      return await use({ channel, members });
    } finally {
      channel.close();
    }
  }
  throw new AppError("machine.no-store", `no member of the store answers: ${problems.join("; ")}`);
}

export type Newcomer = { readonly name: string; readonly address: string };

/**
 * Adds a member that is to be started next; returns all members with it, as its `--initial-cluster` says them. It learns
 * before it votes, unless it takes the place of a lost member of the same name. Throws AppError `machine.name-taken` when
 * that one lives, `machine.no-majority` when too many are away.
 */
export async function admit(access: StoreAccess, { name, address }: Newcomer): Promise<string> {
  const url = peerUrl(address);
  return persistently(access, turnLimitMs, catchUpLimitMs, async ({ channel, members }) => {
    const lost = members.find((member) => member.name === name);
    if (lost !== undefined && !lost.peerURLs.includes(url) && (await lives(access, lost)))
      throw new AppError(
        "machine.name-taken",
        `another machine is called ${name}, and lives: choose another --node-name`,
      );
    const isAdded = members.some((member) => member.name === "" && member.peerURLs.includes(url));
    const metadata = lost === undefined ? {} : replacesMetadata(lost.ID);
    const request = { peerURLs: [url], isLearner: lost === undefined };
    const all = isAdded
      ? members
      : (await channel.unary(Cluster.MemberAdd, request, { timeoutMs: callTimeoutMs, metadata })).members;
    return all
      .filter(({ ID }) => ID !== lost?.ID) // for a moment both are there
      .flatMap((member) => member.peerURLs.map((peer) => `${peer === url ? name : member.name}=${peer}`))
      .join(",");
  });
}

/** Waits until the newcomer votes. Throws AppError `machine.not-ready`. */
export async function awaitVote(access: StoreAccess, { address }: Newcomer): Promise<void> {
  const url = peerUrl(address);
  const isVoter = ({ members }: Session): Promise<true | undefined> => {
    const own = members.find(({ peerURLs }) => peerURLs.includes(url));
    return Promise.resolve(own !== undefined && own.name !== "" && !own.isLearner ? true : undefined);
  };
  const deadline = performance.now() + catchUpLimitMs;
  for (;;) {
    try {
      await eventually("vote of this machine's member of the store", turnLimitMs, () => withMembers(access, isVoter));
      return;
    } catch (error) {
      if (performance.now() > deadline || !(await takesConnections(url))) throw error;
    }
  }
}

/** Takes a machine out of the store; nothing to do for one that is no member. Throws AppError `machine.no-majority`. */
export function dismiss(access: StoreAccess, name: string): Promise<void> {
  return persistently(access, removalLimitMs, removalLimitMs, async ({ channel, members }) => {
    const gone = members.find((member) => member.name === name);
    if (gone !== undefined) await channel.unary(Cluster.MemberRemove, { ID: gone.ID }, { timeoutMs: callTimeoutMs });
  });
}

/**
 * Again while the members are busy with something that passes; up to `catchUpMs` while a newcomer catches up. Throws AppError
 * `machine.no-majority`.
 */
async function persistently<T>(
  access: StoreAccess,
  limitMs: number,
  catchUpMs: number,
  use: (session: Session) => Promise<T>,
): Promise<T> {
  const startedMs = performance.now();
  for (;;) {
    try {
      return await withMembers(access, use);
    } catch (error) {
      if (!isPassing(error)) throw error;
      const waitedMs = performance.now() - startedMs;
      if (waitedMs > limitMs && (waitedMs > catchUpMs || !(await isAnyLearning(access))))
        throw new AppError("machine.no-majority", `${messageOf(error)}; ${await whatToDo(access)}`, { cause: error });
      await sleep(retryMs);
    }
  }
}

function isAnyLearning(access: StoreAccess): Promise<boolean> {
  return withMembers(access, async ({ members }) => {
    const learners = members.filter(({ isLearner }) => isLearner).flatMap(({ peerURLs }) => peerURLs);
    return (await Promise.all(learners.map(takesConnections))).includes(true);
  });
}

/** A member that has nothing yet answers no questions. */
function takesConnections(url: string): Promise<boolean> {
  const { host, port } = new URL(url);
  return accepts({ host: hostOf(host), port: Number(port) });
}

function lives(access: StoreAccess, { clientURLs }: etcdserverpb.Member): Promise<boolean> {
  return isThere({ ...access, hosts: clientURLs.map((url) => new URL(url).hostname) });
}

/** True when a member answers at one of these hosts. */
export async function isThere(access: StoreAccess): Promise<boolean> {
  try {
    return await withMembers(access, () => Promise.resolve(true));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return false;
  }
}

/** Names of members that do not answer, or hosts of those that have not finished joining. Throws AppError `machine.no-store` when none does. */
export async function whoIsAway(access: StoreAccess): Promise<readonly string[]> {
  const { silent, unfinished } = await absent(access);
  return [...silent, ...unfinished];
}

type Absent = { readonly silent: readonly string[]; readonly unfinished: readonly string[] };

function absent(access: StoreAccess): Promise<Absent> {
  return withMembers(access, async ({ members }) => {
    const asked = await Promise.all(members.map(async (member) => ((await lives(access, member)) ? [] : [member])));
    const away = asked.flat();
    return {
      silent: away.flatMap(({ name }) => (name === "" ? [] : [name])),
      // A member says its name when it has everything.
      unfinished: away.flatMap(({ name, peerURLs: [url] }) =>
        name === "" && url !== undefined ? [new URL(url).hostname] : [],
      ),
    };
  });
}

async function whatToDo(access: StoreAccess): Promise<string> {
  const { silent, unfinished } = await absent(access);
  const [first] = silent;
  if (first !== undefined)
    return `${silent.join(", ")} of the store do not answer: start them, replace one (join with --node-name ${first}), or take it out (keelson leave ${first})`;
  if (unfinished.length > 0)
    return `${unfinished.join(", ")} has not finished joining: type its line there again, and then this one`;
  return "the members of the store were busy; try again";
}

/** Another newcomer catches up, an election, or not caught up yet. */
function isPassing(error: unknown): boolean {
  if (!(error instanceof RpcError)) return false;
  const { failedPrecondition, unavailable, deadlineExceeded, resourceExhausted } = rpcStatus;
  const passing: readonly number[] = [failedPrecondition, unavailable, deadlineExceeded, resourceExhausted];
  return passing.includes(error.status);
}
