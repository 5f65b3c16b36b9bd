// Reads a relay's stream as a change feed: the same events and cursors as the API's, each once and in order.
//
// The stream is not trusted. It can lose its beginning, its end or any message, and can be replaced by another. So the
// reader keeps only a cursor, looks for it in the stream, and passes an event on only if that names as its predecessor a
// message which the cursor covers. Anything else is a gap, which the API fills if it can. Otherwise the reader starts
// again from the stream's latest reset.
import { AppError, compareBytes, emptyBytes, must } from "@keelson/base";
import type { MessageStream, Scope, StreamExtent } from "@keelson/ports";
import { formatCursor, parseCursor, type Position, resumePosition } from "../cursor.ts";
import type { ResetReason } from "../events.ts";
import { eventLine } from "../feed.ts";
import { type FeedSource, parseEventHead } from "../follow.ts";
import { isSuccessor, parseMessage, type StoredMessage } from "./cloud-event.ts";
import { PartJoiner } from "./parts.ts";

export type StreamSourceOptions = {
  readonly stream: MessageStream;
  /** The feed that the relay copies, if the reader may use it. */
  readonly repair: FeedSource | undefined;
  /** Gets each AppError `feed.gap`, and each failure of `repair`. */
  readonly onProblem: (error: AppError) => void;
};

type StreamEnd = { readonly extent: StreamExtent; readonly last: StoredMessage };
type Lines<Result> = AsyncGenerator<readonly string[], Result>;

export function streamSource(options: StreamSourceOptions): FeedSource {
  return (cursor, scope) => new StreamReading(options, resumePosition(cursor), scope).lines();
}

/** One attempt to read on from a position. It ends whenever the stream must be searched again. */
class StreamReading {
  readonly #options: StreamSourceOptions;
  readonly #scope: Scope;
  /** The position after the last line that was yielded. */
  #position: Position | undefined;

  constructor(options: StreamSourceOptions, position: Position | undefined, scope: Scope) {
    this.#options = options;
    this.#position = position;
    this.#scope = scope;
  }

  async *lines(): Lines<void> {
    const end = await this.#streamEnd();
    const position = this.#position;
    if (position === undefined || !isSameFeed(position, end.last.position)) {
      const reason = !position ? "start" : position.lineage === end.last.position.lineage ? "scope" : "restore";
      if ((yield* this.#fromReset(end, reason)) || (yield* this.#fromRepair(end))) return;
      throw gapError("the stream has lost its snapshot, and the reader waits for the relay's next one");
    }
    const gapAt = yield* this.#follow(await this.#locate(position, end));
    if (gapAt === undefined) return;
    const lack = `the stream lacks what follows revision ${this.#position?.revision}`;
    this.#options.onProblem(gapError(lack));
    const later = await this.#streamEnd();
    if (yield* this.#fromRepair(later)) return;
    if (later.last.resetSequence >= gapAt) yield* this.#fromReset(later, "gap");
  }

  async #streamEnd(): Promise<StreamEnd> {
    const extent = await this.#options.stream.extent();
    const last = extent && (await this.#message(extent.lastSequence));
    if (extent !== undefined && last !== undefined) return { extent, last };
    const problem = extent === undefined ? "does not exist" : "is empty, or lacks its last message";
    throw new AppError("feed.unavailable", `the stream ${problem}`, { retryable: true });
  }

  async #message(sequence: number): Promise<StoredMessage | undefined> {
    const payload = sequence === 0 ? undefined : await this.#options.stream.get(sequence);
    return payload && parseMessage(payload);
  }

  /** Bisects for the last message that the position covers. A wrong result only costs time or a reset. */
  async #locate(position: Position, { extent, last }: StreamEnd): Promise<number> {
    let start = Math.max(extent.firstSequence, position.isInSnapshot ? last.resetSequence : 1);
    let low = start;
    let high = last.sequence;
    // A reader that has kept up is at the end, so that is tried first.
    for (let middle = high; low <= high; middle = Math.ceil((low + high) / 2)) {
      const message = middle === last.sequence ? last : await this.#message(middle);
      if (message === undefined || (isSameFeed(position, message.position) && !covers(position, message.position))) {
        high = middle - 1;
        continue;
      }
      low = middle + 1;
      start = isSameFeed(position, message.position) ? middle - (message.head.index ?? 0) : low;
    }
    return Math.max(1, start);
  }

  /** Returns false if the stream no longer has its latest reset. */
  async *#fromReset({ last }: StreamEnd, reason: ResetReason): Lines<boolean> {
    const reset = await this.#message(last.resetSequence);
    if (reset?.head.type !== "reset") return false;
    this.#position = reset.position;
    yield [JSON.stringify({ ...reset.head, reason })];
    return true;
  }

