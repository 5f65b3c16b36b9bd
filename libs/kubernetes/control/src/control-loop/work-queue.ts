// A work queue for level-triggered loops. A key added twice is processed once, and a key added while it is being
// processed is processed again afterwards. Keys can be delayed, and failures back off exponentially.
import type { ObjectKey } from "@keelson/api";
import { backoffMs, Deque, type Prng } from "@keelson/base";
import type { Clock, Timer } from "@keelson/ports";
import TinyQueue from "tinyqueue";
import { queueKeysMax } from "./limits.ts";

/** What caused a key to be queued. When keys are merged, the latest cause of the highest rank wins. */
export type KeyCause = {
  readonly traceparent?: string | undefined;
  readonly parentRevision?: number | undefined;
  /** The change left the object's spec as it was. */
  readonly isStatusUpdate?: boolean | undefined;
};

/** A status update that arrives just after a user's change must not be recorded as the cause of its effects. */
function rankOf({ parentRevision, isStatusUpdate }: KeyCause): number {
  return parentRevision === undefined ? 0 : isStatusUpdate === true ? 1 : 2;
}

export type QueueItem = { readonly key: ObjectKey; readonly cause: KeyCause; readonly attempt: number };

export type BackoffTerms = { readonly baseMs: number; readonly maxMs: number };

export type QueueObserver = { added(): void; taken(waitedMs: number): void };

export class WorkQueue {
  readonly #clock: Clock;
  readonly #prng: Prng;
  readonly #ready = new Deque<ObjectKey>();
  /** Since when each ready key has waited. */
  readonly #waiting = new Map<ObjectKey, number>();
  readonly #observer: QueueObserver | undefined;
  readonly #working = new Set<ObjectKey>();
  readonly #again = new Set<ObjectKey>();
  readonly #causes = new Map<ObjectKey, KeyCause>();
  readonly #failures = new Map<ObjectKey, number>();
  readonly #due = new Map<ObjectKey, number>();
  readonly #later = new TinyQueue<{ readonly key: ObjectKey; readonly atMs: number }>([], (a, b) => a.atMs - b.atMs);
  readonly #takers: ((item: QueueItem | undefined) => void)[] = [];
  #timer: Timer | undefined;
  #timerAtMs = Infinity;
  #closed = false;

  constructor(clock: Clock, prng: Prng, observer?: QueueObserver) {
    this.#observer = observer;
    this.#clock = clock;
    this.#prng = prng;
  }

  /** Keys ready to be taken. */
  get depth(): number {
    return this.#ready.size;
  }

  /** False when the queue is full or closed. */
  add(key: ObjectKey, cause?: KeyCause): boolean {
    if (this.#closed) return false;
    if (cause !== undefined && rankOf(cause) >= rankOf(this.#causes.get(key) ?? {})) this.#causes.set(key, cause);
    if (this.#waiting.has(key)) return true;
    if (this.#working.has(key)) {
      this.#again.add(key);
      return true;
    }
    if (this.#waiting.size >= queueKeysMax) return false;
    this.#waiting.set(key, this.#clock.monoMs());
    this.#observer?.added();
    this.#ready.pushBack(key);
    this.#serve();
    return true;
  }

  /** Adds the key after `delayMs`. If it is already scheduled, the earlier time wins. `cause` replaces only a weaker one. */
  addAfter(key: ObjectKey, delayMs: number, cause: KeyCause = {}): void {
    if (this.#closed) return;
    if (rankOf(cause) > rankOf(this.#causes.get(key) ?? {})) this.#causes.set(key, cause);
    if (delayMs <= 0) return void this.add(key);
    const atMs = this.#clock.monoMs() + delayMs;
    if ((this.#due.get(key) ?? Infinity) <= atMs) return;
    this.#due.set(key, atMs);
    this.#later.push({ key, atMs });
    this.#arm();
  }

  /** Adds the key after its next backoff, with up to 50% jitter. `cause` is that of the failed attempt. */
  retry(key: ObjectKey, terms: BackoffTerms, cause?: KeyCause): void {
    const failures = (this.#failures.get(key) ?? 0) + 1;
    this.#failures.set(key, failures);
    const pauseMs = backoffMs(failures, terms.baseMs, terms.maxMs);
    this.addAfter(key, pauseMs * (1 + this.#prng.float() / 2), cause);
  }

  /** Resets the key's backoff after a success. */
  forget(key: ObjectKey): void {
    this.#failures.delete(key);
  }

  /** The next key, to be given back with `done`; undefined once the queue is closed. */
  take(): Promise<QueueItem | undefined> {
    if (this.#closed) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#takers.push(resolve);
      this.#serve();
    });
  }

  done(key: ObjectKey): void {
    this.#working.delete(key);
    if (this.#again.delete(key)) this.add(key);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    for (const taker of this.#takers.splice(0)) taker(undefined);
  }

  #serve(): void {
    while (this.#takers.length > 0) {
      const key = this.#ready.popFront();
      if (key === undefined) return;
      this.#observer?.taken(this.#clock.monoMs() - (this.#waiting.get(key) ?? 0));
      this.#waiting.delete(key);
      this.#working.add(key);
      const cause = this.#causes.get(key) ?? {};
      this.#causes.delete(key);
      this.#takers.shift()?.({ key, cause, attempt: this.#failures.get(key) ?? 0 });
    }
  }

  #arm(): void {
    const next = this.#later.peek();
    if (next === undefined || next.atMs >= this.#timerAtMs) return;
    this.#timer?.cancel();
    this.#timerAtMs = next.atMs;
    this.#timer = this.#clock.after(Math.max(0, next.atMs - this.#clock.monoMs()), () => this.#fire());
  }

  #fire(): void {
    this.#timerAtMs = Infinity;
    const now = this.#clock.monoMs();
    for (let next = this.#later.peek(); next !== undefined && next.atMs <= now; next = this.#later.peek()) {
      this.#later.pop();
      // Skip stale entries: the key was rescheduled to an earlier time.
      if (this.#due.get(next.key) !== next.atMs) continue;
      this.#due.delete(next.key);
      this.add(next.key);
    }
    this.#arm();
  }
}
