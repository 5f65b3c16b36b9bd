// Sends a response whose reads do not fit the member's memory. A message's length comes first, so each read is scanned twice at its
// pinned revision: for its size, and then slice by slice as the client consumes it.
//
// The second scan waits for memory only after the handler has returned. Otherwise a client that stops reading would keep the places
// of its requests in their lanes, and so block other clients' writes.
import { concatBytes, emptyBytes, must } from "@keelson/base";
import { type DeferredRead, etcdErrors, inKeyRange, type StoreState } from "@keelson/etcd";
import { keyOf, type RangeSlice } from "@keelson/mvcc";
import { type Clock, type RpcCallContext, RpcError, RpcPieces, rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { Admission } from "./admission/admission.ts";
import { sliceBytesMax } from "./admission/limits.ts";
import { answerBytesMax, pieceBufferBytes } from "./limits.ts";
import { encodeKvs, kvsBytes } from "./range-answer.ts";
import { byteLengthOf, type FlatPart, flatten, type ResponsePart } from "./response-parts.ts";
import { inTime, withReaderTimeout } from "./stalled-readers.ts";
import { loopErrors, toRpcError, valueOf } from "./store-errors.ts";

export type Answer = Uint8Array | RpcPieces;

export type PiecewiseOptions = {
  readonly state: Pick<StoreState, "pinRetained" | "retainedRevision">;
  readonly admission: Admission;
  readonly clock: Clock;
};

/** The encoded size of each read, and its bytes if those of all reads are few. */
type Measured = {
  readonly sizes: ReadonlyMap<DeferredRead, number>;
  readonly kept: ReadonlyMap<DeferredRead, readonly Uint8Array[]> | undefined;
};

type Pins = Map<number, ReturnType<StoreState["pinRetained"]>>;

const withReferences = { references: true };

export class PiecewiseAnswers {
  readonly #options: PiecewiseOptions;

  constructor(options: PiecewiseOptions) {
    this.#options = options;
  }

  /** Call it while the revisions of the reads are retained. Rejects with an RpcError. */
  answer(parts: readonly ResponsePart[], context: RpcCallContext): Answer | Promise<Answer> {
    const [first] = parts;
    if (parts.length > 1 || !(first instanceof Uint8Array)) return this.#inPieces(parts, context);
    this.#options.admission.holdAnswer(context, first.length);
    return first;
  }

  /**
   * The same for a write that was applied in this turn, at `revision`. Without `parts`, its response is lost. No failure may
   * look like a refusal, because the write has taken effect.
   */
  answerWrite(
    parts: readonly ResponsePart[] | undefined,
    context: RpcCallContext,
    revision: number,
  ): Answer | Promise<Answer> {
    const unanswered = (why: string): RpcError =>
      new RpcError(rpcStatus.unknown, `etcdserver: the request was applied at revision ${revision}, but ${why}`);
    if (parts === undefined) throw unanswered("what it reads between two of its own writes is too large to send");
    const failure = (error: unknown): RpcError =>
      error instanceof TooLarge ? unanswered(error.reason) : toRpcError(loopErrors.timeout);
    const answer = this.answer(parts, context);
    if (!(answer instanceof Promise)) return answer;
    return answer.then(
      (ready) =>
        ready instanceof RpcPieces ? new RpcPieces(ready.byteLength, failingAs(ready.pieces, failure)) : ready,
      (error: unknown) => Promise.reject(failure(error)),
    );
  }

  /** The bytes of the parts, one slice in each turn. The caller keeps their revisions pinned. */
  async *encode(parts: readonly FlatPart[]): AsyncGenerator<Uint8Array> {
    const pins = this.#pin(parts);
    try {
      yield* this.#encode(parts, pins);
    } finally {
      unpin(pins);
    }
  }

  async #inPieces(parts: readonly ResponsePart[], context: RpcCallContext): Promise<Answer> {
    const { admission, clock } = this.#options;
    const unmeasured = flatten(parts, () => 0);
    const pins = this.#pin(unmeasured);
    const heldBytes = byteLengthOf(unmeasured, () => 0);
    context.onClose(admission.reserve(heldBytes));
    context.onClose(() => unpin(pins));
    const { sizes, kept } = await admission.scan(context, () => this.#measure(unmeasured, pins, context));
    const sizeOf = (read: DeferredRead): number => must(sizes.get(read), "every read is measured");
    const flat = flatten(parts, sizeOf);
    const size = byteLengthOf(flat, sizeOf);
    refuseIfTooLarge(size, context);
    if (kept !== undefined && admission.hasRoom(context, size)) {
      unpin(pins);
      admission.holdAnswer(context, size);
      const pieces = flat.flatMap((part) => (part instanceof Uint8Array ? [part] : (kept.get(part) ?? [])));
      return size > sliceBytesMax ? new RpcPieces(size, iterate(pieces)) : concatBytes(pieces);
    }
    const bufferBytes = context.bufferedBytesMax === undefined ? Math.min(size, pieceBufferBytes) : size;
    const pieces = withReaderTimeout(this.#encode(flat, pins), clock, () => unpin(pins));
    return new RpcPieces(size, this.#whenThereIsRoom(pieces, context, bufferBytes));
  }

  async *#whenThereIsRoom(
    pieces: AsyncIterable<Uint8Array>,
    context: RpcCallContext,
    bufferBytes: number,
  ): AsyncGenerator<Uint8Array> {
    const { admission, clock } = this.#options;
    await inTime(admission.awaitRoom(context, bufferBytes), clock);
    yield* pieces;
  }

  #pin(parts: readonly FlatPart[]): Pins {
    const { state } = this.#options;
    const revisions = new Set(parts.flatMap((part) => (part instanceof Uint8Array ? [] : [part.revision])));
    // A snapshot may have replaced the state since the request ran.
    if (Math.min(...revisions) < state.retainedRevision) throw toRpcError(etcdErrors.compacted);
    return new Map([...revisions].map((revision) => [revision, state.pinRetained(revision)]));
  }

  /** The size of a sorted or filtered range is not known before, so this scan keeps the bytes while they are few and have room. */
  async #measure(parts: readonly FlatPart[], pins: Pins, context: RpcCallContext): Promise<Measured> {
    const sizes = new Map<DeferredRead, number>();
    let kept: Map<DeferredRead, Uint8Array[]> | undefined = new Map();
    let total = 0;
    for (const read of parts) {
      if (read instanceof Uint8Array) continue;
      const before = total;
      kept?.set(read, []);
      const measure = (slice: RangeSlice): void => {
        total += kvsBytes(slice) + endOf(slice, read).length;
        if (total > pieceBufferBytes || !this.#options.admission.hasRoom(context, total)) kept = undefined;
        kept?.get(read)?.push(...encodeSlice(slice, read));
      };
      for await (const _ of this.#slices(read, pins, measure)) {
        if (context.cancelled) throw toRpcError(loopErrors.callerGone);
        refuseIfTooLarge(total, context);
      }
      sizes.set(read, total - before);
    }
    return { sizes, kept };
  }

  async *#encode(parts: readonly FlatPart[], pins: Pins): AsyncGenerator<Uint8Array> {
    for (const part of parts) {
      if (part instanceof Uint8Array) yield part;
      else for await (const pieces of this.#slices(part, pins, (slice) => encodeSlice(slice, part))) yield* pieces;
    }
  }

  /** What `use` makes of each slice, in the turn in which it is read. */
  async *#slices<T>(read: DeferredRead, pins: Pins, use: (slice: RangeSlice) => T): AsyncGenerator<T> {
    const { turns } = this.#options.admission;
    const isWanted = (kv: Uint8Array): boolean => !read.without.some((range) => inKeyRange(range, keyOf(kv)));
    const slices = pins.get(read.revision)?.slices(read.request, withReferences)[Symbol.iterator]();
    for (;;) {
      await turns.next();
      // The pins are gone once the call has closed.
      const next = pins.size === 0 ? undefined : slices?.next();
      if (next === undefined || next.done === true) throw toRpcError(loopErrors.callerGone);
      const slice = valueOf(next.value);
      yield use(read.without.length === 0 ? slice : { ...slice, kvs: slice.kvs.filter(isWanted) });
      if (slice.isLast) return;
    }
  }
}

