// Serves KV.Range without blocking the event loop or using unbounded memory. A range that fits one slice is served at
// once. A larger one waits for admission and is read slice by slice at a pinned revision, and identical requests at the
// same revision share one read. A range that is too large to buffer is sent in pieces (piecewise-answers.ts).
import { concatBytes } from "@keelson/base";
import type { RangeAnswer, StoreState } from "@keelson/etcd";
import { type RpcCallContext, RpcPieces } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { LaneTicket } from "./admission/fair-lane.ts";
import { heldAnswerBytesMin, sliceBytesMax } from "./admission/limits.ts";
import { RangeSizes } from "./admission/range-sizes.ts";
import { answerHeldBytesMax, pieceBufferBytes } from "./limits.ts";
import { type Answer, iterate, PiecewiseAnswers, type PiecewiseOptions } from "./piecewise-answers.ts";
import { encodeRangeResponse, kvsBytes } from "./range-answer.ts";
import type { FlatPart } from "./response-parts.ts";
import { type HeldAnswer, SharedAnswers } from "./shared-answers.ts";
import { valueOf } from "./store-errors.ts";

type Request = etcdserverpb.RangeRequest;

export type RangeReaderOptions = PiecewiseOptions & {
  readonly state: Pick<StoreState, "range" | "firstSlice" | "pin">;
  /** The encoded header of the current revision. It is the same object until the revision or term changes. */
  readonly header: () => Uint8Array;
};

const { RangeResponse } = etcdserverpb;
const withReferences = { references: true };

export class RangeReader {
  readonly #options: RangeReaderOptions;
  readonly #sizes = new RangeSizes();
  readonly #shared: SharedAnswers;
  readonly #piecewise: PiecewiseAnswers;

  constructor(options: RangeReaderOptions) {
    this.#options = options;
    this.#shared = new SharedAnswers(options.admission.answers);
    this.#piecewise = new PiecewiseAnswers(options);
  }

  /** Serves a validated request from the applied state. Throws or rejects with an RpcError. */
  read(request: Request, context: RpcCallContext): Answer | Promise<Answer> {
    const { state } = this.#options;
    if (request.rangeEnd.length === 0)
      return this.#small(request, context, valueOf(state.range(request, withReferences)));
    const known = this.#sizes.of(request);
    if (known !== undefined) return this.#large(request, context, known);
    const first = valueOf(state.firstSlice(request, withReferences));
    if (!first.isLast) return this.#large(request, context, estimate(request, first));
    if (kvsBytes(first) >= heldAnswerBytesMin) this.#sizes.note(request, kvsBytes(first));
    return this.#small(request, context, first);
  }

  /** Encodes an answer of one slice, unless it must wait for memory. */
  #small(request: Request, context: RpcCallContext, found: RangeAnswer): Answer | Promise<Answer> {
    const { header, admission } = this.#options;
    const bytes = kvsBytes(found);
    if (!admission.hasRoom(context, bytes)) return this.#large(request, context, bytes);
    admission.holdAnswer(context, bytes);
    return encodeRangeResponse({ header: header(), ...found });
  }

  async #large(request: Request, context: RpcCallContext, cost: number): Promise<Answer> {
    const answer =
      (cost > answerHeldBytesMax ? undefined : await this.#buffered(request, context, cost)) ??
      (await this.#pinned(request, (parts) => this.#piecewise.answer(parts, context)));
    if (request.rangeEnd.length > 0) this.#sizes.note(request, answer.byteLength);
    return answer;
  }

  /** The whole response, which identical requests share. Undefined if it turns out too large for the memory that is left. */
  async #buffered(request: Request, context: RpcCallContext, cost: number): Promise<Answer | undefined> {
    const { admission, header } = this.#options;
    const ticket = await admission.enter(admission.answers, context, cost);
    let held: HeldAnswer | undefined;
    try {
      // The lane does not count what clients have left unread for long, but that memory is still taken.
      const isOverdrawn = admission.roomBytes < 0 && cost > pieceBufferBytes;
      if (!isOverdrawn) held = await this.#shared.of(request, header(), () => this.#whole(request, ticket));
    } finally {
      if (held === undefined) admission.answers.leave(ticket);
    }
    if (held === undefined) return undefined;
    const { parts, byteLength } = held;
    held.join(ticket);
    admission.holdUntilClosed(ticket, context, () => held.leave(ticket));
    return byteLength > sliceBytesMax ? new RpcPieces(byteLength, iterate(parts)) : concatBytes(parts);
  }

  /** The answer in encoded parts. Undefined as soon as they are too many bytes, or far more than the ticket was given for. */
  #whole(request: Request, ticket: LaneTicket): Promise<Uint8Array[] | undefined> {
    const { admission } = this.#options;
    const expectedBytesMax = 2 * ticket.cost + heldAnswerBytesMin;
    return this.#pinned(request, async (parts) => {
      const pieces: Uint8Array[] = [];
      let size = 0;
      for await (const piece of this.#piecewise.encode(parts)) {
        size += piece.length;
        const hasOutgrown = size > expectedBytesMax && size - ticket.cost > admission.roomBytes;
        if (size > answerHeldBytesMax || hasOutgrown) return undefined;
        if (size > ticket.cost) admission.answers.recost(ticket, size);
        pieces.push(piece);
      }
      return pieces;
    });
  }

  /** Runs `use` with the parts of the response, while its revision is pinned. */
  async #pinned<T>(request: Request, use: (parts: readonly FlatPart[]) => T | Promise<T>): Promise<T> {
    const { state, header } = this.#options;
    const { revision, release } = valueOf(state.pin(request.revision));
    try {
      const read = { operation: 0, field: "kvs", request, revision, without: [] } as const;
      return await use([RangeResponse.encode({ header: header() }), read]);
    } finally {
      release();
    }
  }
}

/** The size of the response, judged by its first slice; infinite if that has no key. */
function estimate(request: Request, first: RangeAnswer): number {
  if (request.countOnly) return 0;
  if (first.kvs.length === 0) return Number.POSITIVE_INFINITY;
  const keys = request.limit > 0 ? Math.min(request.limit, first.count) : first.count;
  return Math.ceil((kvsBytes(first) / first.kvs.length) * keys);
}
