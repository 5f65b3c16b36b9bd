// The etcd that is imported. Every request to it is in this file or in source-session.ts, and each one only reads.
import { AppError, type Init, messageOf, must, text } from "@keelson/base";
import type { LeaseInfo } from "@keelson/etcd";
import { type ConnectedEtcdClient, createEtcdClient, hasStatus } from "@keelson/etcd-client";
import {
  type Clock,
  type DiskFile,
  type RpcChannel,
  RpcError,
  type RpcMethod,
  rpcStatus,
  type Scope,
  type Telemetry,
} from "@keelson/ports";
import { etcdserverpb, type mvccpb } from "@keelson/wire";
import { leaseReadersMax, quotedKeyBytesMax, snapshotSilenceMs } from "./limits.ts";
import { SourceSession } from "./source-session.ts";

const { Auth, KV, Lease, Maintenance } = etcdserverpb;

/** As a key it is the smallest one, and as the end of a range it means all later keys. */
export const zeroKey = new Uint8Array([0]);

/** The events of one revision. */
export type SourceRevision = { readonly revision: number; readonly events: readonly mvccpb.Event[] };

export class ImportSource {
  readonly #channel: RpcChannel;
  readonly #client: ConnectedEtcdClient;
  readonly #clock: Clock;
  #clusterId: bigint | undefined;

  /** `channel` goes to any member of etcd that works. */
  constructor(channel: RpcChannel, { clock, telemetry }: { readonly clock: Clock; readonly telemetry: Telemetry }) {
    const rpcClient = { connect: () => channel };
    this.#channel = channel;
    this.#clock = clock;
    this.#client = createEtcdClient({ rpcClient, endpoints: ["etcd"], tls: undefined, clock, telemetry });
  }

  /** The cluster ID in hex, once a request has been answered. */
  get clusterId(): string {
    return this.#clusterId?.toString(16) ?? "";
  }

  /** The current revision, by a linearizable read. */
  async revision(): Promise<number> {
    const { header } = await this.range({ key: zeroKey, countOnly: true });
    return must(header, "a response has a header").revision;
  }

  async openSession(scope: Scope): Promise<SourceSession> {
    await this.revision(); // only a unary call finds the members and logs in
    return SourceSession.open(this.#channel, { scope, clock: this.#clock });
  }

  range(request: Init<etcdserverpb.RangeRequest>): Promise<etcdserverpb.RangeResponse> {
    return this.#read(KV.Range, request);
  }

  /** Returns those of the keys that existed at `revision`, in the same order. */
  async get(keys: readonly Uint8Array[], revision: number): Promise<readonly mvccpb.KeyValue[]> {
    const { responses } = await this.#read(KV.Txn, {
      success: keys.map((key) => ({ requestRange: { key, revision } })),
    });
    return responses.flatMap(({ responseRange }) => responseRange?.kvs ?? []);
  }

  /**
   * Calls `take` with each revision from `from` on, across lost connections, until the scope stops. Throws what `take`
   * throws, or AppError `import.compacted`.
   */
  async follow(scope: Scope, from: number, take: (revision: SourceRevision) => Promise<void> | void): Promise<void> {
    const range = { key: zeroKey, rangeEnd: zeroKey, startRevision: from, prevKv: true };
    let next = from;
    for await (const batch of this.#client.watchBatches(range, scope)) {
      for (const [revision, events] of Map.groupBy(batch.events, ({ kv }) => kv?.modRevision ?? 0)) {
        if (scope.stopped) return;
        await take({ revision, events });
        next = revision + 1;
      }
    }
    if (scope.stopped) return;
    const remedy = "Start the import of this member again; if that recurs, let etcd keep a longer history";
    throw new AppError("import.compacted", `etcd compacted revision ${next} before the import had read it. ${remedy}`);
  }

  async leaseIds(): Promise<readonly bigint[]> {
    return (await this.#read(Lease.LeaseLeases, {})).leases.map(({ ID }) => ID);
  }

  /** Returns those of the leases that exist, each with its remaining time as its deadline. */
  async leases(ids: Iterable<bigint>): Promise<readonly LeaseInfo[]> {
    const waiting = new Set(ids).values();
    const leases: LeaseInfo[] = [];
    const readAll = async (): Promise<void> => {
      for (const id of waiting) {
        const { TTL, grantedTTL } = await this.#read(Lease.LeaseTimeToLive, { ID: id });
        // etcd rounds the remaining time down, and a lease must not end early. One that is overdue still has its keys.
        const seconds = Math.min(Math.max(TTL, 0) + 1, grantedTTL);
        if (grantedTTL > 0) leases.push({ id, grantedTtlSeconds: grantedTTL, deadlineMs: 1000 * seconds });
      }
    };
    await Promise.all(Array.from({ length: leaseReadersMax }, readAll));
    return leases;
  }

  /** Undefined for etcd 3.4, which lacks the call. */
  async authStatus(): Promise<etcdserverpb.AuthStatusResponse | undefined> {
    try {
      return await this.#read(Auth.AuthStatus, {});
    } catch (error) {
      if (hasStatus(error, rpcStatus.unimplemented)) return undefined;
      throw error;
    }
  }

  async hasUsersOrRoles(): Promise<boolean> {
    const [{ users }, { roles }] = await Promise.all([this.#read(Auth.UserList, {}), this.#read(Auth.RoleList, {})]);
    return users.length + roles.length > 0;
  }

  /** Writes a snapshot to an empty file, and returns its size. Throws AppError `import.no-snapshot`. */
  async download(file: DiskFile): Promise<number> {
    await this.revision(); // only a unary call finds the members and logs in
    const stream = this.#channel.stream(Maintenance.Snapshot);
    let silence = this.#clock.after(snapshotSilenceMs, () => stream.cancel());
    let size = 0;
    try {
      stream.send({});
      stream.end();
      for await (const { blob } of stream.responses) {
        silence.cancel();
        await file.write(blob, size);
        size += blob.length;
        silence = this.#clock.after(snapshotSilenceMs, () => stream.cancel());
      }
      return size;
    } catch (cause) {
      if (!(cause instanceof RpcError)) throw cause;
      const problem = `etcd's snapshot ended after ${size} bytes: ${messageOf(cause)}`;
      throw new AppError("import.no-snapshot", problem, { cause, retryable: true });
    } finally {
      silence.cancel();
      stream.cancel();
    }
  }

  close(): void {
    this.#client.close();
  }

  async #read<Request, Response extends { readonly header: etcdserverpb.ResponseHeader | undefined }>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
  ): Promise<Response> {
    const response = await this.#client.unary(method, request);
    const clusterId = response.header?.clusterId ?? 0n;
    if (clusterId === 0n) return response;
    this.#clusterId ??= clusterId;
    if (clusterId === this.#clusterId) return response;
    const ids = `${this.clusterId} and ${clusterId.toString(16)}`;
    throw new AppError("import.differs", `the endpoints lead to two different etcd clusters, ${ids}`);
  }
}

/** A key for a message. */
export function quoteKey(key: Uint8Array): string {
  return JSON.stringify(text(key.subarray(0, quotedKeyBytesMax)));
}
