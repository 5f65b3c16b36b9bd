// The end of a stream's chain of messages, as one session of a relay continues it. Each message names its predecessor in
// the whole stream, and the one under each filter that matches a beginning of its subject. The relay stores nothing, so it
// asks the stream for the last message under a filter that the session has not written to yet.
import { fnv32Text } from "@keelson/base";
import type { MessageStream, StreamExtent } from "@keelson/ports";
import { type Links, parseMessage, type StoredMessage } from "./cloud-event.ts";
import { chainFiltersMax, lookupsAtOnce } from "./limits.ts";
import { filtersOf } from "./subjects.ts";

/** Stands for a predecessor that may have been removed from the stream. It equals no ID, so a consumer sees a gap. */
const unknownId = "unknown";

/** The ID of the last message under a filter. It is empty if there has been none since the latest reset. */
type FilterEnd = { id: string };

export type ChainStart = {
  readonly stream: MessageStream;
  readonly subjectPrefix: string;
  readonly extent: StreamExtent;
  /** Undefined if the stream does not have its last message. */
  readonly last: StoredMessage | undefined;
};

export class Chain {
  sequence: number;
  resetSequence: number;
  resetId: string;
  readonly #start: ChainStart;
  #lastId: string;
  readonly #byFilter = new Map<string, FilterEnd>();
  /** The ends of `filtersOf` each subject. */
  readonly #bySubject = new Map<string, readonly FilterEnd[]>();
  /** The maps have every filter that was written to since the latest reset. */
  #isComplete: boolean;

  /** Rejects like the stream's methods. */
  static async open(start: ChainStart): Promise<Chain> {
    const chain = new Chain(start);
    // A legacy message does not name the reset's ID.
    if (start.last !== undefined && start.last.resetId === undefined) {
      const reset = await chain.storedReset();
      if (reset?.sequence === chain.resetSequence) chain.resetId = reset.id;
    }
    return chain;
  }

  private constructor(start: ChainStart) {
    const { extent, last } = start;
    this.#start = start;
    this.sequence = extent.lastSequence;
    this.resetSequence = last?.resetSequence ?? 0;
    this.resetId = last?.resetId ?? unknownId;
    this.#lastId = last?.id ?? (extent.lastSequence === 0 ? "" : unknownId);
    this.#isComplete = last === undefined || last.head.type === "reset";
    if (last?.head.type === "reset") for (const end of this.#endsOf("control.reset")) end.id = last.id;
  }

  /** The latest reset that the stream has. */
  storedReset(): Promise<StoredMessage | undefined> {
    return this.#storedLast("control.reset");
  }

  /** Whether `link` can take these subjects without `learn`. */
  knows(subjects: readonly string[]): boolean {
    if (this.#byFilter.size > chainFiltersMax) return false;
    return this.#isComplete || subjects.every((subject) => this.#bySubject.has(subject));
  }

  /** Reads the predecessors of these subjects from the stream, which must have stored every linked message. */
  async learn(subjects: readonly string[]): Promise<void> {
    if (this.#byFilter.size > chainFiltersMax) this.#forget({ isComplete: false });
    const distinct = [...new Set(subjects)];
    const unknown = [...new Set(distinct.flatMap(filtersOf))].filter((filter) => !this.#byFilter.has(filter));
    const found = new Map<string, StoredMessage | undefined>();
    for (let at = 0; at < unknown.length; at += lookupsAtOnce) {
      const filters = unknown.slice(at, at + lookupsAtOnce);
      await Promise.all(filters.map(async (filter) => found.set(filter, await this.#storedLast(filter))));
    }
    // This comes last, so that it covers a message which was removed during the lookups.
    const extent = unknown.length === 0 ? undefined : await this.#start.stream.extent();
    for (const [filter, message] of found) {
      const isSinceReset = message !== undefined && message.sequence >= this.resetSequence;
      const hasAllLater = (extent?.lastMissing ?? Infinity) <= (isSinceReset ? message.sequence : this.resetSequence);
      this.#byFilter.set(filter, { id: !hasAllLater ? unknownId : isSinceReset ? message.id : "" });
    }
    for (const subject of distinct) this.#endsOf(subject);
  }

  /**
   * Adds a message to the chain. `content` distinguishes it from others of its revision. A message without a `subject`
   * counts only in the whole stream.
   */
  link(message: { readonly type: string; readonly revision: number; readonly content: string }, subject = ""): Links {
    const { type, revision, content } = message;
    const sequence = ++this.sequence;
    if (type === "reset") this.resetSequence = sequence;
    // With the sequence in the ID, a snapshot that is repeated on purpose is not taken for a duplicate.
    const id = `${sequence}-${revision}-${fnv32Text(content, fnv32Text(type, this.resetSequence))}`;
    if (type === "reset") {
      this.resetId = id;
      this.#forget({ isComplete: true });
    }
    const previous = this.#lastId;
    const ends = subject === "" ? [] : this.#endsOf(subject);
    const previousByFilter = ends.map((end) => end.id);
    this.#lastId = id;
    for (const end of ends) end.id = id;
    return { sequence, id, previous, previousByFilter, resetSequence: this.resetSequence, resetId: this.resetId };
  }

  #endsOf(subject: string): readonly FilterEnd[] {
    const known = this.#bySubject.get(subject);
    if (known !== undefined) return known;
    const ends = filtersOf(subject).map((filter) => {
      const end = this.#byFilter.get(filter) ?? { id: "" };
      this.#byFilter.set(filter, end);
      return end;
    });
    this.#bySubject.set(subject, ends);
    return ends;
  }

  #forget({ isComplete }: { readonly isComplete: boolean }): void {
    this.#byFilter.clear();
    this.#bySubject.clear();
    this.#isComplete = isComplete;
  }

  async #storedLast(filter: string): Promise<StoredMessage | undefined> {
    const payload = await this.#start.stream.getLast(`${this.#start.subjectPrefix}.${filter}`);
    return payload && parseMessage(payload);
  }
}
