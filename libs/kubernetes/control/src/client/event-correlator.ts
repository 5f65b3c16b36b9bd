// Aggregates and rate-limits Events like client-go's event correlator: Events that differ only in their message are
// combined into one with a count, and each object has a limited Event rate. Pure.
import type { EventNote } from "@keelson/api";
import {
  eventMemoryMax,
  eventsOfObjectBurst,
  eventsOfObjectEveryMs,
  eventSweepEveryMs,
  similarEventsMax,
  similarEventsMs,
} from "./limits.ts";

export type Correlated = {
  readonly note: EventNote;
  /** Events with the same series key are written as one object. */
  readonly series: string;
};

type Similar = { readonly messages: Set<string>; lastMs: number };
type Budget = { left: number; atMs: number };

export class EventCorrelator {
  readonly #similar = new Map<string, Similar>();
  readonly #budgets = new Map<string, Budget>();
  #sweptMs = 0;

  /** The number of entries that are remembered. */
  get size(): number {
    return this.#similar.size + this.#budgets.size;
  }

  /** Returns undefined if the Event is dropped. */
  take(note: EventNote, component: string, nowMs: number): Correlated | undefined {
    if (nowMs - this.#sweptMs >= eventSweepEveryMs) this.#sweep(nowMs);
    const { subject } = note;
    const about = [component, subject.kind, subject.namespace, subject.name, subject.uid];
    const family = JSON.stringify([...about, subject.fieldPath, note.type, note.reason]);
    const isCombined = this.#countSimilar(family, note.message, nowMs) > similarEventsMax;
    if (!this.#hasBudget(JSON.stringify(about), nowMs)) return undefined;
    if (!isCombined) return { note, series: `${family}${note.message}` };
    return { note: { ...note, message: `(combined from similar events): ${note.message}` }, series: family };
  }

  /** Forgets the entries that no longer differ from new ones. */
  #sweep(nowMs: number): void {
    this.#sweptMs = nowMs;
    for (const [family, { lastMs }] of this.#similar)
      if (nowMs - lastMs > similarEventsMs) this.#similar.delete(family);
    for (const [subject, budget] of this.#budgets)
      if (refilled(budget, nowMs) === eventsOfObjectBurst) this.#budgets.delete(subject);
  }

  #countSimilar(family: string, message: string, nowMs: number): number {
    const known = this.#similar.get(family);
    const similar =
      known === undefined || nowMs - known.lastMs > similarEventsMs
        ? { messages: new Set<string>(), lastMs: 0 }
        : known;
    similar.lastMs = nowMs;
    if (similar.messages.size <= similarEventsMax) similar.messages.add(message);
    refresh(this.#similar, family, similar);
    return similar.messages.size;
  }

  #hasBudget(subject: string, nowMs: number): boolean {
    const known = this.#budgets.get(subject) ?? { left: eventsOfObjectBurst, atMs: nowMs };
    const left = refilled(known, nowMs);
    refresh(this.#budgets, subject, { left: left >= 1 ? left - 1 : left, atMs: nowMs });
    return left >= 1;
  }
}

function refilled({ left, atMs }: Budget, nowMs: number): number {
  return Math.min(eventsOfObjectBurst, left + (nowMs - atMs) / eventsOfObjectEveryMs);
}

/** Marks an entry as most recently used, and evicts the least recently used one when the map is full. */
export function refresh<Value>(entries: Map<string, Value>, key: string, value: Value): void {
  entries.delete(key);
  entries.set(key, value);
  if (entries.size > eventMemoryMax) entries.delete(entries.keys().next().value as string);
}
