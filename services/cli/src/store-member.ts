// A connection to one member of a standalone store, for the commands that read or change its membership.
import { createGrpcClient } from "@keelson/adapters/grpc";
import { AppError, messageOf } from "@keelson/base";
import type { RpcChannel, RpcMetadata } from "@keelson/ports";
import type { FlagSpec, FlagValues } from "@keelson/process";
import { etcdserverpb } from "@keelson/wire";
import { parseCredentials, readTls, storeTlsFlags } from "./store-access.ts";

const { Auth, Cluster } = etcdserverpb;

export const callTimeoutMs = 10_000;

export const memberFlags = {
  ...storeTlsFlags,
  user: { kind: "string", default: undefined, help: "name:password, if authentication is enabled" },
} as const satisfies FlagSpec;

export type MemberAccess = FlagValues<typeof memberFlags> & { readonly endpoints: readonly string[] };

export type MemberConnection = {
  readonly channel: RpcChannel;
  readonly members: readonly etcdserverpb.Member[];
  readonly metadata: RpcMetadata;
};

/** Connects to the first endpoint that lists the members. Throws AppError `cli.no-store`. */
export async function connectToMember(access: MemberAccess): Promise<MemberConnection> {
  const problems: string[] = [];
  for (const endpoint of access.endpoints) {
    const secure = endpoint.startsWith("https:") || access.cacert !== undefined;
    const address = endpoint.replace(/^https?:\/\//, "");
    const channel = createGrpcClient().connect(address, secure ? readTls(access) : undefined);
    try {
      const metadata = await logIn(channel, access.user);
      const { members } = await channel.unary(Cluster.MemberList, {}, { metadata, timeoutMs: callTimeoutMs });
      return { channel, members, metadata };
    } catch (error) {
      channel.close();
      problems.push(`${endpoint}: ${messageOf(error)}`);
    }
  }
  throw new AppError("cli.no-store", `no endpoint answers: ${problems.join("; ")}`);
}

async function logIn(channel: RpcChannel, user: string | undefined): Promise<RpcMetadata> {
  if (user === undefined) return {};
  const { user: name, password } = parseCredentials(user);
  const { token } = await channel.unary(Auth.Authenticate, { name, password }, { timeoutMs: callTimeoutMs });
  return { token };
}

/** Formats a member ID. */
export function hex(id: bigint): string {
  return id.toString(16).padStart(16, "0");
}