  /** Reads from the API as far as the stream reaches. Returns false if that is not possible. */
  async *#fromRepair({ last }: StreamEnd): Lines<boolean> {
    const { repair, onProblem } = this.#options;
    if (repair === undefined) return false;
    try {
      for await (const lines of repair(this.#position ? formatCursor(this.#position) : "", this.#scope))
        for (const line of lines) {
          const head = parseEventHead(line);
          const position = must(parseCursor(head.cursor), "the feed sends valid cursors");
          if (position.scope !== last.position.scope)
            throw new AppError("feed.other-stream", "the options for repairs select other objects than the relay does");
          this.#position = position;
          yield [line];
          if (head.isCurrent === true || (!position.isInSnapshot && covers(position, last.position))) return true;
        }
      return true;
    } catch (error) {
      if (!(error instanceof AppError) || this.#scope.stopped) throw error;
      onProblem(error);
      return false;
    }
  }

  /** Yields the new events from a sequence on. Returns the sequence of a message after a gap, if it ends at one. */
  async *#follow(sequence: number): Lines<number | undefined> {
    const { stream } = this.#options;
    const parts = new PartJoiner();
    /** The message before the next one. The position covers it. */
    let before: StoredMessage | undefined;
    for await (const payloads of stream.read(sequence, this.#scope)) {
      // A consumer notices neither that its stream has lost its end, nor that its replica is behind.
      if (payloads.length === 0 && (await stream.extent())?.lastSequence !== before?.sequence) return undefined;
      for (const payload of payloads) {
        const message = parseMessage(payload);
        const { head } = message;
        if (head.type === "part") parts.add(head);
        if (!covers(must(this.#position, "a reader follows from a position"), message.position)) {
          const line = head.omitted === undefined ? message.line : parts.take(head);
          if (line === undefined || before === undefined || !isSuccessor(message, before)) return message.sequence;
          yield [this.#advance(message, line)];
        }
        before = message;
      }
    }
    return undefined;
  }

  /** A refresh repeats what the reader has, so it becomes a bookmark, which covers the whole snapshot. */
  #advance({ head, position }: StoredMessage, line: string): string {
    const isRefresh = head.reason === "refresh";
    this.#position = isRefresh ? { ...position, isInSnapshot: false, key: emptyBytes } : position;
    return isRefresh ? eventLine("bookmark", this.#position, { isCurrent: false }) : line;
  }
}

function isSameFeed(a: Position, b: Position): boolean {
  return a.lineage === b.lineage && a.scope === b.scope;
}

/** Whether a reader at `position` has everything that the feed sends up to `other`. */
function covers(position: Position, other: Position): boolean {
  if (!isSameFeed(position, other)) return false;
  const isKeyPassed = compareBytes(other.key, position.key) <= 0;
  if (position.isInSnapshot) return other.isInSnapshot && other.revision === position.revision && isKeyPassed;
  if (other.revision !== position.revision) return other.revision < position.revision;
  const isRevisionComplete = position.key.length === 0;
  return isRevisionComplete || (!other.isInSnapshot && other.key.length > 0 && isKeyPassed);
}

function gapError(message: string): AppError {
  return new AppError("feed.gap", message, { retryable: true });
}
