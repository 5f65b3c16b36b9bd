// Holds calls to the policy while auth is on: who calls, whether he may, and whether what was read may still be told.
// A member may not have applied a change of users or roles that another has acknowledged, so no denial stands before it
// has caught up.
import { etcdErrors, type Judgement } from "@keelson/etcd";
import { type RpcCallContext, RpcError } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { nobody } from "../member/auth-tokens.ts";
import type { StoreNode } from "../member/store-node.ts";
import { refuse, valueOf } from "./outcome.ts";
import { mayCall, policyOf } from "./policy.ts";

/** Times that one call is judged while users and roles keep changing. */
const judgementsMax = 5;

const denials: ReadonlySet<string> = new Set(
  [
    etcdErrors.permissionDenied,
    etcdErrors.userEmpty,
    etcdErrors.userNotFound,
    etcdErrors.invalidAuthToken,
    etcdErrors.authOldRevision,
  ].map(({ text }) => text),
);

/** Whether a call failed for who made it. Then it had no effect. */
export function isDenial(error: unknown): error is RpcError {
  return error instanceof RpcError && denials.has(error.message);
}

/** Whether the answer is void if users or roles changed while it was made. */
export function isRead(path: string): boolean {
  const policy = policyOf(path);
  return policy?.kind === "request" && policy.reads;
}

/** Runs `attempt`, and again if it was denied by users and roles that turn out to have changed. */
export async function byCurrentRoles<T>(node: StoreNode, attempt: (isFirst: boolean) => Promise<T>): Promise<T> {
  for (let count = 1; ; count++) {
    const { revision } = node.state.auth;
    try {
      return await attempt(count === 1);
    } catch (error) {
      if (!isDenial(error) || count === judgementsMax || !(await changedSince(node, revision))) throw error;
    }
  }
}

/** Without a leader to ask, what this member knows is all there is. */
async function changedSince(node: StoreNode, revision: number): Promise<boolean> {
  const changed = (): boolean => node.state.auth.revision !== revision;
  if (!changed() && node.group.leader !== undefined) await node.barrier.wait().catch(() => undefined);
  return changed();
}

type Call = { readonly path: string; readonly context: RpcCallContext };

/** The handler's answer, if the caller may ask for it and hear it. */
export function serveJudged<Request, Response>(
  node: StoreNode,
  { request, ...call }: Call & { readonly request: Request },
  handler: (request: Request, context: RpcCallContext) => Promise<Response>,
): Promise<Response> {
  return byCurrentRoles(node, async () => {
    const judge = await judgeOf(node, call);
    judge.message(request);
    const answer = await handler(request, call.context);
    judge.answer();
    return answer;
  });
}

/** The messages of a stream that may be opened. It may be older than users, and outlive roles: each is judged anew. */
export async function judgedMessages<Request>(
  node: StoreNode,
  { requests, ...call }: Call & { readonly requests: AsyncIterable<Request> },
): Promise<AsyncIterable<Request>> {
  let judge = node.state.auth.enabled ? await byCurrentRoles(node, () => judgeOf(node, call)) : undefined;
  const check = async (request: Request, isFirst: boolean): Promise<void> => {
    if (judge === undefined || !isFirst) judge = await judgeOf(node, call);
    judge.message(request);
  };
  return (async function* () {
    for await (const request of requests) {
      if (node.state.auth.enabled) await byCurrentRoles(node, (isFirst) => check(request, isFirst));
      yield request;
    }
  })();
}

type Judge = {
  /** Throws the RpcError when the caller may not ask this. */
  readonly message: (request: unknown) => void;
  /** Throws the RpcError when what was read may not be told any more. */
  readonly answer: () => void;
};

/** Finds out who calls and what the policy says to that. */
async function judgeOf(node: StoreNode, { path, context }: Call): Promise<Judge> {
  const policy = policyOf(path);
  // A stale token does not keep anybody from getting a new one; a handler that asks finds out itself who calls.
  const unasked = policy?.kind === "open" || policy?.kind === "handler";
  const actor = unasked ? nobody : valueOf(await node.tokens.identify(context));
  // Who keeps a lease alive says so once, for as long as the stream lasts; what he may is looked up each time.
  const lasting = path === etcdserverpb.Lease.LeaseKeepAlive.path && actor.user !== "";
  const judgement = (): Judgement => {
    const { auth, leases } = node.state;
    return { auth, leases, actor: lasting ? { ...actor, revision: auth.revision } : actor };
  };
  refuse(mayCall(policy, judgement()));
  return {
    message: (request) => {
      if (policy?.kind === "request") refuse(policy.check(judgement(), request));
    },
    answer: () => {
      const { auth } = node.state;
      if (auth.enabled && isRead(path) && actor.revision !== auth.revision) refuse(etcdErrors.authOldRevision);
    },
  };
}
