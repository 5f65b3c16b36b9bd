// Serves KV.Range without blocking the event loop or using unbounded memory. A range that fits one slice is served at
// once. A larger one waits for admission and is read slice by slice at a pinned revision, and identical requests at the
// same revision share one read. A range that is too large to buffer is scanned twice: for its size, and then piece by
// piece as the client consumes it.
import { concatBytes, emptyBytes } from "@keelson/base";
import type { PinnedRevision, RangeAnswer, StoreState } from "@keelson/etcd";
import type { RangeSlice } from "@keelson/mvcc";
import { type Clock, type RpcCallContext, RpcPieces } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { Admission } from "./admission/admission.ts";
import type { LaneTicket } from "./admission/fair-lane.ts";
import { heldAnswerBytesMin, sliceBytesMax } from "./admission/limits.ts";
import { RangeSizes } from "./admission/range-sizes.ts";
import { answerHeldBytesMax, pieceBufferBytes } from "./limits.ts";
import { encodeKvs, encodeRangeResponse, kvsBytes, type KvsField } from "./range-answer.ts";
import { SharedAnswers } from "./shared-answers.ts";
import { withReaderTimeout } from "./stalled-readers.ts";
import { loopErrors, toRpcError, valueOf } from "./store-errors.ts";

type Request = etcdserverpb.RangeRequest;
type Answer = Uint8Array | RpcPieces;

export type RangeReaderOptions = {
  readonly state: Pick<StoreState, "range" | "firstSlice" | "pin" | "pinRetained">;
  /** The encoded header of the current revision. It is the same object until the revision or term changes. */
  readonly header: () => Uint8Array;
  readonly admission: Admission;
  readonly clock: Clock;
};

/** A response of key-values, with what comes before and after them. */
type Layout = {
  readonly request: Request;
  readonly pinned: PinnedRevision;
  readonly field: KvsField;
  readonly front: Uint8Array;
  readonly back: (end: Pick<RangeSlice, "more" | "count">) => Uint8Array;
};

const { RangeRequest, RangeResponse } = etcdserverpb;
const withReferences = { references: true };

export class RangeReader {
  readonly #options: RangeReaderOptions;
  readonly #sizes = new RangeSizes();
  readonly #shared: SharedAnswers;

  constructor(options: RangeReaderOptions) {
    this.#options = options;
    this.#shared = new SharedAnswers(options.admission.answers);
  }

  /** Serves a validated request from the applied state. Throws or rejects with an RpcError. */
  read(request: Request, context: RpcCallContext): Answer | Promise<Answer> {
    const { state, header, admission } = this.#options;
    if (request.rangeEnd.length === 0)
      return encodeRangeResponse({ header: header(), ...valueOf(state.range(request)) });
    const known = this.#sizes.of(request);
    if (known !== undefined) return this.#large(request, context, known);
    const first = valueOf(state.firstSlice(request, withReferences));
    if (!first.isLast) return this.#large(request, context, estimate(request, first));
    const response = encodeRangeResponse({ header: header(), ...first });
    if (response.length >= heldAnswerBytesMin) {
      // The response is already read, so it is only accounted for, until the client has received it.
      this.#sizes.note(request, response.length);
      admission.holdUntilClosed(admission.answers.force(context.peer, response.length), context);
    }
    return response;
  }

  /**
   * Completes the response to a delete that made `revision`, whose previous key-values were too many to hold. They are
   * its range at the revision before. Call it in the turn in which the delete was applied, before any sweep.
   */
  async readDeleted(
    { key, rangeEnd }: etcdserverpb.DeleteRangeRequest,
    context: RpcCallContext,
    { revision, front }: { readonly revision: number; readonly front: Uint8Array },
  ): Promise<RpcPieces> {
    const { state, admission } = this.#options;
    const pinned = state.pinRetained(revision - 1);
    const request = RangeRequest.decode(RangeRequest.encode({ key, rangeEnd }));
    // The delete has taken effect, so its response is accounted for but never queued or refused.
    const ticket = admission.answers.force(context.peer, pieceBufferBytes);
    try {
      return await this.#pieces({ request, pinned, field: "prevKvs", front, back: () => emptyBytes }, context, ticket);
    } catch (error) {
      admission.answers.leave(ticket);
      throw error;
    }
  }

