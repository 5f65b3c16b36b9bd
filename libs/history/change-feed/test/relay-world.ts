// A model of a store and of JetStream on a virtual clock, in which tests run relays and readers.
import { AppError, createPrng, type Prng, text, utf8 } from "@keelson/base";
import type { Logger, MessageStream, Scope, StreamExtent, StreamMessage } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock } from "@keelson/sim";
import { resumePosition } from "../src/cursor.ts";
import { type EntryChange, type FeedView, readFeed } from "../src/feed.ts";
import { type FeedSource, followLines } from "../src/follow.ts";
import { Relay } from "../src/relay/relay.ts";
import { streamSource } from "../src/relay/stream-source.ts";

export type ModelEvent = {
  readonly type: string;
  readonly revision: number;
  readonly cursor: string;
  readonly key?: string;
  readonly reason?: string;
  readonly after?: { readonly value: string };
};

export type ModelReader = { readonly events: ModelEvent[]; readonly problems: string[]; stop(): void };

const keys = ["/x/a", "/x/y/b", "/z/c"];
const logger: Logger = { log: () => undefined, with: () => logger };

/** Every revision of its store changes all of the keys. */
export class RelayWorld {
  readonly clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  readonly failures: unknown[] = [];
  readonly scope = createScope("test", { clock: this.clock, onFailure: (_, error) => void this.failures.push(error) });
  readonly prng: Prng;
  /** By sequence, from 1. A message that was removed leaves an undefined. */
  messages: (StreamMessage | undefined)[] = [];
  messagesMax = Infinity;
  payloadBytesMax = Infinity;
  isReplicated = false;
  isNatsDown = false;
  /** The value of the second key is this long. */
  largeValueLength = 1;
  lineage = 1;
  head = 1;
  lossRate = 0;

  constructor(seed: number) {
    this.prng = createPrng(seed);
  }

  get events(): ModelEvent[] {
    return this.messages.flatMap((one) =>
      one === undefined ? [] : (JSON.parse(one.data) as { data: ModelEvent }).data,
    );
  }

  valueOf(key: string, revision: number): string {
    return String(revision).padEnd(key === keys[1] ? this.largeValueLength : 0, 'ö"');
  }

  source(selection = "1"): FeedSource {
    return (cursor, scope) => {
      const view = async (): Promise<FeedView> => this.#view(selection);
      const changed = (): Promise<void> => scope.sleep(this.prng.below(200));
      return readFeed({ clock: this.clock, isOpen: () => !scope.stopped, view, changed }, resumePosition(cursor));
    };
  }

  startRelay(selection = "1"): { readonly relay: Relay; stop(): void } {
    const source = this.source(selection);
    const stream = this.#connect();
    const relay = new Relay({
      source,
      stream,
      subjectPrefix: "p",
      clock: this.clock,
      logger,
      onStored: () => undefined,
    });
    const scope = this.scope.child("relay");
    scope.run("relay", () => relay.run(scope));
    scope.run("lag", () => relay.lag.sample(source, scope));
    return { relay, stop: () => void scope.stop() };
  }

  /** `problems` gets the code of each error. */
  startReader({
    cursor = "",
    repair,
  }: { readonly cursor?: string; readonly repair?: FeedSource | undefined } = {}): ModelReader {
    const scope = this.scope.child("reader");
    const reader: ModelReader = { events: [], problems: [], stop: () => void scope.stop() };
    const onRetry = ({ code }: AppError): void => void reader.problems.push(code);
    const source = streamSource({ stream: this.#connect(), repair, onProblem: onRetry });
    scope.run("reader", async () => {
      for await (const line of followLines(source, { cursor, scope, onRetry }))
        reader.events.push(JSON.parse(line) as ModelEvent);
    });
    return reader;
  }

  #view(scope: string): FeedView {
    const { head } = this;
    const entriesAt = (revision: number) =>
      keys.map((key) => ({ key: utf8(key), names: { key }, after: { value: this.valueOf(key, revision) } }));
    const changesOf = (revision: number): EntryChange[] =>
      entriesAt(revision).map((entry) => ({ ...entry, type: "update", revision, cause: {}, before: {} }));
    return {
      head,
      scope,
      lineage: String(this.lineage),
      snapshot: async (revision, after) => ({
        entries: entriesAt(revision).filter(({ names }) => names.key > text(after)),
        last: undefined,
      }),
      changes: async (after) =>
        after < head ? { changes: changesOf(after + 1).reverse(), through: after + 1 } : { changes: [], through: head },
    };
  }

  #extent(): StreamExtent {
    const { messages } = this;
    if (this.isNatsDown) throw lost();
    const firstSequence = messages.findIndex((one) => one !== undefined) + 1 || messages.length + 1;
    const lastMissing = messages.findLastIndex((one) => one === undefined) + 1;
    return { firstSequence, lastSequence: messages.length, lastMissing };
  }

