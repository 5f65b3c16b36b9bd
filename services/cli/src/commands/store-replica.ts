// `keelson store replica add|status`: adds a replica to a standalone store, and shows how far behind each one is.
import { AppError } from "@keelson/base";
import { RpcError, rpcStatus } from "@keelson/ports";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { isReplica } from "@keelson/replication";
import { type etcdserverpb, storepb } from "@keelson/wire";
import { usageError } from "../arguments.ts";
import type { Command } from "../command.ts";
import { printable } from "../history/output.ts";
import { lagText, table } from "../render.ts";
import { callTimeoutMs, connectToMember, hex, type MemberAccess, memberFlags } from "../store-member.ts";

const { Replicas } = storepb;

const addFlags = {
  endpoints: { kind: "list", default: ["127.0.0.1:2379"], help: "client URLs of members" },
  ...memberFlags,
} as const satisfies FlagSpec;

export const replicaAddCommand: Command = {
  name: "store replica add",
  summary: "add a member that serves clients and has no vote",
  help: `keelson store replica add NAME PEER-URL: add a replica, and print the flags to start it with. A replica serves reads and watches,
forwards writes, and has no vote. Remove it with etcdctl member remove. If the voters are lost, restart it with --take-over.

${flagsHelp(addFlags)}`,
  flags: addFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(addFlags, { argv, env: {} });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const [name = "", urls, ...more] = parsed.positional;
    if (urls === undefined || more.length > 0) throw usageError("specify the replica's name and its peer URL");
    if (!/^[^\s=,]+$/.test(name)) throw usageError("a name must not be empty, or contain a space, a comma or =");
    const { member, members } = await addReplica(parsed.values, { name, peerUrls: urls.split(",") });
    const cluster = members.flatMap((one) =>
      one.peerURLs.map((url) => `${one.ID === member?.ID ? name : one.name || hex(one.ID)}=${url}`),
    );
    const flags = `--name=${name} --initial-advertise-peer-urls=${urls} --initial-cluster-state=existing --initial-cluster=${cluster.join(",")}`;
    context.out(
      `replica ${hex(member?.ID ?? 0n)} is added. Start it with an empty data directory and:\n  ${printable(flags)}\n`,
    );
    return 0;
  },
};

async function addReplica(
  access: MemberAccess,
  { name, peerUrls }: { readonly name: string; readonly peerUrls: readonly string[] },
): Promise<storepb.AddReplicaResponse> {
  const { channel, members, metadata } = await connectToMember(access);
  try {
    if (members.some((member) => member.name === name)) throw usageError(`the store has a member ${name} already`);
    return await channel.unary(Replicas.Add, { peerUrls }, { metadata, timeoutMs: callTimeoutMs });
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    const isEtcd = error.status === rpcStatus.unimplemented;
    const problem = isEtcd ? "this member is etcd, which has no replicas" : error.message;
    throw new AppError("cli.no-store", `${problem} (etcdctl member list shows the members)`, { cause: error });
  } finally {
    channel.close();
  }
}

const statusFlags = {
  ...addFlags,
  json: { kind: "bool", default: false, help: "print a JSON array" },
} as const satisfies FlagSpec;

/** It has `lagMs`, or else the `problem` that keeps it from being known. */
type ReplicaRow = {
  readonly name: string;
  readonly id: string;
  readonly revision?: number;
  readonly lagMs?: number;
  readonly problem?: string;
};

export const replicaStatusCommand: Command = {
  name: "store replica status",
  summary: "show how far behind each replica is",
  help: `keelson store replica status: ask each replica, at its client URL, for its revision and lag. It has every write that was acknowledged
longer ago than its lag. The endpoint may be a replica that is cut off. The exit code is 1 if the lag of a replica is unknown.

${flagsHelp(statusFlags)}`,
  flags: statusFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(statusFlags, { argv, env: {} });
    if (!parsed.ok) throw usageError(...parsed.problems);
    if (parsed.positional.length > 0) throw usageError(`unexpected argument: ${parsed.positional.join(" ")}`);
    const { channel, members } = await connectToMember(parsed.values);
    channel.close();
    const replicas = members.filter(({ ID: id, isLearner }) => isReplica({ id, isLearner }));
    const rows = await Promise.all(replicas.map((replica) => askReplica(parsed.values, replica)));
    context.out(`${parsed.values.json ? JSON.stringify(rows) : replicaTable(rows)}\n`);
    return rows.some(({ lagMs }) => lagMs === undefined) ? 1 : 0;
  },
};

async function askReplica(access: MemberAccess, { ID, name, clientURLs }: etcdserverpb.Member): Promise<ReplicaRow> {
  const replica = { name, id: hex(ID) };
  if (clientURLs.length === 0) return { ...replica, problem: "not started, or still copying the store" };
  try {
    const { channel, metadata } = await connectToMember({ ...access, endpoints: clientURLs });
    const { header, hasCaughtUp, lagMs } = await channel
      .unary(Replicas.Status, {}, { metadata, timeoutMs: callTimeoutMs })
      .finally(() => channel.close());
    if (header?.memberId !== ID) return { ...replica, problem: "another member answers at its address" };
    return { ...replica, revision: header.revision, ...(hasCaughtUp ? { lagMs } : { problem: lagText(undefined) }) };
  } catch (error) {
    if (!(error instanceof AppError || error instanceof RpcError)) throw error;
    return { ...replica, problem: error.message };
  }
}

function replicaTable(rows: readonly ReplicaRow[]): string {
  if (rows.length === 0) return "the store has no replica";
  const cells = rows.map(({ name, id, revision, lagMs, problem }) =>
    [name || "-", id, String(revision ?? "-"), problem ?? lagText(lagMs)].map(printable),
  );
  return table([["NAME", "ID", "REVISION", "LAG"], ...cells]);
}