  async #large(request: Request, context: RpcCallContext, cost: number): Promise<Answer> {
    const { admission, header } = this.#options;
    const inPieces = cost > answerHeldBytesMax;
    const ticket = await admission.enter(admission.answers, context, inPieces ? pieceBufferBytes : cost);
    try {
      const held = inPieces ? undefined : await this.#shared.of(request, header(), () => this.#whole(request));
      if (held === undefined) {
        admission.answers.recost(ticket, pieceBufferBytes);
        const answer = await this.#pieces(this.#layoutOf(request), context, ticket);
        this.#sizes.note(request, answer.byteLength);
        return answer;
      }
      this.#sizes.note(request, held.byteLength);
      held.join(ticket);
      admission.holdUntilClosed(ticket, context, () => held.leave(ticket));
      return held.byteLength > sliceBytesMax
        ? new RpcPieces(held.byteLength, iterate(held.parts))
        : concatBytes(held.parts);
    } catch (error) {
      admission.answers.leave(ticket);
      throw error;
    }
  }

  /** Pins the request's revision. */
  #layoutOf(request: Request): Layout {
    const { state, header } = this.#options;
    return {
      request,
      pinned: valueOf(state.pin(request.revision)),
      field: "kvs",
      front: RangeResponse.encode({ header: header() }),
      back: ({ more, count }) => RangeResponse.encode({ more, count }),
    };
  }

  /** The answer in encoded parts, read in slices. Undefined as soon as they are too many bytes to hold. */
  async #whole(request: Request): Promise<Uint8Array[] | undefined> {
    const layout = this.#layoutOf(request);
    const parts: Uint8Array[] = [];
    let size = 0;
    try {
      for await (const part of this.#parts(layout)) {
        size += part.length;
        if (size > answerHeldBytesMax) return undefined;
        parts.push(part);
      }
      return parts;
    } finally {
      layout.pinned.release();
    }
  }

  /**
   * Scans the range for its size, and again for its bytes as the client consumes them. The size of a sorted or filtered
   * range is not known before, so the first scan keeps its bytes for as long as they are few.
   */
  async #pieces(layout: Layout, context: RpcCallContext, ticket: LaneTicket): Promise<RpcPieces> {
    const { admission, clock } = this.#options;
    const { pinned, front } = layout;
    try {
      let size = front.length;
      let kept: Uint8Array[] | undefined = [front];
      const measure = (slice: RangeSlice): void => {
        size += kvsBytes(slice) + (slice.isLast ? layout.back(slice).length : 0);
        if (size > pieceBufferBytes) kept = undefined;
        kept?.push(...encodeSlice(slice, layout));
      };
      for await (const _ of this.#slices(layout, measure))
        if (context.cancelled) throw toRpcError(loopErrors.callerGone);
      admission.holdUntilClosed(ticket, context, pinned.release);
      const parts = kept === undefined ? this.#parts(layout) : iterate(kept);
      return new RpcPieces(size, withReaderTimeout(parts, clock, pinned.release));
    } catch (error) {
      pinned.release();
      throw error;
    }
  }

  async *#parts(layout: Layout): AsyncGenerator<Uint8Array> {
    yield layout.front;
    for await (const parts of this.#slices(layout, (slice) => encodeSlice(slice, layout))) yield* parts;
  }

  /** What `use` makes of each slice, in the turn in which it is read. */
  async *#slices<T>({ request, pinned }: Layout, use: (slice: RangeSlice) => T): AsyncGenerator<T> {
    const { turns } = this.#options.admission;
    await turns.next();
    for (const outcome of pinned.slices(request, withReferences)) {
      const slice = valueOf(outcome);
      yield use(slice);
      if (slice.isLast) return;
      await turns.next();
    }
  }
}

function encodeSlice(slice: RangeSlice, { field, back }: Layout): Uint8Array[] {
  return [encodeKvs(slice, field), slice.isLast ? back(slice) : emptyBytes].filter(({ length }) => length > 0);
}

/** The size of the response, judged by its first slice; infinite if that has no key. */
function estimate(request: Request, first: RangeAnswer): number {
  if (request.countOnly) return 0;
  if (first.kvs.length === 0) return Number.POSITIVE_INFINITY;
  const keys = request.limit > 0 ? Math.min(request.limit, first.count) : first.count;
  return Math.ceil((kvsBytes(first) / first.kvs.length) * keys);
}

async function* iterate(parts: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* parts;
}
