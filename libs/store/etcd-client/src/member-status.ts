// Asks every member of the store for its status at once. It needs no quorum, so it also describes a store that has none.
import { type RpcChannel, RpcError } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";

export type MemberStatus = {
  /** In hex, as etcdctl prints it. */
  readonly id: string;
  readonly name: string;
  readonly clientUrls: readonly string[];
  readonly role: "leader" | "follower" | "learner" | "unreachable";
  /** Undefined for an unreachable member. */
  readonly status:
    | {
        readonly version: string;
        readonly term: number;
        readonly revision: number;
        /** Log entries that another member has committed and this one has not applied yet. */
        readonly lag: number;
        readonly dbBytes: number;
        /** Alarms, and the absence of a leader. */
        readonly errors: readonly string[];
      }
    | undefined;
};

type Answer = { readonly status: etcdserverpb.StatusResponse; readonly members: readonly etcdserverpb.Member[] };

const timeoutMs = 700;

/** Empty if no member answers. */
export async function memberStatuses(channels: readonly RpcChannel[]): Promise<readonly MemberStatus[]> {
  const answers = (await Promise.all(channels.map(ask))).filter((answer) => answer !== undefined);
  const [newest] = answers.toSorted((a, b) => b.status.raftIndex - a.status.raftIndex);
  if (newest === undefined) return [];
  const term = Math.max(...answers.map(({ status }) => status.raftTerm));
  const members = newest.members.map(({ ID, name, clientURLs, isLearner }): MemberStatus => {
    const member = { id: ID.toString(16), name, clientUrls: clientURLs };
    const own = answers.find(({ status }) => status.header?.memberId === ID)?.status;
    if (own === undefined) return { ...member, role: "unreachable", status: undefined };
    // A leader that was cut off may not have learned of the later term.
    const isLeader = own.leader === ID && own.raftTerm === term;
    return {
      ...member,
      role: isLeader ? "leader" : isLearner ? "learner" : "follower",
      status: {
        version: own.version,
        term: own.raftTerm,
        revision: own.header?.revision ?? 0,
        lag: Math.max(0, newest.status.raftIndex - own.raftAppliedIndex),
        dbBytes: own.dbSize,
        errors: own.errors,
      },
    };
  });
  return members.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

async function ask(channel: RpcChannel): Promise<Answer | undefined> {
  try {
    const [status, { members }] = await Promise.all([
      channel.unary(etcdserverpb.Maintenance.Status, {}, { timeoutMs }),
      channel.unary(etcdserverpb.Cluster.MemberList, {}, { timeoutMs }),
    ]);
    return { status, members };
  } catch (error) {
    if (error instanceof RpcError) return undefined;
    throw error;
  }
}
