// Lays out a response that lacks some of its reads (`DeferredRead`): what is already encoded, the reads in their places, and the
// nested messages around them, whose lengths are known only once those reads are measured.
import { concatBytes, type Init, lengthOfVarint, putVarint } from "@keelson/base";
import type { DeferredRead, PartialResponse } from "@keelson/etcd";
import { etcdserverpb } from "@keelson/wire";

export type FlatPart = Uint8Array | DeferredRead;
/** A field whose value is the concatenation of `parts`. */
type NestedPart = { readonly tag: number; readonly parts: readonly ResponsePart[] };
export type ResponsePart = FlatPart | NestedPart;

const { DeleteRangeResponse, PutResponse, RangeResponse, ResponseOp, TxnResponse } = etcdserverpb;

/** The tags of TxnResponse.responses, of the fields of ResponseOp, and of SessionTxnResponse.txn. */
const tags = { responses: 0x1a, range: 0x0a, put: 0x12, deleteRange: 0x1a, txn: 0x22, sessionTxn: 0x0a } as const;

/** This and the next two return undefined if a read is lost. */
export function putParts(
  { message, missing }: PartialResponse<etcdserverpb.PutResponse>,
  header: Uint8Array,
): ResponsePart[] | undefined {
  if (missing === "lost") return undefined;
  const front = PutResponse.encode({ header, prevKv: message.prevKv });
  return missing === undefined ? [front] : [front, ...missing];
}

export function deleteParts(
  { message, missing }: PartialResponse<etcdserverpb.DeleteRangeResponse>,
  header: Uint8Array,
): ResponsePart[] | undefined {
  return missing === "lost" ? undefined : [DeleteRangeResponse.encode({ ...message, header }), ...(missing ?? [])];
}

export function txnParts(
  { message, missing }: PartialResponse<etcdserverpb.TxnResponse>,
  header: Uint8Array,
): ResponsePart[] | undefined {
  if (missing === "lost") return undefined;
  const response = { header, succeeded: message.succeeded, responses: message.responses };
  if (missing === undefined) return [TxnResponse.encode(response)];
  return nestedParts(response, { reads: new Map(missing.map((read) => [read.operation, read])), operation: 0 });
}

/** Makes the parts of a TxnResponse those of a SessionTxnResponse. */
export function inSessionResponse(parts: readonly ResponsePart[]): ResponsePart[] {
  const [first] = parts;
  if (parts.length > 1 || !(first instanceof Uint8Array)) return [{ tag: tags.sessionTxn, parts }];
  return [concatBytes([fieldHead(tags.sessionTxn, first.length), first])];
}

/** The parts without nesting, given the encoded size of each read. */
export function flatten(parts: readonly ResponsePart[], sizeOf: (read: DeferredRead) => number): FlatPart[] {
  return parts.flatMap((part) => {
    if (!("tag" in part)) return [part];
    const inner = flatten(part.parts, sizeOf);
    return [fieldHead(part.tag, byteLengthOf(inner, sizeOf)), ...inner];
  });
}

export function byteLengthOf(parts: readonly FlatPart[], sizeOf: (read: DeferredRead) => number): number {
  return parts.reduce((sum, part) => sum + (part instanceof Uint8Array ? part.length : sizeOf(part)), 0);
}

/** `walk.operation` counts the puts, deletes and ranges, as `DeferredRead.operation` does. */
function nestedParts(
  { header, succeeded, responses = [] }: Init<etcdserverpb.TxnResponse>,
  walk: { readonly reads: ReadonlyMap<number, DeferredRead>; operation: number },
): ResponsePart[] {
  const operationPart = (response: Init<etcdserverpb.ResponseOp>): ResponsePart => {
    const { responseRange, responsePut, responseDeleteRange, responseTxn } = response as etcdserverpb.ResponseOp;
    if (responseTxn !== undefined) return { tag: tags.txn, parts: nestedParts(responseTxn, walk) };
    const read = walk.reads.get(walk.operation++);
    if (read === undefined) return ResponseOp.encode(response);
    if (responseRange !== undefined) return { tag: tags.range, parts: [RangeResponse.encode(responseRange), read] };
    if (responsePut !== undefined) return { tag: tags.put, parts: [PutResponse.encode(responsePut), read] };
    return { tag: tags.deleteRange, parts: [DeleteRangeResponse.encode(responseDeleteRange ?? {}), read] };
  };
  const fields = responses.map((response) => ({
    tag: tags.responses,
    parts: [operationPart(response as Init<etcdserverpb.ResponseOp>)],
  }));
  return [TxnResponse.encode({ header, succeeded }), ...fields];
}

function fieldHead(tag: number, length: number): Uint8Array {
  const head = new Uint8Array(1 + lengthOfVarint(length));
  head[0] = tag;
  putVarint(head, 1, length);
  return head;
}
