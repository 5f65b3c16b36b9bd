// Calls to members of the store, as the lifecycle commands and the agent make them.
import { readFileSync } from "node:fs";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { AppError } from "@keelson/base";
import { type RpcChannel, RpcError, rpcStatus, type TlsMaterial } from "@keelson/ports";
import { isReplica } from "@keelson/replication";
import { accepts } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import type { MachineFiles } from "../files.ts";
import { machinePorts } from "../listeners.ts";

/** Long enough for a busy machine. One that is off is noticed sooner, by its port. */
export const storeCall = { timeoutMs: 15_000 } as const;

export type StoreAccess = {
  /** Addresses of control planes. */
  readonly hosts: readonly string[];
  readonly tls: TlsMaterial;
};

export function storeAccess(files: MachineFiles, hosts: readonly string[]): StoreAccess {
  const read = (name: string): string => readFileSync(files.pki(name), "utf8");
  return {
    hosts,
    tls: {
      ca: read("etcd/ca.crt"),
      certificate: read("etcd/healthcheck-client.crt"),
      key: read("etcd/healthcheck-client.key"),
    },
  };
}

export async function withChannel<T>(
  host: string,
  tls: TlsMaterial,
  use: (channel: RpcChannel) => Promise<T>,
): Promise<T> {
  const channel = createGrpcClient().connect(`${host}:${machinePorts.storeClient}`, tls);
  try {
    return await use(channel);
  } finally {
    channel.close();
  }
}

/** `stalled`: it accepts connections and does not answer. `absent`: nobody is there, or a store with another CA. */
export type MemberStatus = etcdserverpb.StatusResponse | "stalled" | "absent";

export async function statusAt(host: string, tls: TlsMaterial): Promise<MemberStatus> {
  if (!(await accepts({ host, port: machinePorts.storeClient }))) return "absent";
  try {
    return await withChannel(host, tls, (channel) => channel.unary(etcdserverpb.Maintenance.Status, {}, storeCall));
  } catch (error) {
    if (!isCallFailure(error)) throw error;
    return error instanceof RpcError && error.status === rpcStatus.deadlineExceeded ? "stalled" : "absent";
  }
}

/** Those of `hosts` at which a member runs, with or without quorum. */
export async function hostsWithStore({ hosts, tls }: StoreAccess): Promise<readonly string[]> {
  const statuses = await Promise.all(hosts.map((host) => statusAt(host, tls)));
  return hosts.filter((_, i) => statuses[i] !== "absent");
}

export function isOfReplica(status: MemberStatus): boolean {
  return typeof status !== "string" && isReplica({ id: status.header?.memberId ?? 0n, isLearner: status.isLearner });
}

/** Calls the first voter to answer that it has a leader. Throws AppError `machine.no-store` when there is none. */
export async function withQuorum<T>({ hosts, tls }: StoreAccess, use: (channel: RpcChannel) => Promise<T>): Promise<T> {
  const asked = hosts.map(async (host) => {
    const status = await statusAt(host, tls);
    if (typeof status === "string" || status.leader === 0n || status.isLearner) throw new Error(host);
    return host;
  });
  const host = await Promise.any(asked).catch(() => undefined);
  if (host !== undefined) return withChannel(host, tls, use);
  throw new AppError("machine.no-store", `no store member has a leader (asked ${hosts.join(", ")})`, {
    retryable: true,
  });
}

export function isCallFailure(error: unknown): error is RpcError | AppError {
  return error instanceof RpcError || error instanceof AppError;
}

/** Returns whether the command does not have its lock, which no further attempt changes. */
export function isLockFailure(error: unknown): boolean {
  return error instanceof AppError && error.code === "machine.not-now";
}

export function addressOf({ peerURLs: [url] }: etcdserverpb.Member): string {
  return url === undefined ? "" : new URL(url).hostname;
}

export function memberIdText(id: bigint): string {
  return id.toString(16).padStart(16, "0");
}
