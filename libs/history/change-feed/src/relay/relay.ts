// Copies a change feed into a stream, each event once and in order. The relay stores nothing itself: a session resumes
// from the cursor in the stream's last message, and a message is stored only directly after the one that it follows in the
// feed. After any failure, a new session reads the stream again. So relays can be killed, and several can run at once.
import { AppError, backoffMs, must } from "@keelson/base";
import { hasStatus } from "@keelson/control";
import type { Clock, MessageStream, OwnedScope, Scope, Telemetry } from "@keelson/ports";
import { formatCursor, parseCursor, type Position } from "../cursor.ts";
import { eventLine } from "../feed.ts";
import { type EventHead, type FeedSource, parseEventHead } from "../follow.ts";
import { retryMaxMs, retryMinMs } from "../limits.ts";
import { Chain } from "./chain.ts";
import { type Content, lineBytesMax, parseMessage, toStreamMessage } from "./cloud-event.ts";
import { RelayLag } from "./lag.ts";
import { storedBookmarkIntervalMs, streamCheckIntervalMs } from "./limits.ts";
import { fitsBytes, splitEvent } from "./parts.ts";
import { PublishWindow } from "./publish-window.ts";
import { RefreshPace } from "./refresh-pace.ts";
import { subjectOf } from "./subjects.ts";

export type RelayOptions = {
  readonly source: FeedSource;
  readonly stream: MessageStream;
  readonly subjectPrefix: string;
  readonly clock: Clock;
  readonly logger: Telemetry["logger"];
  /** It is called for each event that the stream has acknowledged. */
  readonly onStored: (event: EventHead) => void;
};

/** What one session has sent. Some of it may not be acknowledged yet. */
type Session = {
  readonly window: PublishWindow;
  /** The position that the stream had when the session began. */
  readonly start: Position | undefined;
  readonly chain: Chain;
  /** The event of the chain's last message. */
  last: EventHead | undefined;
  publishedAtMs: number;
};

export class Relay {
  readonly lag: RelayLag;
  readonly #options: RelayOptions;
  readonly #refreshes: RefreshPace;
  #problem: string | undefined = "starting";
  #failures = 0;
  /** The lineage and the scope of the feed that this relay last wrote or continued. Undefined until it has done so. */
  #ownFeed: string | undefined;
  /** The last failure came from the stream, so only an acknowledgement shows that it is over. */
  #isRejected = false;
  #checkedAtMs = -Infinity;

  constructor(options: RelayOptions) {
    this.#options = options;
    this.lag = new RelayLag(options.clock);
    this.#refreshes = new RefreshPace(options.clock, options.logger);
  }

  /** Why the relay is not working, if it is not. */
  get problem(): string | undefined {
    return this.#problem ?? this.#refreshes.problem;
  }

