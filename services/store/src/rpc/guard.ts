// The interceptor of every RPC: admission control, the restrictions on learners and corrupt clusters, `hasleader`,
// shedding, authorization and metrics.
import { messageOf } from "@keelson/base";
import {
  RpcError,
  rpcStatus,
  type RpcCallContext,
  type RpcRegistration,
  type StreamHandler,
  type UnaryHandler,
} from "@keelson/ports";
import { isReadOnlyTxn } from "@keelson/etcd";
import { loopErrors, toRpcError } from "../member/store-errors.ts";
import type { LaneTicket } from "../member/admission/fair-lane.ts";
import type { StoreNode } from "../member/store-node.ts";
import { etcdserverpb, storepb, v3electionpb, v3lockpb } from "@keelson/wire";

import { readRepeatsMax } from "../repair/limits.ts";
import type { Shedding } from "../shedding/shedding.ts";
import { isDenial, isRead, authorizedMessages, serveAuthorized } from "./authorization.ts";
import { reflectionMethods } from "./reflection.ts";
import { type RpcMetrics, rpcMetricsOf } from "./rpc-metrics.ts";
import { sessionTxnOf } from "./sessions.ts";
import { SlowRequests } from "./slow-requests.ts";

/** RPCs that a learner answers; everything else is refused on it. A replica answers all. */
const learnerPaths: ReadonlySet<string> = new Set([
  etcdserverpb.Maintenance.Status.path,
  etcdserverpb.Maintenance.Snapshot.path,
  etcdserverpb.KV.Range.path,
  "/grpc.health.v1.Health/Check",
  "/grpc.health.v1.Health/Watch",
  ...reflectionMethods.map(({ path }) => path),
]);

const { KV, Lease } = etcdserverpb;

const { Campaign, Proclaim, Resign } = v3electionpb.Election;

/** The writes that are rejected during a CORRUPT alarm. Reads are served, as in etcd. */
const corruptPaths: ReadonlySet<string> = new Set(
  [KV.Put, KV.DeleteRange, KV.Txn, KV.Compact, Lease.LeaseGrant, Lease.LeaseRevoke, Campaign, Proclaim, Resign]
    .map(({ path }) => path)
    .concat(
      Object.values(v3lockpb.Lock).map(({ path }) => path),
      storepb.Sessions.Txn.path,
    ),
);

export type GuardOptions = {
  /** A unary request that takes longer is logged. */
  readonly slowMs: number;
  /** Whether to record a latency histogram per RPC. */
  readonly timed: boolean;
  readonly shedding: Shedding;
};

/** Wraps registrations with the checks and counters. */
export function guarded(
  node: StoreNode,
  registrations: readonly RpcRegistration[],
  { slowMs, timed, shedding }: GuardOptions,
): RpcRegistration[] {
  const { clock, telemetry } = node.options;
  const slow = new SlowRequests({ ...telemetry, clock, slowMs });
  return registrations.map((registration): RpcRegistration => {
    const { path } = registration.method;
    const rpcMetrics = rpcMetricsOf(registration.method, { metrics: telemetry.metrics, timed });
    const shed: Shed = (request, context) => shedding.admit(registration.method, request, context);
    const handler =
      registration.kind === "unary"
        ? guardedUnary(node, path, { rpcMetrics, slow, shed, inner: registration.handler as unknown as Unary })
        : guardedStream(node, path, { rpcMetrics, slow, shed, inner: registration.handler as unknown as Stream });
    return { ...registration, handler } as unknown as RpcRegistration;
  });
}

type Unary = UnaryHandler<unknown, unknown>;
type Stream = StreamHandler<unknown, unknown>;
type Shed = (request: unknown, context: RpcCallContext) => void;
type Guarded<Handler> = {
  readonly rpcMetrics: RpcMetrics;
  readonly slow: SlowRequests;
  readonly shed: Shed;
  readonly inner: Handler;
};

