// Admission control, which keeps one heavy client from starving leases, other clients' small requests, or the member
// itself. Each kind of work has a lane. Writes, leases and short reads enter freely until their lane is loaded. Large
// responses and full scans always queue per client. Used by the guard before every handler, and by handlers that read a
// lot.
import type { Clock, Metrics, RpcCallContext } from "@keelson/ports";
import { Turns } from "@keelson/process";
import { etcdserverpb, storepb } from "@keelson/wire";
import { loopErrors, toRpcError } from "../store-errors.ts";
import { FairLane, type LaneTicket } from "./fair-lane.ts";
import {
  answerLane,
  answerOverdueMs,
  heldAnswerBytesMin,
  leaseLane,
  readLane,
  requestBaseBytes,
  scanLane,
  walkLane,
  writeLane,
} from "./limits.ts";
import { baseCost, putCost, txnCost } from "./request-cost.ts";

/** The lane and the cost function of one RPC. */
export interface Gate {
  readonly lane: FairLane;
  /** Estimate from the request alone. */
  readonly costOf: (request: never) => number;
}

export type AdmissionOptions = {
  readonly clock: Clock;
  readonly metrics: Metrics;
};

const { KV, Lease, Maintenance } = etcdserverpb;
const { History, Sessions } = storepb;

const sessionTxnCost = ({ txn }: storepb.SessionTxnRequest): number => (txn ? txnCost(txn) : baseCost());
const oneWalk = (): number => 1;

export class Admission {
  readonly turns: Turns;
  readonly writes = new FairLane(writeLane);
  readonly leases = new FairLane(leaseLane);
  readonly reads = new FairLane(readLane);
  /** Large responses, until the transport has released them. */
  readonly answers = new FairLane(answerLane);
  /** Reads of many steps, until their response is known. */
  readonly scans = new FairLane(scanLane);
  /** Full scans: hashes and snapshots. */
  readonly walks = new FairLane(walkLane);
  readonly #clock: Clock;
  readonly #gates = new Map<string, Gate>();
  #reservedBytes = 0;

  constructor({ clock, metrics }: AdmissionOptions) {
    this.#clock = clock;
    const { writes, leases, reads, walks } = this;
    this.turns = new Turns(clock, { isLoaded: () => writes.inFlight + leases.inFlight + reads.inFlight > 0 });
    const gate = (lane: FairLane, costOf: Gate["costOf"], ...methods: readonly { readonly path: string }[]): void => {
      for (const { path } of methods) this.#gates.set(path, { lane, costOf });
    };
    gate(writes, putCost, KV.Put);
    gate(writes, txnCost, KV.Txn);
    gate(writes, sessionTxnCost, Sessions.Txn);
    gate(writes, baseCost, KV.DeleteRange, KV.Compact, Sessions.Open);
    gate(reads, baseCost, KV.Range, History.Revisions, History.Scan, History.Range);
    gate(leases, baseCost, Lease.LeaseGrant, Lease.LeaseRevoke, Lease.LeaseTimeToLive, Lease.LeaseLeases);
    gate(walks, oneWalk, Maintenance.Hash, Maintenance.HashKV);
    this.#register(metrics);
  }

  /** Undefined for RPCs without admission control, such as long-lived streams and status requests. */
  gateOf(path: string): Gate | undefined {
    return this.#gates.get(path);
  }

  /** Waits for the caller's turn. Rejects with `too many requests` when the queues are full. */
  enter(lane: FairLane, context: RpcCallContext, cost: number): Promise<LaneTicket> {
    return new Promise((resolve, reject) => {
      const waits = lane.enter(context.peer, {
        cost,
        gone: () => context.cancelled,
        start: resolve,
        drop: () => reject(toRpcError(loopErrors.callerGone)),
      });
      if (!waits) reject(toRpcError(loopErrors.tooManyRequests));
    });
  }

  /**
   * Holds a response's ticket until the call closes. After a while it counts only against its own client, so a client
   * that does not read cannot block others.
   */
  holdUntilClosed(ticket: LaneTicket, context: RpcCallContext, released?: () => void): void {
    const timer = this.#clock.after(answerOverdueMs, () => this.answers.markOverdue(ticket));
    context.onClose(() => {
      timer.cancel();
      released?.();
      this.answers.leave(ticket);
    });
  }

  /** What is left of the one memory budget that all responses share. Negative while it is overdrawn. */
  get roomBytes(): number {
    const { limits, cost, overdueCost } = this.answers;
    return limits.costMax - cost - overdueCost - this.#reservedBytes;
  }

  /** Whether a response of this size may be read without waiting for its turn. */
  hasRoom({ peer }: RpcCallContext, bytes: number): boolean {
    if (bytes < heldAnswerBytesMin) return true;
    const { answers } = this;
    return bytes <= this.roomBytes && answers.heldBy(peer) + bytes <= answers.limits.clientCostMax;
  }

  /** Accounts for a response that is already read, until the client has received it. */
  holdAnswer(context: RpcCallContext, bytes: number): void {
    if (bytes >= heldAnswerBytesMin) this.holdUntilClosed(this.answers.force(context.peer, bytes), context);
  }

  /** Waits until a response of about this size may be read, and accounts for it until the client has received it. */
  async awaitRoom(context: RpcCallContext, bytes: number): Promise<LaneTicket> {
    const ticket = await this.enter(this.answers, context, bytes);
    this.holdUntilClosed(ticket, context);
    return ticket;
  }

  /**
   * Accounts for memory of a response that still waits for its turn, until the returned function is called. It takes no ticket,
   * because the response would then wait for itself.
   */
  reserve(bytes: number): () => void {
    this.#reservedBytes += bytes;
    return () => void (this.#reservedBytes -= bytes);
  }

  /** Runs a read of many steps when it is the caller's turn. */
  async scan<T>(context: RpcCallContext, read: () => Promise<T>): Promise<T> {
    const ticket = await this.enter(this.scans, context, 1);
    try {
      return await read();
    } finally {
      this.scans.leave(ticket);
    }
  }

  /** Delays a read while the client has too many unread responses. */
  async beforeRead(context: RpcCallContext): Promise<void> {
    const { answers } = this;
    if (answers.heldBy(context.peer) <= answers.limits.clientCostMax) return;
    answers.leave(await this.enter(answers, context, requestBaseBytes));
  }

  #register(metrics: Metrics): void {
    const { writes: write, leases: lease, reads: read, answers: answer, scans: scan, walks: walk } = this;
    const lanes = { write, lease, read, answer, scan, walk };
    const gauge = (name: string, help: string, figureOf: (lane: FairLane) => number): void => {
      const instrument = metrics.gauge(`keelson_store_admission_${name}`, help);
      metrics.onCollect(() => {
        for (const [lane, state] of Object.entries(lanes)) instrument.set(figureOf(state), { lane });
      });
    };
    gauge("in_flight", "Requests in flight.", (lane) => lane.inFlight);
    gauge("cost_bytes", "Estimated cost of the requests in flight, in bytes.", (lane) => lane.cost);
    gauge("queued", "Requests waiting in the queues.", (lane) => lane.queued);
    gauge("overdue", "Responses that their clients have not read in time.", (lane) => lane.overdue);
    const refused = metrics.counter(
      "keelson_store_admission_refused_total",
      "Requests rejected because the queues were full.",
    );
    const seen = new Map<string, number>();
    metrics.onCollect(() => {
      for (const [lane, state] of Object.entries(lanes)) {
        refused.add(state.refused - (seen.get(lane) ?? 0), { lane });
        seen.set(lane, state.refused);
      }
    });
  }
}
