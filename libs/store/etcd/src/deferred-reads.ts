// What a transaction, or a write with `prev_kv`, reads can be larger than a member's memory. A response holds its reads only
// within a budget. The others are *deferred*: the member reads them from the history afterwards, as fast as the client takes them.
//
// Only the member that answers a request reads for it, and no read changes the state. So a write has the same outcome on every
// member and in a replay, whatever was held or deferred.
import { emptyBytes } from "@keelson/base";
import type { StepSize } from "@keelson/mvcc";
import { etcdserverpb } from "@keelson/wire";
import { isBefore, type KeyRange, keyRange } from "./key-range.ts";
import { heldReadSteps, smallReadsPerStep, unrepeatableReadBytesMax } from "./limits.ts";

/** A put, a delete or a range. */
export type Operation = Partial<etcdserverpb.RequestOp>;

/** The key-values that one operation's response lacks. */
export interface DeferredRead {
  /** The operation's number among the puts, deletes and ranges that were executed, from 0. */
  readonly operation: number;
  /** With `kvs`, the response also lacks `more` and `count`. */
  readonly field: "kvs" | "prevKvs" | "prevKv";
  readonly request: etcdserverpb.RangeRequest;
  /** Replaces the request's. */
  readonly revision: number;
  /** The keys of these ranges do not belong to the answer, because an earlier operation had deleted them. */
  readonly without: readonly KeyRange[];
}

/** `lost`: a read was too large to hold and cannot be repeated, so there is no response. */
export type MissingReads = readonly DeferredRead[] | "lost";

/** A read that can be repeated, at a revision of its own or at the one before or after its transaction. */
export type RepeatableRead = Omit<DeferredRead, "revision"> & { readonly at: number | "before" | "after" };

/** What the member can still spend on responses. The requests of one step share it. */
export type ReadRoom = { bytes: number };

/** The bytes that one request's response may hold. */
export class ReadBudget {
  readonly #room: ReadRoom;
  readonly #stepBytes: number;
  #heldBytes = 0;

  constructor(room: ReadRoom, { bytes }: StepSize) {
    this.#room = room;
    this.#stepBytes = bytes;
  }

  /** True if the response may hold so many bytes more. A small one always may, since the requests in flight are limited. */
  fits(bytes: number): boolean {
    const total = this.#heldBytes + bytes;
    if (total <= this.#stepBytes / smallReadsPerStep) return true;
    return total <= heldReadSteps * this.#stepBytes && bytes <= this.#room.bytes;
  }

  /** The same for a read that cannot be repeated, which may exceed the room by a reserve. */
  fitsReserve(bytes: number): boolean {
    return this.#heldBytes + bytes <= unrepeatableReadBytesMax && bytes <= this.#room.bytes + unrepeatableReadBytesMax;
  }

  spend(bytes: number): void {
    this.#heldBytes += bytes;
    this.#room.bytes -= bytes;
  }
}

const plainRange = etcdserverpb.RangeRequest.decode(emptyBytes);

/**
 * How to repeat the read of `operations[operation]`. `operations` are those that a transaction executed, and `writes` says
 * which may have changed anything. Undefined if the read saw a state that is no revision: it stands between two writes to its
 * range, or it is a delete that removed what the same transaction had put, which etcd allows for an open-ended one.
 */
export function repeatableRead(
  operations: readonly Operation[],
  operation: number,
  writes: (operation: number) => boolean = () => true,
): RepeatableRead | undefined {
  const { requestRange, requestPut, requestDeleteRange } = operations[operation] ?? {};
  const own = requestRange ?? requestDeleteRange ?? { key: requestPut?.key ?? emptyBytes, rangeEnd: emptyBytes };
  const range = keyRange(own.key, own.rangeEnd);
  const overlapping = operations.flatMap((other, number) => {
    const written = number !== operation && writes(number) ? writtenRange(other) : undefined;
    const overlaps = written !== undefined && isBefore(range.from, written.to) && isBefore(written.from, range.to);
    return overlaps ? [{ written, isPut: other.requestPut !== undefined, isEarlier: number < operation }] : [];
  });
  const earlier = overlapping.filter(({ isEarlier }) => isEarlier);
  if (requestRange !== undefined) {
    const read = { operation, field: "kvs", request: requestRange, without: [] } as const;
    if (requestRange.revision > 0) return { ...read, at: requestRange.revision };
    if (earlier.length === 0) return { ...read, at: "before" };
    return earlier.length === overlapping.length ? { ...read, at: "after" } : undefined;
  }
  if (earlier.some(({ isPut }) => isPut)) return undefined;
  return {
    operation,
    field: requestPut === undefined ? "prevKvs" : "prevKv",
    request: { ...plainRange, key: own.key, rangeEnd: own.rangeEnd },
    at: "before",
    without: earlier.map(({ written }) => written),
  };
}

/** `revisions` are the store's before and after the transaction. */
export function deferredRead(
  { at, ...read }: RepeatableRead,
  revisions: { readonly before: number; readonly after: number },
): DeferredRead {
  return { ...read, revision: typeof at === "number" ? at : revisions[at] };
}

function writtenRange({ requestPut, requestDeleteRange }: Operation): KeyRange | undefined {
  if (requestPut !== undefined) return keyRange(requestPut.key, emptyBytes);
  return requestDeleteRange && keyRange(requestDeleteRange.key, requestDeleteRange.rangeEnd);
}
