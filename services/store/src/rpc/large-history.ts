// How the History service answers with a revision that is too large to decode in a step: alone, in one message that is
// sent piece by piece. A message's length comes first, so the revision is encoded twice.
import { AppError, lengthOfVarint, putVarint } from "@keelson/base";
import type { PinnedRevision } from "@keelson/etcd";
import { StepMeter } from "@keelson/mvcc";
import { type RpcCallContext, RpcPieces } from "@keelson/ports";
import { withReaderTimeout } from "../member/stalled-readers.ts";
import { loopErrors, toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";

/** The tag of `revisions`, the first field of RevisionsResponse and of ScanResponse. */
const revisionsTag = 0x0a;

export interface LargeAnswer<Event> {
  /** Keeps the revision readable. It is released when the call closes. */
  readonly pinned: Pick<PinnedRevision, "isReplaced" | "release">;
  /** The encoded fields of the revision that come before its events. */
  readonly head: Uint8Array;
  readonly events: () => Iterable<Event> | AsyncIterable<Event>;
  /** Encodes events as further fields of the revision. It reads the database, if at all, before its first `await`. */
  readonly encode: (events: readonly Event[]) => Promise<Uint8Array> | Uint8Array;
  /** The bytes that `encode` reads for an event. */
  readonly bytesOf: (event: Event) => number;
  /** The other encoded fields of the response. */
  readonly rest: Uint8Array;
}

export async function answerWithLarge<Event>(
  node: StoreNode,
  context: RpcCallContext,
  answer: LargeAnswer<Event>,
): Promise<RpcPieces> {
  const { state, admission, options } = node;
  const { pinned, head, encode, bytesOf, rest } = answer;
  context.onClose(pinned.release);
  const encodeInTurn = async (events: readonly Event[]): Promise<Uint8Array> => {
    await admission.turns.next();
    if (context.cancelled) throw toRpcError(loopErrors.callerGone);
    if (pinned.isReplaced) throw new AppError("state.replaced", "the state was replaced while it was read");
    return encode(events);
  };
  const fields = async function* (): AsyncGenerator<Uint8Array> {
    yield head;
    const meter = new StepMeter(state.stepSize);
    const events: Event[] = [];
    for await (const event of answer.events()) {
      events.push(event);
      if (meter.add(1, bytesOf(event))) yield await encodeInTurn(events.splice(0));
    }
    if (events.length > 0) yield await encodeInTurn(events);
  };
  let length = 0;
  try {
    for await (const bytes of fields()) length += bytes.length;
  } catch (error) {
    pinned.release();
    throw error;
  }
  const front = new Uint8Array(1 + lengthOfVarint(length));
  front[0] = revisionsTag;
  putVarint(front, 1, length);
  const pieces = async function* (): AsyncGenerator<Uint8Array> {
    yield front;
    yield* fields();
    if (rest.length > 0) yield rest;
  };
  return new RpcPieces(front.length + length + rest.length, withReaderTimeout(pieces(), options.clock, pinned.release));
}
