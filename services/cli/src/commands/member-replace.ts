// `keelson store member replace OLD NEW-URL`: replaces a member in one joint-consensus change, so that the number of
// voters never drops. A new member with a different address first catches up as a learner.
import { AppError } from "@keelson/base";
import { RpcError, rpcStatus } from "@keelson/ports";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { isReplica } from "@keelson/replication";
import { replacesMetadata } from "@keelson/service-store/member";
import { etcdserverpb } from "@keelson/wire";
import { usageError } from "../arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { callTimeoutMs, connectToMember, hex, type MemberConnection, memberFlags } from "../store-member.ts";

const { Cluster } = etcdserverpb;

const flags = {
  endpoints: { kind: "list", default: ["127.0.0.1:2379"], help: "client URLs of the members that remain" },
  ...memberFlags,
  timeout: { kind: "duration", default: 600_000, help: "how long the new member may take to catch up" },
} as const satisfies FlagSpec;

/** Delay between attempts to promote a learner that is still catching up. */
const retryMs = 500;

export const memberReplaceCommand: Command = {
  name: "store member replace",
  summary: "replace a store member in one membership change",
  help: `keelson store member replace OLD NEW-PEER-URL: replace a store member. OLD is a member ID (hexadecimal) or name.
If the peer URL is that of OLD (its disk was lost), the new member is a voter immediately: start it with an empty data directory.
With a different URL, start the new member while this command waits. It catches up as a learner, and is then promoted in the
same change that removes OLD.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv, env: {} });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const [old, urls, ...more] = parsed.positional;
    if (old === undefined || urls === undefined || more.length > 0)
      throw usageError("specify the old member and the new peer URL");
    const store = await connectToMember(parsed.values);
    try {
      await replace({ ...store, context, timeoutMs: parsed.values.timeout }, old, urls.split(","));
    } finally {
      store.channel.close();
    }
    return 0;
  },
};

type Task = MemberConnection & { readonly context: CommandContext; readonly timeoutMs: number };

async function replace(task: Task, old: string, peerURLs: readonly string[]): Promise<void> {
  const { channel, members, context } = task;
  const gone = members.find(({ ID, name }) => hex(ID) === old.padStart(16, "0") || name === old);
  if (gone === undefined) throw new AppError("cli.no-member", `the cluster has no member ${old}`);
  if (isReplica({ id: gone.ID, isLearner: gone.isLearner }))
    throw usageError(
      `${old} is a replica, and its replacement would vote: remove it, and use keelson store replica add`,
    );
  const metadata = { ...task.metadata, ...replacesMetadata(gone.ID) };
  const options = { timeoutMs: callTimeoutMs };
  const here = gone.peerURLs.some((url) => peerURLs.includes(url));
  const request = { peerURLs: [...peerURLs], isLearner: !here };
  const added = await channel.unary(Cluster.MemberAdd, request, {
    ...options,
    metadata: here ? metadata : task.metadata,
  });
  const ID = added.member?.ID ?? 0n;
  const start = "start it with --initial-cluster-state existing and an empty directory";
  if (here) {
    context.out(`member ${hex(gone.ID)} is replaced by ${hex(ID)}: ${start}\n`);
    return;
  }
  context.out(`member ${hex(ID)} is added as a learner: ${start}\n`);
  const deadline = performance.now() + task.timeoutMs;
  for (;;) {
    try {
      await channel.unary(Cluster.MemberPromote, { ID }, { ...options, metadata });
      break;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      // An earlier attempt may have succeeded although its response was lost.
      if (error.status === rpcStatus.notFound && (await isReplaced(task, gone.ID, ID))) break;
      if (!isTransient(error) || performance.now() > deadline) throw error;
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }
  context.out(`member ${hex(gone.ID)} is replaced by ${hex(ID)}\n`);
}

async function isReplaced({ channel, metadata }: Task, gone: bigint, by: bigint): Promise<boolean> {
  const { members } = await channel.unary(Cluster.MemberList, {}, { metadata, timeoutMs: callTimeoutMs });
  return !members.some(({ ID }) => ID === gone) && members.some(({ ID, isLearner }) => ID === by && !isLearner);
}

/** Transient: the learner has not caught up yet, or an election is in progress. */
function isTransient({ status }: RpcError): boolean {
  const { failedPrecondition, unavailable, deadlineExceeded } = rpcStatus;
  return status === failedPrecondition || status === unavailable || status === deadlineExceeded;
}
