// Serves KV.Range without blocking the event loop or using unbounded memory. A range that fits one slice is served at
// once. A larger one waits for admission and is read slice by slice at a pinned revision, and identical requests at the
// same revision share one read. A range that is too large to buffer is scanned twice: for its size, and then piece by
// piece as the client consumes it.
import { keyAfter } from "@keelson/base";
import type { Outcome, PinnedRevision, RangeAnswer, StoreState } from "@keelson/etcd";
import { type Clock, type RpcCallContext, RpcPieces } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { Admission } from "./admission/admission.ts";
import type { LaneTicket } from "./admission/fair-lane.ts";
import { heldAnswerBytesMin, sliceBytesMax, sliceKeysMax } from "./admission/limits.ts";
import { RangeSizes } from "./admission/range-sizes.ts";
import { answerHeldBytesMax, pieceBufferBytes } from "./limits.ts";
import { encodeKvs, encodeRangeResponse, kvsBytes } from "./range-answer.ts";
import { SharedAnswers } from "./shared-answers.ts";
import { withReaderTimeout } from "./stalled-readers.ts";
import { loopErrors, toRpcError } from "./store-errors.ts";

type Request = etcdserverpb.RangeRequest;
type Answer = Uint8Array | RpcPieces;

export type RangeReaderOptions = {
  readonly state: Pick<StoreState, "range" | "pin">;
  /** The encoded header of the current revision. It is the same object until the revision or term changes. */
  readonly header: () => Uint8Array;
  readonly admission: Admission;
  readonly clock: Clock;
};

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
    if (request.rangeEnd.length === 0 || request.countOnly) return this.#atOnce(request);
    const known = this.#sizes.of(request);
    if (known !== undefined) return this.#large(request, context, known);
    const { state } = this.#options;
    const slice = sliceOf(request, 0);
    const first = valueOf(
      isPlain(request) ? state.range({ ...request, ...slice.request }, slice.options) : state.range(request),
    );
    const bytes = kvsBytes(first);
    const complete = !first.more || !isPlain(request) || first.kvs.length === request.limit;
    if (!complete) return this.#large(request, context, estimate(request, first, bytes));
    if (bytes < heldAnswerBytesMin) return encodeRangeResponse({ header: this.#options.header(), ...first });
    return this.#small(request, context, first);
  }

  #atOnce(request: Request): Uint8Array {
    const { state, header } = this.#options;
    return encodeRangeResponse({ header: header(), ...valueOf(state.range(request)) });
  }

  /** Accounts for a response that is already read, until the client has received it. */
  #small(request: Request, context: RpcCallContext, first: RangeAnswer): Uint8Array {
    const { header, admission } = this.#options;
    const bytes = encodeRangeResponse({ header: header(), ...first });
    this.#sizes.note(request, bytes.length);
    admission.holdUntilClosed(admission.answers.force(context.peer, bytes.length), context);
    return bytes;
  }

  async #large(request: Request, context: RpcCallContext, cost: number): Promise<Answer> {
    const { admission } = this.#options;
    const inPieces = isPlain(request) && cost > answerHeldBytesMax;
    const ticket = await admission.enter(admission.answers, context, inPieces ? pieceBufferBytes : cost);
    try {
      if (inPieces) return await this.#pieces(request, context, ticket);
      const held = await this.#shared.of(request, this.#options.header(), () => this.#whole(request));
      this.#noteSize(request, held.byteLength);
      held.join(ticket);
      admission.holdUntilClosed(ticket, context, () => held.leave(ticket));
      return held.byteLength > sliceBytesMax ? new RpcPieces(held.byteLength, iterate(held.parts)) : held.whole();
    } catch (error) {
      admission.answers.leave(ticket);
      throw error;
    }
  }

  /** Small answers need no waiting and are not shared. */
  #noteSize(request: Request, bytes: number): void {
    if (bytes < heldAnswerBytesMin) this.#sizes.forget(request);
    else this.#sizes.note(request, bytes);
  }

  /** The answer in encoded parts, read in slices. */
  async #whole(request: Request): Promise<Uint8Array[]> {
    const { state, header } = this.#options;
    if (!isPlain(request)) return [this.#atOnce(request)];
    const front = etcdserverpb.RangeResponse.encode({ header: header() });
    const pinned = valueOf(state.pin(request.revision));
    try {
      const parts = [front];
      let tail = { more: false, count: 0 };
      for await (const slice of this.#slices(request, pinned, encodeKvs)) {
        parts.push(slice.read);
        tail = { more: slice.more, count: slice.total };
      }
      parts.push(etcdserverpb.RangeResponse.encode(tail));
      return parts;
    } finally {
      pinned.release();
    }
  }

  /** Scans the range for its size, and again for its bytes as the client consumes them. */
  async #pieces(request: Request, context: RpcCallContext, ticket: LaneTicket): Promise<RpcPieces> {
    const { state, header, admission, clock } = this.#options;
    const front = etcdserverpb.RangeResponse.encode({ header: header() });
    const pinned = valueOf(state.pin(request.revision));
    try {
      let size = 0;
      let tail = { more: false, count: 0 };
      for await (const slice of this.#slices(request, pinned, kvsBytes)) {
        size += slice.read;
        tail = { more: slice.more, count: slice.total };
        if (context.cancelled) throw toRpcError(loopErrors.callerGone);
      }
      const back = etcdserverpb.RangeResponse.encode(tail);
      const slices = this.#slices(request, pinned, encodeKvs);
      const pieces = async function* (): AsyncGenerator<Uint8Array> {
        yield front;
        for await (const slice of slices) yield slice.read;
        yield back;
      };
      this.#sizes.note(request, front.length + size + back.length);
      admission.holdUntilClosed(ticket, context, pinned.release);
      return new RpcPieces(front.length + size + back.length, withReaderTimeout(pieces(), clock, pinned.release));
    } catch (error) {
      pinned.release();
      throw error;
    }
  }

  /**
   * What `use` makes of each slice of a plain range, in a turn of its own. `total` is the number of keys, known from the
   * first one on.
   */
  async *#slices<T>(
    request: Request,
    pinned: PinnedRevision,
    use: (slice: RangeAnswer) => T,
  ): AsyncGenerator<{ readonly read: T; readonly more: boolean; readonly total: number }> {
    const { turns, passing } = this.#options.admission;
    let { key } = request;
    let total = 0;
    for (let read = 0; ;) {
      await turns.next();
      const slice = sliceOf(request, read);
      const options = { ...slice.options, skipCount: read > 0 };
      const answer = valueOf(pinned.range({ ...request, ...slice.request, key }, options));
      if (read === 0) total = answer.count;
      read += answer.kvs.length;
      yield { read: use(answer), more: answer.more, total };
      passing.add(kvsBytes(answer));
      if (!answer.more || answer.lastKey === undefined || read === request.limit) return;
      key = keyAfter(answer.lastKey);
    }
  }
}

/** True for a range in key order without filters, which can be resumed after its last key. */
function isPlain(request: Request): boolean {
  const { SortOrder, SortTarget } = etcdserverpb;
  const sorted = request.sortTarget !== SortTarget.KEY || request.sortOrder === SortOrder.DESCEND;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return !sorted && minModRevision + maxModRevision + minCreateRevision + maxCreateRevision === 0;
}

/** Bounds of the next slice after `read` keys. */
function sliceOf(request: Request, read: number) {
  const limit = request.limit > 0 ? Math.min(request.limit - read, sliceKeysMax) : sliceKeysMax;
  return { request: { limit }, options: { maxBytes: sliceBytesMax, references: true } };
}

function estimate(request: Request, first: RangeAnswer, bytes: number): number {
  const keys = request.limit > 0 ? Math.min(request.limit, first.count) : first.count;
  return Math.ceil((bytes / Math.max(1, first.kvs.length)) * keys);
}

async function* iterate(parts: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* parts;
}

function valueOf<T>(outcome: Outcome<T>): T {
  if (outcome.ok) return outcome.value;
  throw toRpcError(outcome.error);
}
