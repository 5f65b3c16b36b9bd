// Copies a change feed into a stream, each event once and in order. The relay stores nothing itself: a session resumes
// from the cursor in the stream's last message, and a message is stored only directly after the one that it follows in the
// feed. After any failure, a new session reads the stream again. So relays can be killed, and several can run at once.
import { AppError, backoffMs, must } from "@keelson/base";
import { hasStatus } from "@keelson/control";
import type { Clock, MessageStream, OwnedScope, Scope, Telemetry } from "@keelson/ports";
import { formatCursor, parseCursor, type Position } from "../feed/cursor.ts";
import { eventLine } from "../feed/feed.ts";
import { type EventHead, type FeedSource, parseEventHead } from "../feed/follow.ts";
import { retryMaxMs, retryMinMs } from "../feed/limits.ts";
import { readCheckpoint, toStreamMessage } from "./cloud-event.ts";
import { refreshIntervalMs, storedBookmarkIntervalMs, streamCheckIntervalMs } from "./limits.ts";
import { PublishWindow } from "./publish-window.ts";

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
  sequence: number;
  resetSequence: number;
  publishedAtMs: number;
};

export class Relay {
  readonly #options: RelayOptions;
  #problem: string | undefined = "starting";
  #failures = 0;
  /** The lineage and the scope of the feed that this relay last wrote or continued. Undefined until it has done so. */
  #ownFeed: string | undefined;
  /** The last failure came from the stream, so only an acknowledgement shows that it is over. */
  #isRejected = false;
  #checkedAtMs = -Infinity;
  #refreshedAtMs = -Infinity;

  constructor(options: RelayOptions) {
    this.#options = options;
  }

  /** Why the relay is not working, if it is not. */
  get problem(): string | undefined {
    return this.#problem;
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
    const { lastSequence } = await stream.ensure(`${subjectPrefix}.>`);
    const last = lastSequence === 0 ? undefined : await stream.get(lastSequence);
    const checkpoint = last && readCheckpoint(last);
    if (last !== undefined && checkpoint === undefined)
      throw new AppError("feed.other-stream", `message ${lastSequence} of the stream is not from a relay`);
    const session: Session = {
      window: new PublishWindow(stream, () => void scope.stop()),
      start: checkpoint?.position,
      sequence: lastSequence,
      resetSequence: checkpoint?.resetSequence ?? 0,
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
    let head: EventHead | undefined;
    for await (const lines of source(session.start === undefined ? "" : formatCursor(session.start), scope)) {
      for (const line of lines) {
        const isFirst = head === undefined;
        head = parseEventHead(line);
        if (isFirst && session.start !== undefined) this.#checkOwnership(session.start, head);
        if (head.type === "bookmark" && clock.monoMs() - session.publishedAtMs < storedBookmarkIntervalMs) continue;
        this.#publish(session, line, head);
        if (session.window.isFull) await session.window.room();
      }
      if (head === undefined || clock.monoMs() - this.#checkedAtMs < streamCheckIntervalMs) continue;
      if (!(await this.#checkStream(session, positionAfter(head)))) return;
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

  #publish(session: Session, line: string, head: EventHead): void {
    const { stream, subjectPrefix, clock, logger, onStored } = this.#options;
    const sequence = ++session.sequence;
    if (head.type === "reset") session.resetSequence = sequence;
    session.publishedAtMs = clock.monoMs();
    const { resetSequence } = session;
    const placement = { subjectPrefix, sequence, resetSequence, payloadBytesMax: stream.payloadBytesMax };
    session.window.publish(toStreamMessage(line, head, placement), () => {
      this.#failures = 0;
      this.#isRejected = false;
      this.#noteWorking();
      onStored(head);
      if (head.type !== "reset") return;
      this.#ownFeed = feedIdOf(positionAfter(head));
      logger.log("info", "published a reset", { reason: head.reason, revision: head.revision, sequence });
    });
  }

  /** Returns false if the session must end, because the stream now ends at another position than the feed's. */
  async #checkStream(session: Session, position: Position): Promise<boolean> {
    const { stream, clock } = this.#options;
    if (position.isInSnapshot || position.key.length > 0) return true;
    await session.window.drained();
    const { firstSequence = 0, lastSequence = 0 } = (await stream.extent()) ?? {};
    this.#checkedAtMs = clock.monoMs();
    // NATS acknowledges before it syncs, so a power cut can take messages back.
    if (lastSequence < session.sequence) return false;
    if (firstSequence <= session.resetSequence || clock.monoMs() - this.#refreshedAtMs < refreshIntervalMs) return true;
    // A new consumer needs a snapshot. This one is of the revision that the stream has reached, so no change is skipped.
    const reset = eventLine("reset", { ...position, isInSnapshot: true }, { reason: "refresh" });
    this.#publish(session, reset, parseEventHead(reset));
    await session.window.drained();
    this.#refreshedAtMs = clock.monoMs();
    return false;
  }
}

function positionAfter({ cursor }: EventHead): Position {
  return must(parseCursor(cursor), "the feed sends valid cursors");
}

function feedIdOf({ lineage, scope }: Position): string {
  return `${lineage}/${scope}`;
}
