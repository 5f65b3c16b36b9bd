// The authorization policy of each RPC while auth is enabled. An RPC without one is denied. `request` policies check
// every message. Watch reports a denial inside its own response, so it calls `mayRead` itself.
import { emptyBytes } from "@keelson/base";
import {
  type EtcdError,
  etcdErrors,
  type AuthContext,
  mayAdminister,
  mayAskAnything,
  mayDelete,
  mayPut,
  mayRead,
  mayReadLease,
  mayTransact,
  mayUseLease,
} from "@keelson/etcd";
import type { RpcMethod } from "@keelson/ports";
import { etcdserverpb, healthpb, storepb, v3electionpb, v3lockpb } from "@keelson/wire";
import { claimRange } from "./recipe.ts";
import { sessionTxnOf } from "./sessions.ts";
import { reflectionMethods } from "./reflection.ts";

export type Policy =
  /** No authentication required. */
  | { readonly kind: "open" }
  /** Any authenticated user. */
  | { readonly kind: "user" }
  | { readonly kind: "root" }
  /** `reads`: discard the response if users or roles changed while it was computed. */
  | {
      readonly kind: "request";
      readonly reads: boolean;
      readonly check: (authContext: AuthContext, request: unknown) => EtcdError | undefined;
    }
  /** The handler authorizes each message. */
  | { readonly kind: "handler" };

const { Auth, Cluster, KV, Lease, Maintenance, Watch } = etcdserverpb;
const { Election } = v3electionpb;
const { Lock } = v3lockpb;
const open: Policy = { kind: "open" };
const user: Policy = { kind: "user" };
const root: Policy = { kind: "root" };

const policies = new Map<string, Policy>();

function fixed(policy: Policy, ...methods: readonly { readonly path: string }[]): void {
  for (const { path } of methods) policies.set(path, policy);
}

type Check<Request> = (authContext: AuthContext, request: Request) => EtcdError | undefined;

function checked<Request, Response>(
  method: RpcMethod<Request, Response>,
  kind: "read" | "write",
  check: Check<Request>,
): void {
  const policy: Policy = { kind: "request", reads: kind === "read", check: check as Check<unknown> };
  policies.set(method.path, policy);
}

// A tool needs the definition of Authenticate before it can log in.
fixed(open, ...reflectionMethods);
fixed(open, Auth.AuthStatus, Auth.Authenticate, healthpb.Health.Check, healthpb.Health.Watch);
fixed(user, Maintenance.Status, Cluster.MemberList, Lease.LeaseGrant, storepb.Sessions.Open);
fixed(root, Cluster.MemberAdd, Cluster.MemberRemove, Cluster.MemberUpdate, Cluster.MemberPromote, KV.Compact);
fixed(root, Maintenance.Defragment, Maintenance.Hash, Maintenance.HashKV, Maintenance.Snapshot);
fixed(root, Maintenance.MoveLeader, Maintenance.Downgrade);
fixed(root, storepb.History.Revisions, storepb.History.Scan, storepb.History.Range, storepb.History.Status);
fixed(root, storepb.History.Erasure);
fixed(root, Auth.AuthEnable, Auth.AuthDisable, Auth.UserAdd, Auth.UserList, Auth.UserDelete, Auth.UserChangePassword);
fixed(root, Auth.UserGrantRole, Auth.UserRevokeRole, Auth.RoleAdd, Auth.RoleList, Auth.RoleDelete);
fixed(root, Auth.RoleGrantPermission, Auth.RoleRevokePermission);
fixed(root, storepb.Backup.ReadLog, storepb.Backup.ReadAuth);
fixed(root, storepb.Replicas.Add);
fixed(user, storepb.Replicas.Status, storepb.Repairs.List);
fixed({ kind: "handler" }, Watch.Watch);

