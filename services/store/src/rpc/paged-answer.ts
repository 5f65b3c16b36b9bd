// How the History service answers with a revision of several pages: alone, in one message that is sent piece by piece.
// A message's length comes first, so the revision is read and encoded twice.
import { lengthOfVarint, putVarint } from "@keelson/base";
import { type RpcCallContext, RpcPieces } from "@keelson/ports";
import type { RevisionReader } from "../member/revision-reader.ts";
import { withReaderTimeout } from "../member/stalled-readers.ts";
import { loopErrors, toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";

/** The tag of `revisions`, the first field of RevisionsResponse and of ScanResponse. */
const revisionsTag = 0x0a;

export interface PagedAnswer {
  /** The reader of the revision. It is released when the call closes. */
  readonly reader: RevisionReader;
  /** The revision's encoded fields, a page at a time. */
  readonly fields: () => Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  /** The other encoded fields of the response. */
  readonly rest: Uint8Array;
}

export async function answerInPages(
  { admission, options }: StoreNode,
  context: RpcCallContext,
  { reader, fields, rest }: PagedAnswer,
): Promise<RpcPieces> {
  const release = (): void => options.scope.run("release", () => reader.release());
  context.onClose(release);
  const inTurns = async function* (): AsyncGenerator<Uint8Array> {
    for await (const bytes of fields()) {
      yield bytes;
      await admission.turns.next();
      if (context.cancelled) throw toRpcError(loopErrors.callerGone);
    }
  };
  let length = 0;
  for await (const bytes of inTurns()) length += bytes.length;
  const front = new Uint8Array(1 + lengthOfVarint(length));
  front[0] = revisionsTag;
  putVarint(front, 1, length);
  const pieces = async function* (): AsyncGenerator<Uint8Array> {
    yield front;
    yield* inTurns();
    if (rest.length > 0) yield rest;
  };
  return new RpcPieces(front.length + length + rest.length, withReaderTimeout(pieces(), options.clock, release));
}