  /** A connection delivers in order, and may lose a message or its acknowledgement. */
  #connect(): MessageStream {
    const { prng, isReplicated, payloadBytesMax } = this;
    const mayLose = (): void => {
      if (this.isNatsDown || prng.chance(this.lossRate)) throw lost();
    };
    let delivered = Promise.resolve();
    const append: MessageStream["append"] = async (message, previousId) => {
      await (delivered = delivered.then(() => this.scope.sleep(prng.below(60))));
      mayLose();
      if (utf8(message.data).length > payloadBytesMax) throw new Error("the message exceeds the payload limit");
      const { messages } = this;
      const isOtherId = !isReplicated && previousId !== undefined && previousId !== messages.at(-1)?.id;
      if (messages.length !== message.sequence - 1 || isOtherId)
        throw new AppError("feed.conflict", "fenced", { retryable: true });
      messages.push(message);
      messages.fill(undefined, 0, Math.max(0, messages.length - this.messagesMax));
      mayLose();
    };
    const payloadOf = (message: StreamMessage | undefined): Uint8Array | undefined => message && utf8(message.data);
    return {
      payloadBytesMax,
      checksPreviousId: !isReplicated,
      ensure: async () => this.#extent(),
      extent: async () => this.#extent(),
      get: async (sequence) => payloadOf(this.messages[sequence - 1]),
      getLast: async (filter) => payloadOf(this.messages.findLast((one) => one && matches(filter, one.subject))),
      read: (sequence, scope) => this.#read(sequence, scope),
      append,
      close: async () => undefined,
    };
  }

  /** Like a consumer, it passes over missing messages, and keeps its sequence whatever becomes of the stream. */
  async *#read(sequence: number, scope: Scope): AsyncGenerator<readonly Uint8Array[], void> {
    for (let next = sequence; !scope.stopped; await scope.sleep(this.prng.below(400))) {
      const batch = this.messages.slice(next - 1, next + this.prng.below(20));
      next += batch.length;
      yield batch.flatMap((one) => (one === undefined ? [] : [utf8(one.data)]));
    }
  }
}

export function matches(filter: string, subject: string): boolean {
  return filter.endsWith(">") ? subject.startsWith(filter.slice(0, -1)) : subject === filter;
}

function lost(): AppError {
  return new AppError("feed.unavailable", "lost", { retryable: true });
}

/** After each reset, the events must be a prefix of the feed from there, and after the last one all of it. */
export function firstDeviation(world: RelayWorld, events: readonly ModelEvent[]): string | undefined {
  let due = ["reset"];
  for (const { type, revision, key = "", after } of events) {
    if (type === "bookmark" || type === "part") continue;
    if (type === "reset") {
      due = [...keys.map((one) => `snapshot ${revision} ${one}`), `synced ${revision} `];
      for (let later = revision + 1; later <= world.head; later++)
        due.push(...keys.map((one) => `update ${later} ${one}`));
      continue;
    }
    const expected = due.shift();
    if (`${type} ${revision} ${key}` !== expected) return `${type} ${revision} ${key} in place of ${expected}`;
    if (key !== "" && after?.value !== world.valueOf(key, revision)) return `${expected} has a wrong value`;
  }
  return due.length === 0 ? undefined : `${due[0]} is missing`;
}

export function resetReasons(events: readonly ModelEvent[]): string[] {
  return events.flatMap(({ reason }) => reason ?? []);
}