  /**
   * Runs until the scope stops. An error that points to the configuration ends a relay that has never worked.
   * Later, it throws only AppError `feed.other-stream`.
   */
  async run(scope: Scope): Promise<void> {
    while (!scope.stopped) {
      const session = scope.child("session");
      try {
        await this.#runSession(session);
      } catch (error) {
        if (!scope.stopped) this.#noteFailure(error);
      } finally {
        await session.stop();
      }
      await scope.sleep(backoffMs(++this.#failures, retryMinMs, retryMaxMs));
    }
  }

  #noteFailure(error: unknown): void {
    if (!(error instanceof AppError) || error.code === "feed.other-stream") throw error;
    // Rights can be granted while the relay waits, as when its role is applied together with it.
    if (!error.retryable && !hasStatus(error, 401, 403) && this.#ownFeed === undefined) throw error;
    this.#isRejected = error.code === "feed.rejected";
    // A conflict means that another relay has made progress.
    if (error.code === "feed.conflict" || error.message === this.#problem) return;
    this.#problem = error.message;
    this.#options.logger.log("warn", "the relay is interrupted, and keeps trying", { cause: error.message });
  }

  #noteWorking(): void {
    if (this.#problem !== undefined) this.#options.logger.log("info", "relaying");
    this.#problem = undefined;
  }

  async #runSession(scope: OwnedScope): Promise<void> {
    const { stream, clock, subjectPrefix } = this.#options;
    const extent = await stream.ensure(`${subjectPrefix}.>`);
    const payload = extent.lastSequence === 0 ? undefined : await stream.get(extent.lastSequence);
    const last = payload && parseMessage(payload);
    this.lag.noteReached(last === undefined ? 0 : completeRevision(last.position));
    const session: Session = {
      window: new PublishWindow(stream, () => void scope.stop()),
      chain: await Chain.open({ stream, subjectPrefix, extent, last }),
      start: last?.position,
      last: last?.head,
      publishedAtMs: clock.monoMs(),
    };
    try {
      await this.#copy(session, scope);
    } finally {
      // A failed message also ends the feed, and its error is the one to report.
      await session.window.drained();
    }
  }

  async #copy(session: Session, scope: Scope): Promise<void> {
    const { source, clock } = this.#options;
    let isFirst = true;
    for await (const lines of source(session.start === undefined ? "" : formatCursor(session.start), scope)) {
      const events = lines.map(contentOf);
      const first = events[0]?.head;
      const last = events.at(-1)?.head;
      if (first === undefined || last === undefined) continue;
      if (isFirst && session.start !== undefined) this.#checkOwnership(session.start, first);
      isFirst = false;
      if (last.isCurrent === true) this.lag.noteSource(last.revision);
      const isBookmarkDue = clock.monoMs() - session.publishedAtMs >= storedBookmarkIntervalMs;
      const isStored = ({ head }: Content): boolean =>
        head.type !== "bookmark" || (isBookmarkDue && events.length === 1 && head.isCurrent === true);
      await this.#publishAll(session, events.filter(isStored));
      if (last.type === "bookmark" && session.window.isEmpty)
        this.lag.noteReached(completeRevision(positionAfter(last)));
      // The first check after a snapshot tells whether the stream can hold one.
      if (last.type !== "synced" && clock.monoMs() - this.#checkedAtMs < streamCheckIntervalMs) continue;
      if (!(await this.#checkStream(session, positionAfter(last)))) return;
    }
  }

  /** Relays of different feeds would reset one stream in turns, without end. The one that was there first gives way. */
  #checkOwnership(start: Position, first: EventHead): void {
    const stored = feedIdOf(start);
    if (stored === feedIdOf(positionAfter(first))) {
      this.#ownFeed = stored;
      if (!this.#isRejected) this.#noteWorking();
    } else if (this.#ownFeed !== undefined && this.#ownFeed !== stored)
      throw new AppError("feed.other-stream", "a relay of another cluster or selection has taken over the stream");
  }

  /** Publishes events that the source has already sent. It returns before the last ones are acknowledged. */
  async #publishAll(session: Session, events: readonly Content[]): Promise<void> {
    const { stream, subjectPrefix } = this.#options;
    const { chain, window } = session;
    const subjects = events.map(({ subject }) => subject);
    if (!chain.knows(subjects)) {
      await window.drained();
      await chain.learn(subjects);
    }
    let isFirst = true;
    for (const event of events) {
      const { last } = session;
      const bytesMax = lineBytesMax(event, subjectPrefix, stream.payloadBytesMax);
      const isWhole = last === undefined || !hasObjects(event.head) || fitsBytes(event.line, bytesMax);
      for (const content of isWhole ? [event] : splitEvent(event, last, bytesMax)) {
        this.#publish(session, content);
        if (!stream.checksPreviousId && isAnchor(content.head, isFirst)) await window.drained();
        else if (window.isFull) await window.room();
        isFirst = false;
      }
    }
  }

  #publish(session: Session, content: Content): void {
    const { subjectPrefix, clock, logger, onStored } = this.#options;
    const { head, subject } = content;
    const { type, revision, cursor } = head;
    const links =
      type === "part"
        ? session.chain.link({ type, revision, content: `${head.of}/${head.index}` })
        : session.chain.link({ type, revision, content: cursor }, subject);
    session.last = head;
    session.publishedAtMs = clock.monoMs();
    session.window.publish(toStreamMessage(content, links, subjectPrefix), () => {
      this.#failures = 0;
      this.#isRejected = false;
      this.#noteWorking();
      if (type === "part") return;
      onStored(head);
      const isIncomplete = type === "reset" || type === "snapshot" || head.hasMore === true;
      this.lag.noteReached(isIncomplete ? revision - 1 : revision);
      if (type !== "reset") return;
      this.#ownFeed = feedIdOf(positionAfter(head));
      logger.log("info", "published a reset", { reason: head.reason, revision, sequence: links.sequence });
    });
  }

  /** Returns false if the session must end, because the stream now ends at another position than the feed's. */
  async #checkStream(session: Session, position: Position): Promise<boolean> {
    const { stream, clock } = this.#options;
    const { chain } = session;
    if (position.isInSnapshot || position.key.length > 0) return true;
    await session.window.drained();
    const storedReset = await chain.storedReset();
    const extent = await stream.extent();
    this.#checkedAtMs = clock.monoMs();
    // NATS acknowledges before it syncs, so a power cut can take messages back.
    if (extent?.lastSequence !== chain.sequence) return false;
    const isWhole = extent.lastMissing < chain.resetSequence;
    this.#refreshes.noteCheck({ hasLostReset: extent.firstSequence > chain.resetSequence });
    // Messages that were on their way have been stored behind another relay's reset, or in a stream of the same length.
    const isForked = storedReset !== undefined && storedReset.id !== chain.resetId;
    if ((isWhole && !isForked) || !this.#refreshes.isAllowed) return true;
    // A consumer needs a snapshot. This one is of the revision that the stream has reached, so no change is skipped.
    const reset = eventLine("reset", { ...position, isInSnapshot: true }, { reason: isForked ? "gap" : "refresh" });
    this.#publish(session, contentOf(reset));
    await session.window.drained();
    this.#refreshes.noteStart();
    return false;
  }
}

/**
 * Whether a message must be acknowledged before the next is sent, on a stream that checks only the sequence. It is safe to
 * send a message behind an unacknowledged one if no relay could store anything else in that one's place:
 *
 * - Relays disagree only about bookmarks and resets.
 * - A relay stores a bookmark only if its source has no later change. The changes that this relay held when it sent the
 *   anchor are older than the anchor, so every relay that has seen the anchor finds them.
 * - A reset can take such a place. The chain then shows a gap, and the next check of the stream publishes another reset.
 */
function isAnchor({ type }: EventHead, isFirstOfBatch: boolean): boolean {
  return isFirstOfBatch || type === "reset";
}

function contentOf(line: string): Content {
  const head = parseEventHead(line);
  return { line, head, subject: subjectOf(head) };
}

function hasObjects({ ref, key, keyBase64 }: EventHead): boolean {
  return (ref ?? key ?? keyBase64) !== undefined;
}

/** The latest revision of which a stream at this position has everything. */
function completeRevision({ revision, isInSnapshot, key }: Position): number {
  return isInSnapshot || key.length > 0 ? revision - 1 : revision;
}

function positionAfter({ cursor }: EventHead): Position {
  return must(parseCursor(cursor), "the feed sends valid cursors");
}

function feedIdOf({ lineage, scope }: Position): string {
  return `${lineage}/${scope}`;
}