function guardedUnary(node: StoreNode, path: string, { rpcMetrics, slow, shed, inner }: Guarded<Unary>): Unary {
  const gate = node.admission.gateOf(path);
  // A single async function, because each additional one would cost every request a promise.
  return async (request, context) => {
    rpcMetrics.started();
    const sinceMs = slow.now();
    // A call enters its lane on the fast path at this cost, or with a ticket after queuing.
    let enteredCost = 0;
    let ticket: LaneTicket | undefined;
    let code: number = rpcStatus.ok;
    let failure: string | undefined;
    try {
      shed(request, context);
      if (gate !== undefined) {
        const cost = gate.costOf(request as never);
        if (gate.lane.tryEnter(cost)) enteredCost = cost;
        else ticket = await node.admission.enter(gate.lane, context, cost);
      }
      admit(node, path, request);
      const leader = awaitedLeader(node, context);
      if (leader !== undefined) {
        await leader;
        if (context.cancelled) throw toRpcError(loopErrors.callerGone);
      }
      if (!node.state.auth.enabled) {
        // If auth is enabled while the handler waits, the call restarts, since what it read may now be protected.
        try {
          const answer = await inner(request, context);
          if (!node.state.auth.enabled || !isRead(path)) return answer;
        } catch (error) {
          if (!node.state.auth.enabled || !isDenial(error)) throw error;
        }
      }
      return await serveAuthorized(node, { path, request, context }, inner);
    } catch (first) {
      try {
        const isRepeatable = isRead(path) || isReadOnly(path, request);
        return await afterRepair(
          node,
          first,
          isRepeatable ? () => serveAuthorized(node, { path, request, context }, inner) : undefined,
        );
      } catch (error) {
        code = codeOf(error);
        failure = messageOf(error);
        throw error;
      }
    } finally {
      if (enteredCost > 0) gate?.lane.leaveUnnamed(enteredCost);
      if (ticket !== undefined) gate?.lane.leave(ticket);
      slow.ended(path, sinceMs, context, failure);
      rpcMetrics.handled(code, slow.now() - sinceMs);
    }
  };
}

function guardedStream(node: StoreNode, path: string, { rpcMetrics, slow, shed, inner }: Guarded<Stream>): Stream {
  return async (requests, sink, context) => {
    rpcMetrics.started();
    const sinceMs = slow.now();
    let code: number = rpcStatus.ok;
    try {
      shed(undefined, context);
      admit(node, path, undefined);
      await awaitedLeader(node, context);
      if (context.cancelled) throw toRpcError(loopErrors.callerGone);
      await inner(await authorizedMessages(node, { path, requests, context }), sink, context);
    } catch (error) {
      const reported = node.options.valueRepairs?.claim(error) === undefined ? error : damagedValue();
      code = codeOf(reported);
      throw reported;
    } finally {
      rpcMetrics.handled(code, slow.now() - sinceMs);
    }
  };
}

/** Throws the error, unless it is a damaged value that gets repaired. Then the read is repeated. */
async function afterRepair<Response>(
  node: StoreNode,
  error: unknown,
  repeat: (() => Promise<Response>) | undefined,
): Promise<Response> {
  for (let repeats = 0, last = error; ; repeats++) {
    const repair = node.options.valueRepairs?.claim(last);
    if (repair === undefined) throw last;
    if (repeat === undefined || repeats >= readRepeatsMax || !(await repair)) throw damagedValue();
    try {
      return await repeat();
    } catch (next) {
      last = next;
    }
  }
}

/** Clients try another member. */
function damagedValue(): RpcError {
  return new RpcError(rpcStatus.unavailable, "a value is damaged on this member");
}

function admit(node: StoreNode, path: string, request: unknown): void {
  if (node.corrupt() && corruptPaths.has(path) && !isReadOnly(path, request)) throw toRpcError(loopErrors.corrupt);
  if (node.group.isLearner && !node.isReplica()) admitOnLearner(path, request);
}

function awaitedLeader(node: StoreNode, { metadata }: RpcCallContext): Promise<void> | undefined {
  return metadata["hasleader"] === "true" ? node.leaderWatch.awaited() : undefined;
}

function isReadOnly(path: string, request: unknown): boolean {
  if (path === storepb.Sessions.Txn.path) return isReadOnlyTxn(sessionTxnOf(request as storepb.SessionTxnRequest));
  return path === KV.Txn.path && isReadOnlyTxn(request as etcdserverpb.TxnRequest);
}

function codeOf(error: unknown): number {
  return error instanceof RpcError ? error.status : rpcStatus.unknown;
}

function admitOnLearner(path: string, request: unknown): void {
  const serializable = path !== etcdserverpb.KV.Range.path || (request as etcdserverpb.RangeRequest).serializable;
  if (!learnerPaths.has(path) || !serializable) throw toRpcError(loopErrors.notForLearner);
}