checked(KV.Range, "read", mayRead);
checked(KV.RangeStream, "read", mayRead);
checked(KV.Put, "write", mayPut);
checked(KV.DeleteRange, "write", mayDelete);
checked(KV.Txn, "write", mayTransact);
checked(storepb.Sessions.Txn, "write", (authContext, request) => mayTransact(authContext, sessionTxnOf(request)));
checked(Lease.LeaseRevoke, "write", (authContext, { ID }) => mayUseLease(authContext, ID));
checked(Lease.LeaseKeepAlive, "write", (authContext, { ID }) => mayUseLease(authContext, ID));
checked(Lease.LeaseTimeToLive, "read", (authContext, { ID, keys }) =>
  keys ? mayReadLease(authContext, ID) : mayAskAnything(authContext),
);
checked(Lease.LeaseLeases, "read", (authContext) => {
  for (const { id } of authContext.leases.list()) {
    const problem = mayReadLease(authContext, id);
    if (problem !== undefined) return problem;
  }
  return mayAskAnything(authContext);
});
checked(Maintenance.Alarm, "read", (authContext, { action }) =>
  action === etcdserverpb.AlarmAction.GET ? mayAskAnything(authContext) : mayAdminister(authContext),
);
checked(Auth.UserGet, "read", (authContext, { name }) =>
  name === authContext.actor.user && name !== "" ? mayAskAnything(authContext) : mayAdminister(authContext),
);
checked(Auth.RoleGet, "read", (authContext, { role }) =>
  authContext.auth.user(authContext.actor.user)?.roles.includes(role) === true
    ? mayAskAnything(authContext)
    : mayAdminister(authContext),
);
// The recipes read all claims on a name and write one of them.
checked(Lock.Lock, "write", (authContext, { name, lease }) => mayClaim(authContext, name, lease));
checked(Lock.Unlock, "write", (authContext, { key }) =>
  mayDelete(authContext, { key, rangeEnd: emptyBytes, prevKv: false }),
);
checked(Election.Campaign, "write", (authContext, { name, lease }) => mayClaim(authContext, name, lease));
checked(Election.Leader, "read", (authContext, { name }) => mayRead(authContext, claimRange(name)));
checked(Election.Observe, "read", (authContext, { name }) => mayRead(authContext, claimRange(name)));
checked(
  Election.Proclaim,
  "write",
  (authContext, { leader }) =>
    mayHold(authContext, leader) ??
    // The key is put again with the lease that the caller names.
    (leader === undefined || leader.lease === 0n ? undefined : mayUseLease(authContext, leader.lease)),
);
checked(Election.Resign, "write", (authContext, { leader }) => mayHold(authContext, leader));

function mayClaim(authContext: AuthContext, name: Uint8Array, lease: bigint): EtcdError | undefined {
  const range = claimRange(name);
  return (
    mayAskAnything(authContext) ??
    mayRead(authContext, range) ??
    mayDelete(authContext, { ...range, prevKv: false }) ??
    (lease === 0n ? undefined : mayUseLease(authContext, lease))
  );
}

function mayHold(authContext: AuthContext, leader: v3electionpb.LeaderKey | undefined): EtcdError | undefined {
  if (leader === undefined) return mayAskAnything(authContext);
  const range = { key: leader.key, rangeEnd: emptyBytes };
  return mayRead(authContext, range) ?? mayDelete(authContext, { ...range, prevKv: false });
}

/** Undefined for an RPC without a policy, which is denied. */
export function policyOf(path: string): Policy | undefined {
  return policies.get(path);
}

/** The part of the authorization that does not depend on the call's messages. */
export function mayCall(policy: Policy | undefined, authContext: AuthContext): EtcdError | undefined {
  switch (policy?.kind) {
    case "user":
      return mayAskAnything(authContext);
    case "root":
      return mayAdminister(authContext);
    case "open":
    case "request":
    case "handler":
      return undefined;
    case undefined:
      return etcdErrors.permissionDenied;
  }
}