export async function* iterate(parts: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* parts;
}

/** The response is larger than its transport allows. */
class TooLarge extends RpcError {
  readonly reason: string;

  constructor(bytesMax: number) {
    const reason = `the response is larger than the maximum of ${bytesMax} bytes; use a limit`;
    super(rpcStatus.resourceExhausted, `etcdserver: ${reason}`);
    this.reason = reason;
  }
}

function refuseIfTooLarge(bytes: number, { bufferedBytesMax: bytesMax = answerBytesMax }: RpcCallContext): void {
  if (bytes > bytesMax) throw new TooLarge(bytesMax);
}

function unpin(pins: Pins): void {
  for (const { release } of pins.values()) release();
  pins.clear();
}

function encodeSlice(slice: RangeSlice, read: DeferredRead): Uint8Array[] {
  return [encodeKvs(slice, read.field), endOf(slice, read)].filter(({ length }) => length > 0);
}

/** What follows the last key-value of a range. */
function endOf({ isLast, more, count }: RangeSlice, { field }: DeferredRead): Uint8Array {
  return isLast && field === "kvs" ? etcdserverpb.RangeResponse.encode({ more, count }) : emptyBytes;
}

async function* failingAs(
  pieces: AsyncIterable<Uint8Array>,
  failure: (error: unknown) => RpcError,
): AsyncGenerator<Uint8Array> {
  try {
    yield* pieces;
  } catch (error) {
    throw failure(error);
  }
}
