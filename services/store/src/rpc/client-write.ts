// What surrounds a client's write: its cause, with the logged-in user as the author, and its spans.
import { type Actor, type ApplyResult, rootName } from "@keelson/etcd";
import { endRpcSpan, rpcAttributes } from "@keelson/etcd-client";
import { type RpcCallContext, type RpcMethod, type RpcRegistration, type Span, unary } from "@keelson/ports";
import { readCause, traceOf, withAuthor, withTrace } from "../member/cause.ts";
import type { StoreNode } from "../member/store-node.ts";

export type ClientWrite = {
  readonly context: RpcCallContext;
  readonly actor: Actor;
  /** The cause to store with the revision. */
  readonly cause: Uint8Array | undefined;
  /** Takes a proposal that was just made, and returns it. In a trace, it gets a span until it is applied. */
  readonly traced: (proposed: Promise<ApplyResult>) => Promise<ApplyResult>;
};

type Answer<Request, Response> = ReturnType<Parameters<typeof unary<Request, Response>>[1]>;

const untraced: ClientWrite["traced"] = (proposed) => proposed;

/** Registers a method that may write. A call gets a span only if spans are exported and the caller names a trace. */
export function writeMethod<Request, Response>(
  node: StoreNode,
  { method, spanName }: { readonly method: RpcMethod<Request, Response>; readonly spanName: string },
  handle: (request: Request, write: ClientWrite) => Answer<Request, Response>,
): RpcRegistration {
  const { telemetry } = node.options;
  return unary(method, (request, context) => {
    const actor = node.tokens.of(context);
    const { user } = actor;
    const given = readCause(context.metadata);
    const cause = user === "" ? given : authoredBy(node, user, given);
    const parent = telemetry.recording === true ? traceOf(context.metadata, cause) : undefined;
    if (parent === undefined) return handle(request, { context, actor, cause, traced: untraced });
    const span = telemetry.span(spanName, { kind: "server", parent, attributes: rpcAttributes(method.path) });
    if (user !== "") span.set("user.name", user);
    const traced: ClientWrite["traced"] = (proposed) => traceCommit(node, span, proposed);
    const answer = handle(request, { context, actor, cause: withTrace(cause, span.traceparent), traced });
    endRpcSpan(span, "server", answer);
    return answer;
  });
}

function authoredBy({ state, options }: StoreNode, user: string, cause: Uint8Array | undefined): Uint8Array {
  const isRoot = state.auth.user(user)?.roles.includes(rootName) === true;
  return withAuthor(cause, { user, isRoot, atMs: options.clock.wallMs() });
}

function traceCommit({ group, options }: StoreNode, call: Span, proposed: Promise<ApplyResult>): Promise<ApplyResult> {
  const span = options.telemetry.span("raft.commit", { parent: call.traceparent });
  const end = (result: ApplyResult | undefined, error?: unknown): void => {
    const { leader, memberId, term } = group.status();
    span.set("raft.term", term);
    span.set("raft.member", memberId.toString(16));
    if (leader !== undefined) span.set("raft.leader", leader.toString(16));
    if (result !== undefined) span.set("raft.index", result.index);
    if (result?.madeRevision === true) span.set("revision", result.revision);
    span.end(error);
  };
  proposed.then(end, (error: unknown) => end(undefined, error));
  return proposed;
}
