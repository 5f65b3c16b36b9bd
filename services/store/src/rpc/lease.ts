// etcdserverpb.Lease. Deadlines live in the replicated state; a keepalive is a write that is batched with others.
import { checkLeaseGrant, prepareLeaseGrant, timeToLive } from "@keelson/etcd";
import { streaming, unary, type RpcRegistration, type RpcSink } from "@keelson/ports";
import type { LaneTicket } from "../member/admission/fair-lane.ts";
import type { StoreNode } from "../member/store-node.ts";
import { etcdserverpb } from "@keelson/wire";
import { writeMethod } from "./client-write.ts";
import { refuse, responseOf } from "./outcome.ts";
import type { StopSignal } from "./stop-signal.ts";

const { Lease, LeaseTimeToLiveResponse } = etcdserverpb;

/** Keepalives in flight per stream. The next request is read when there are fewer. */
const keepAlivesInFlightMax = 1_000;
/** etcd's minimum: 1.5 times its default election timeout, rounded up. */
const minTtlSeconds = 2;

export function leaseService(node: StoreNode, stop: StopSignal): RpcRegistration[] {
  return [
    unary(Lease.LeaseGrant, async (request) => {
      refuse(checkLeaseGrant(request));
      const leaseGrant = prepareLeaseGrant(request, { minTtlSeconds, newId: createLeaseId(node) });
      const result = await node.proposeGrowth({ leaseGrant });
      return responseOf(node, "leaseGrant", result);
    }),
    writeMethod(node, { method: Lease.LeaseRevoke, spanName: "lease.revoke" }, async (leaseRevoke, write) => {
      const { cause, actor, traced } = write;
      const result = await traced(node.proposer.propose({ leaseRevoke, cause, actor }));
      return responseOf(node, "leaseRevoke", result);
    }),
    streaming(Lease.LeaseKeepAlive, (requests, sink) => stop.race(keepAlive(node, requests, sink))),
    unary(Lease.LeaseTimeToLive, async (request, context) => {
      const { admission } = node;
      for (let ticket: LaneTicket | undefined; ;) {
        await node.barrier.wait();
        // A large entry that has begun since may have detached a part of the keys.
        if (request.keys && node.state.isApplying) continue;
        const { leases } = node.state;
        const response = LeaseTimeToLiveResponse.encode({
          ...timeToLive(leases.get(request.ID), request.ID, node.clusterTimeMs()),
          header: node.headers.at(),
          keys: request.keys ? leases.keys(request.ID) : [],
        });
        if (ticket !== undefined) return response;
        if (admission.hasRoom(context, response.length)) {
          admission.holdAnswer(context, response.length);
          return response;
        }
        ticket = await admission.awaitRoom(context, response.length);
      }
    }),
    unary(Lease.LeaseLeases, async () => ({
      header: node.headers.at(),
      leases: node.state.leases.list().map(({ id }) => ({ ID: id })),
    })),
  ];
}

/** Responds in request order, with several renewals in flight. */
async function keepAlive(
  node: StoreNode,
  requests: AsyncIterable<etcdserverpb.LeaseKeepAliveRequest>,
  sink: RpcSink<etcdserverpb.LeaseKeepAliveResponse>,
): Promise<void> {
  sink.flushHeaders();
  const failed = Promise.withResolvers<never>();
  let inFlight = 0;
  let previous: Promise<unknown> = Promise.resolve();
  const answer = async (before: Promise<unknown>, id: bigint): Promise<void> => {
    // Taken before the renewal: its revision is then never later than the renewal's.
    const header = node.headers.at();
    const [ttl] = await Promise.all([node.renewals.renew(id), before]);
    sink.send({ header, ID: id, TTL: ttl });
    inFlight--;
  };
  const serve = async (): Promise<void> => {
    for await (const request of requests) {
      inFlight++;
      previous = answer(previous, request.ID);
      previous.catch(failed.reject);
      if (inFlight >= keepAlivesInFlightMax) await previous;
    }
    await previous;
  };
  await Promise.race([serve(), failed.promise]);
}

/** A positive 63-bit id. */
export function createLeaseId(node: StoreNode): bigint {
  const id = (BigInt(node.random32() >>> 1) << 32n) | BigInt(node.random32());
  return id === 0n ? 1n : id;
}
