// Enforces the policy while auth is enabled: authenticates the caller, authorizes the request, and discards reads that
// raced with an auth change. This member may not have applied an auth change that another has acknowledged, so it
// catches up before it denies a call.
import { etcdErrors, type AuthContext } from "@keelson/etcd";
import { type RpcCallContext, RpcError } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { nobody } from "../member/auth-tokens.ts";
import type { StoreNode } from "../member/store-node.ts";
import { refuse, valueOf } from "./outcome.ts";
import { mayCall, policyOf } from "./policy.ts";

/** How often one call is authorized while users and roles keep changing. */
const authorizationAttemptsMax = 5;

const denials: ReadonlySet<string> = new Set(
  [
    etcdErrors.permissionDenied,
    etcdErrors.userEmpty,
    etcdErrors.userNotFound,
    etcdErrors.invalidAuthToken,
    etcdErrors.authOldRevision,
  ].map(({ text }) => text),
);

/** True when a call failed authentication or authorization. It then had no effect. */
export function isDenial(error: unknown): error is RpcError {
  return error instanceof RpcError && denials.has(error.message);
}

/** True when the response must be discarded if users or roles changed while it was computed. */
export function isRead(path: string): boolean {
  const policy = policyOf(path);
  return policy?.kind === "request" && policy.reads;
}

/** Runs `attempt`, and retries it after a denial if users or roles have changed since. */
export async function withCurrentAuth<T>(node: StoreNode, attempt: (isFirst: boolean) => Promise<T>): Promise<T> {
  for (let count = 1; ; count++) {
    const { revision } = node.state.auth;
    try {
      return await attempt(count === 1);
    } catch (error) {
      if (!isDenial(error) || count === authorizationAttemptsMax || !(await changedSince(node, revision))) throw error;
    }
  }
}

/** Catches up with the leader first. Without a leader, local state decides. */
async function changedSince(node: StoreNode, revision: number): Promise<boolean> {
  const changed = (): boolean => node.state.auth.revision !== revision;
  if (!changed() && node.group.leader !== undefined) await node.barrier.wait().catch(() => undefined);
  return changed();
}

type Call = { readonly path: string; readonly context: RpcCallContext };

/** Runs the handler if the caller is authorized, and returns its response if that still holds. */
export function serveAuthorized<Request, Response>(
  node: StoreNode,
  { request, ...call }: Call & { readonly request: Request },
  handler: (request: Request, context: RpcCallContext) => Promise<Response>,
): Promise<Response> {
  return withCurrentAuth(node, async () => {
    const authorizer = await authorizerOf(node, call);
    authorizer.message(request);
    const answer = await handler(request, call.context);
    authorizer.answer();
    return answer;
  });
}

/** Authorizes a stream and then each of its messages, because auth may be enabled or changed while it is open. */
export async function authorizedMessages<Request>(
  node: StoreNode,
  { requests, ...call }: Call & { readonly requests: AsyncIterable<Request> },
): Promise<AsyncIterable<Request>> {
  let authorizer = node.state.auth.enabled ? await withCurrentAuth(node, () => authorizerOf(node, call)) : undefined;
  const check = async (request: Request, isFirst: boolean): Promise<void> => {
    if (authorizer === undefined || !isFirst) authorizer = await authorizerOf(node, call);
    authorizer.message(request);
  };
  return (async function* () {
    for await (const request of requests) {
      if (node.state.auth.enabled) await withCurrentAuth(node, (isFirst) => check(request, isFirst));
      yield request;
    }
  })();
}

type Authorizer = {
  /** Throws the RpcError when the request is not authorized. */
  readonly message: (request: unknown) => void;
  /** Throws the RpcError when users or roles changed during a read. */
  readonly answer: () => void;
};

/** Authenticates the caller and applies the RPC's policy. */
async function authorizerOf(node: StoreNode, { path, context }: Call): Promise<Authorizer> {
  const policy = policyOf(path);
  // A stale token must not prevent a new login, and `handler` policies authenticate on their own.
  const unasked = policy?.kind === "open" || policy?.kind === "handler";
  const actor = unasked ? nobody : valueOf(await node.tokens.identify(context));
  // A keepalive stream authenticates once, but its permissions are checked for every message.
  const lasting = path === etcdserverpb.Lease.LeaseKeepAlive.path && actor.user !== "";
  const authContext = (): AuthContext => {
    const { auth, leases } = node.state;
    return { auth, leases, actor: lasting ? { ...actor, revision: auth.revision } : actor };
  };
  refuse(mayCall(policy, authContext()));
  return {
    message: (request) => {
      if (policy?.kind === "request") refuse(policy.check(authContext(), request));
    },
    answer: () => {
      const { auth } = node.state;
      if (auth.enabled && isRead(path) && actor.revision !== auth.revision) refuse(etcdErrors.authOldRevision);
    },
  };
}
