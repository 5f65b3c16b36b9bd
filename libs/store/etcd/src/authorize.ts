// Authorization of every operation, including nested ones. It runs when a request arrives and again when its entry is
// applied. Each function returns the error, or undefined when the operation is allowed. With auth disabled everything
// is allowed.
import { emptyBytes } from "@keelson/base";
import type { etcdserverpb } from "@keelson/wire";
import { rootName } from "./auth-store.ts";
import type { Actor, AuthView, EtcdError, LeaseView } from "./contract.ts";
import { etcdErrors } from "./errors.ts";
import type { KeyRequest } from "./key-range.ts";
import { covers, type Permissions } from "./permissions.ts";

/** The caller, and the state to authorize against. */
export interface AuthContext {
  readonly auth: AuthView;
  readonly leases: Pick<LeaseView, "keys" | "list">;
  readonly actor: Actor;
}

/** Allows any authenticated user. */
export function mayAskAnything({ auth, actor }: AuthContext): EtcdError | undefined {
  if (!auth.enabled) return undefined;
  if (actor.user === "") return etcdErrors.userEmpty;
  return auth.user(actor.user) === undefined ? etcdErrors.permissionDenied : undefined;
}

/** Allows only users with the root role. */
export function mayAdminister({ auth, actor }: AuthContext): EtcdError | undefined {
  if (!auth.enabled) return undefined;
  if (actor.user === "") return etcdErrors.userEmpty;
  const user = auth.user(actor.user);
  if (user === undefined) return etcdErrors.userNotFound;
  return user.roles.includes(rootName) ? undefined : etcdErrors.permissionDenied;
}

export function mayRead(authContext: AuthContext, request: KeyRequest): EtcdError | undefined {
  return mayTouch(authContext, "read", request);
}

export function mayPut(authContext: AuthContext, request: etcdserverpb.PutRequest): EtcdError | undefined {
  const key = { key: request.key, rangeEnd: emptyBytes };
  return (
    mayTouch(authContext, "write", key) ??
    (request.prevKv ? mayRead(authContext, key) : undefined) ??
    (request.lease === 0n ? undefined : mayUseLease(authContext, request.lease))
  );
}

export function mayDelete(
  authContext: AuthContext,
  request: KeyRequest & { readonly prevKv: boolean },
): EtcdError | undefined {
  return mayTouch(authContext, "write", request) ?? (request.prevKv ? mayRead(authContext, request) : undefined);
}

/** Checks the compares and both branches, whichever is taken, at every nesting level. */
export function mayTransact(authContext: AuthContext, request: etcdserverpb.TxnRequest): EtcdError | undefined {
  if (!authContext.auth.enabled) return undefined;
  const unauthenticated = mayAskAnything(authContext) ?? outdated(authContext);
  if (unauthenticated !== undefined) return unauthenticated;
  for (const compare of request.compare) {
    const problem = mayRead(authContext, compare);
    if (problem !== undefined) return problem;
  }
  for (const op of [...request.success, ...request.failure]) {
    const problem = mayRun(authContext, op);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function mayRun(authContext: AuthContext, op: etcdserverpb.RequestOp): EtcdError | undefined {
  if (op.requestRange !== undefined) return mayRead(authContext, op.requestRange);
  if (op.requestPut !== undefined) return mayPut(authContext, op.requestPut);
  if (op.requestDeleteRange !== undefined) return mayDelete(authContext, op.requestDeleteRange);
  if (op.requestTxn !== undefined) return mayTransact(authContext, op.requestTxn);
  return undefined; // validation rejects an empty operation
}

/** A lease's keys are deleted with it, so revoking, renewing or attaching to it needs write access to all of them. */
export function mayUseLease(authContext: AuthContext, id: bigint): EtcdError | undefined {
  return mayTouchAll(authContext, "write", id);
}

/** Listing a lease's keys needs read access to all of them. */
export function mayReadLease(authContext: AuthContext, id: bigint): EtcdError | undefined {
  return mayTouchAll(authContext, "read", id);
}

function mayTouchAll(authContext: AuthContext, kind: keyof Permissions, lease: bigint): EtcdError | undefined {
  if (!authContext.auth.enabled) return undefined;
  const unauthenticated = mayAskAnything(authContext);
  if (unauthenticated !== undefined) return unauthenticated;
  // A root user may touch every key, so one of them says as much as a million.
  const isRoot = authContext.auth.user(authContext.actor.user)?.roles.includes(rootName) === true;
  for (const key of authContext.leases.keys(lease, isRoot ? { limit: 1 } : {})) {
    const problem = mayTouch(authContext, kind, { key, rangeEnd: emptyBytes });
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function outdated({ auth, actor }: AuthContext): EtcdError | undefined {
  return actor.revision < auth.revision ? etcdErrors.authOldRevision : undefined;
}

function mayTouch(
  authContext: AuthContext,
  kind: keyof Permissions,
  { key, rangeEnd }: KeyRequest,
): EtcdError | undefined {
  const { auth, actor } = authContext;
  if (!auth.enabled) return undefined;
  if (actor.revision === 0) return etcdErrors.userEmpty;
  const old = outdated(authContext);
  if (old !== undefined) return old;
  const user = auth.user(actor.user);
  if (user === undefined) return etcdErrors.permissionDenied;
  if (user.roles.includes(rootName)) return undefined;
  return covers(auth.permissions(actor.user)[kind], key, rangeEnd) ? undefined : etcdErrors.permissionDenied;
}
