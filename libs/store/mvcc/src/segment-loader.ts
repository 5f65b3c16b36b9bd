// Stores consecutive revisions received from another member, with the index and tombstone rows derived from them. Their
// plain records may arrive in any pieces, and each event is converted at once: a record can have gigabytes of previous
// values, which are then never in memory together.
import { AppError, readVarint } from "@keelson/base";
import { ArrivingBytes } from "./arriving-bytes.ts";
import { encodeKeyDelta } from "./delta.ts";
import { GrowingBytes } from "./growing-bytes.ts";
import { keyOf, versionOf } from "./key-value-bytes.ts";
import { appendEvent } from "./rewrite-record.ts";
import { eventCountAt, EventCursor, parseSegment, readU32, recordHeadBytes, revisionAt, writeU32 } from "./segment.ts";
import type { Steps } from "./steps.ts";
import type { StoreParts } from "./store-parts.ts";

/** The most that an event's flags and one length take. */
const lengthFieldBytesMax = 11;

/** Its methods run inside a write, and throw AppError `mvcc.bad-segment`. */
export class SegmentLoader {
  readonly #parts: StoreParts;
  readonly #segment = new GrowingBytes();
  readonly #input = new ArrivingBytes();
  readonly #loading = this.#loadRecords();
  #isWithinRecord = false;
  /** What the 32 bits of a record's length lack (segment.ts). */
  readonly #overflowBytes: number;

  constructor(parts: StoreParts, runBytes = 0) {
    this.#overflowBytes = runBytes - (runBytes % 2 ** 32);
    this.#parts = parts;
  }

  push(piece: Uint8Array): void {
    this.#input.push(new Uint8Array(piece)); // the tables keep views of the values
    this.#loading.next();
  }

  /** Stores the segment, and returns the number of its revisions. */
  finish(): number {
    if (this.#isWithinRecord || this.#input.length > 0) throw truncated();
    const segment = parseSegment(this.#segment.view());
    this.#parts.log.load(segment);
    return segment.offsets.length;
  }

  *#loadRecords(): Steps {
    const segment = this.#segment;
    for (let first: number | undefined; ;) {
      const head = yield* this.#input.take(recordHeadBytes);
      this.#isWithinRecord = true;
      const revision = revisionAt(head, 0);
      first ??= revision;
      const start = segment.length;
      segment.append(head);
      let bytesLeft = this.#overflowBytes + readU32(head, 0) - recordHeadBytes;
      if (bytesLeft < 0) throw truncated();
      for (let left = eventCountAt(head, 0); left > 0; left--) {
        const bytes = yield* this.#takeEvent(bytesLeft);
        bytesLeft -= bytes.length;
        this.#store(new EventCursor(bytes).advance(0), revision, first);
      }
      segment.append(yield* this.#input.take(bytesLeft));
      writeU32(segment.view(), start, segment.length - start);
      this.#isWithinRecord = false;
    }
  }

  /** An event's length is known only once its key-value and the length of its previous one have arrived. */
  *#takeEvent(bytesLeft: number): Steps<Uint8Array> {
    const input = this.#input;
    const kvLength = { value: 0, next: 0 };
    readVarint(yield* input.peek(Math.min(lengthFieldBytesMax, bytesLeft)), 1, kvLength);
    const bytes = yield* input.peek(Math.min(kvLength.next + kvLength.value + lengthFieldBytesMax, bytesLeft));
    const { at: length } = new EventCursor(bytes).advance(0);
    if (!(length <= bytesLeft)) throw truncated();
    return yield* input.take(length);
  }

  /** `first` is the first revision of the segment. */
  #store(event: EventCursor, revision: number, first: number): void {
    const { values, history } = this.#parts;
    const { deleted, previous: plainPrevious } = event;
    const previous = plainPrevious && values.load(plainPrevious, "previous");
    const kv = values.load(event.kv, "put");
    appendEvent(this.#segment, { deleted, kv, previous }, previous && encodeKeyDelta(kv, previous));
    const key = keyOf(kv);
    if (deleted) return history.addDeletion(key, revision);
    history.add(key, versionOf(kv), first);
    if (previous === undefined) history.addCreation(key);
  }
}

function truncated(): AppError {
  return new AppError("mvcc.bad-segment", "a record is truncated");
}
