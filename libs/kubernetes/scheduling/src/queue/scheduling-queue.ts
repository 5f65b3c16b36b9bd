// The scheduling queue. A pending pod is in one of four sub-queues: active (ready, highest priority first), backoff
// (retried at a known time), unschedulable (retried after a relevant cluster event) or expecting (assumed on a node and
// waiting for its volumes or devices). Synchronous; time is an argument. Invariant: a pod is in at most one sub-queue, and in none
// during its scheduling cycle.
import { assert, backoffMs } from "@keelson/base";
import type { ObjectKey } from "@keelson/api";
import TinyQueue from "tinyqueue";
import type { PodInfo } from "../cluster/pod-info.ts";
import type { ClusterEvent } from "../framework.ts";
import { podBackoffMaxMs, podBackoffMinMs, staleEntriesMax, unschedulableRetryMs } from "../limits.ts";

export type QueuedPod = {
  readonly info: PodInfo;
  /** Scheduling attempts so far, including the current one once popped. */
  readonly attempts: number;
  /** When the pod was first queued, for the scheduling latency metric. */
  readonly addedMs: number;
  /** True if the pod was unschedulable, and is tried again only because its time was up. */
  readonly isFlushed?: boolean;
};

type Entry = {
  info: PodInfo;
  attempts: number;
  readonly addedMs: number;
  /** When the pod was last queued. A pod that failed goes behind waiting pods of the same priority. */
  queuedMs: number;
  place: SubQueue;
  readonly order: number;
  /** Whether `resume` was called since the pod was popped. */
  isResumed: boolean;
  isFlushed: boolean;
};
type SubQueue =
  | { readonly kind: "active" }
  | { readonly kind: "backoff"; readonly dueMs: number }
  | { readonly kind: "unschedulable"; readonly dueMs: number; readonly sinceMs: number; readonly group: Group }
  | { readonly kind: "expecting"; readonly dueMs: number }
  | { readonly kind: "deciding" };
/** Unschedulable pods that the same plug-ins rejected: an event helps all of them or none. */
type Group = { readonly plugins: readonly string[]; readonly entries: Set<Entry> };
type Due = { readonly entry: Entry; readonly dueMs: number };

/** By plug-in, the events that requeue the pods that it rejected (queueing hints). */
export type QueueingHints = ReadonlyMap<string, readonly ClusterEvent[]>;

/** The first backoff of a pod, and the longest. */
export type Backoff = { readonly minMs: number; readonly maxMs: number };

export class SchedulingQueue {
  readonly #entries = new Map<ObjectKey, Entry>();
  /** Both heaps may hold stale entries, which are skipped; `#dropStaleEntries` bounds their number. */
  #active = new TinyQueue<Entry>([], byPriority);
  #due = new TinyQueue<Due>([], (a, b) => a.dueMs - b.dueMs);
  readonly #groups = new Map<string, Group>();
  /** Entries of pods that have PersistentVolumeClaims. */
  readonly #claiming = new Set<Entry>();
  readonly #hints: QueueingHints;
  readonly #backoff: Backoff;
  #order = 0;

  constructor(help: QueueingHints, backoff: Backoff = { minMs: podBackoffMinMs, maxMs: podBackoffMaxMs }) {
    this.#backoff = backoff;
    this.#hints = help;
  }

  get size(): number {
    return this.#entries.size;
  }

  has(key: ObjectKey): boolean {
    return this.#entries.has(key);
  }

  /** Pods per sub-queue, for metrics. */
  counts(): { readonly active: number; readonly backoff: number; readonly unschedulable: number } {
    const counts = { active: 0, backoff: 0, unschedulable: 0 };
    for (const { place } of this.#entries.values())
      if (place.kind !== "deciding" && place.kind !== "expecting") counts[place.kind]++;
    return counts;
  }

  /** The current version of a popped pod; undefined if it has left the queue since. */
  deciding(pod: PodInfo): PodInfo | undefined {
    const entry = this.#entryOf(pod);
    return entry?.place.kind === "deciding" ? entry.info : undefined;
  }

  /** Adds a pod, or updates one that is already queued. */
  put(info: PodInfo, nowMs: number): void {
    const present = this.#entries.get(info.key);
    if (present !== undefined && present.info.uid === info.uid) {
      const hasChanged =
        present.place.kind === "unschedulable" && schedulingFieldsOf(present.info) !== schedulingFieldsOf(info);
      present.info = info;
      if (hasChanged) this.#move(present, { kind: "active" });
      return;
    }
    if (present !== undefined) this.#drop(present);
    const place: SubQueue = { kind: "deciding" };
    const entry: Entry = {
      info,
      attempts: 0,
      addedMs: nowMs,
      queuedMs: nowMs,
      place,
      order: this.#order++,
      isResumed: false,
      isFlushed: false,
    };
    this.#entries.set(info.key, entry);
    if (info.claims.length > 0) this.#claiming.add(entry);
    this.#move(entry, { kind: "active" });
  }

  remove(key: ObjectKey): void {
    const entry = this.#entries.get(key);
    if (entry !== undefined) this.#drop(entry);
  }

  /** Returns the highest-priority active pod. It stays tracked until `done`, `giveUp` or `retryLater`. */
  pop(nowMs: number): QueuedPod | undefined {
    for (let due = this.#nextDue(); due !== undefined && due.dueMs <= nowMs; due = this.#nextDue()) {
      due.entry.isFlushed = due.entry.place.kind === "unschedulable";
      this.#move(due.entry, { kind: "active" });
    }
    const entry = this.#nextActive();
    if (entry === undefined) return undefined;
    this.#active.pop();
    this.#move(entry, { kind: "deciding" });
    entry.attempts++;
    const { info, attempts, addedMs, isFlushed } = entry;
    entry.isResumed = false;
    entry.isFlushed = false;
    return { info, attempts, addedMs, isFlushed };
  }

  /** Removes a pod that was bound or deleted. Ignored if another pod with the same name has replaced it. */
  done(pod: PodInfo): void {
    const entry = this.#entryOf(pod);
    if (entry !== undefined) this.#drop(entry);
  }

  /** Marks the pod unschedulable until an event occurs that is relevant to one of `plugins`. */
  giveUp(pod: PodInfo, plugins: readonly string[], nowMs: number): void {
    const entry = this.#entryOf(pod);
    if (entry === undefined) return;
    assert(entry.place.kind === "deciding", "only a popped pod can be marked unschedulable", {
      key: pod.key,
      place: entry.place.kind,
    });
    entry.queuedMs = nowMs;
    const name = plugins.join();
    const group = this.#groups.get(name) ?? { plugins, entries: new Set<Entry>() };
    this.#groups.set(name, group);
    this.#move(entry, { kind: "unschedulable", sinceMs: nowMs, dueMs: nowMs + unschedulableRetryMs, group });
  }

  /** Backs off after a failure that may be transient, such as a rejected binding. */
  retryLater(pod: PodInfo, nowMs: number): void {
    const entry = this.#entryOf(pod);
    if (entry?.place.kind !== "deciding") return;
    entry.queuedMs = nowMs;
    this.#move(entry, {
      kind: "backoff",
      dueMs: nowMs + backoffMs(entry.attempts, this.#backoff.minMs, this.#backoff.maxMs),
    });
  }

  /** Parks a pod that is assumed on a node and waits for its volumes or devices, until one of its claims changes. */
  expect(pod: PodInfo, nowMs: number, waitMs = unschedulableRetryMs): void {
    const entry = this.#entryOf(pod);
    if (entry?.place.kind !== "deciding") return;
    const dueMs = nowMs + Math.min(waitMs, unschedulableRetryMs);
    this.#move(entry, entry.isResumed ? { kind: "active" } : { kind: "expecting", dueMs });
  }

  /** Ends a pod's wait in `expect`. If the pod is in its cycle, which may have missed the change, it will not wait. */
  resume(key: ObjectKey): void {
    const entry = this.#entries.get(key);
    if (entry?.place.kind === "expecting") this.#move(entry, { kind: "active" });
    else if (entry !== undefined) entry.isResumed = true;
  }

  /** Returns the pod to the active queue immediately. */
  again(pod: PodInfo): void {
    const entry = this.#entryOf(pod);
    if (entry?.place.kind === "deciding") this.#move(entry, { kind: "active" });
  }

  /** Requeues the pods that use a changed claim, whether they are waiting for volumes or unschedulable. */
  onClaim(claim: ObjectKey, nowMs: number): void {
    for (const entry of this.#claiming) {
      if (!entry.info.claims.some(({ key }) => key === claim)) continue;
      if (entry.place.kind === "expecting") this.#move(entry, { kind: "active" });
      else if (entry.place.kind === "unschedulable") this.#requeue(entry, entry.place.sinceMs, nowMs);
    }
  }

  /** Requeues the unschedulable pods that the event may help, after their remaining backoff. */
  onEvent(event: ClusterEvent, nowMs: number): void {
    for (const { plugins, entries } of this.#groups.values()) {
      if (entries.size === 0 || !this.#helps(event, plugins)) continue;
      for (const entry of entries)
        if (entry.place.kind === "unschedulable") this.#requeue(entry, entry.place.sinceMs, nowMs);
    }
  }

  /** Requeues the pod after its remaining backoff. */
  #requeue(entry: Entry, sinceMs: number, nowMs: number): void {
    const dueMs = sinceMs + backoffMs(entry.attempts, this.#backoff.minMs, this.#backoff.maxMs);
    this.#move(entry, dueMs <= nowMs ? { kind: "active" } : { kind: "backoff", dueMs });
  }

  /** When the next backoff or retry timer expires; undefined if there is none. */
  nextWakeMs(): number | undefined {
    return this.#nextActive() === undefined ? this.#nextDue()?.dueMs : 0;
  }

  #entryOf({ key, uid }: PodInfo): Entry | undefined {
    const entry = this.#entries.get(key);
    return entry?.info.uid === uid ? entry : undefined;
  }

  #helps(event: ClusterEvent, plugins: readonly string[]): boolean {
    // If no plug-in is recorded, any event may help.
    return plugins.length === 0 || plugins.some((plugin) => this.#hints.get(plugin)?.includes(event) ?? true);
  }

  #move(entry: Entry, place: SubQueue): void {
    if (entry.place.kind === "unschedulable") entry.place.group.entries.delete(entry);
    entry.place = place;
    if (place.kind === "unschedulable") place.group.entries.add(entry);
    if (place.kind === "active") this.#active.push(entry);
    else if (place.kind !== "deciding") this.#due.push({ entry, dueMs: place.dueMs });
    this.#dropStaleEntries();
  }

  #drop(entry: Entry): void {
    this.#move(entry, { kind: "deciding" });
    this.#entries.delete(entry.info.key);
    this.#claiming.delete(entry);
    this.#dropStaleEntries();
  }

  #nextActive(): Entry | undefined {
    for (let entry = this.#active.peek(); entry !== undefined; entry = this.#active.peek()) {
      if (entry.place.kind === "active") return entry;
      this.#active.pop();
    }
    return undefined;
  }

  #nextDue(): Due | undefined {
    for (let due = this.#due.peek(); due !== undefined; due = this.#due.peek()) {
      if (dueOf(due.entry.place) === due.dueMs) return due;
      this.#due.pop();
    }
    return undefined;
  }

  /** Drops stale entries. A standby never pops, so pods that the leader scheduled would otherwise accumulate. */
  #dropStaleEntries(): void {
    const most = 2 * this.#entries.size + staleEntriesMax;
    if (this.#active.length > most) {
      this.#active = new TinyQueue<Entry>([], byPriority);
      for (const entry of this.#entries.values()) if (entry.place.kind === "active") this.#active.push(entry);
    }
    if (this.#due.length <= most) return;
    this.#due = new TinyQueue<Due>([], (a, b) => a.dueMs - b.dueMs);
    for (const entry of this.#entries.values()) {
      const dueMs = dueOf(entry.place);
      if (dueMs !== undefined) this.#due.push({ entry, dueMs });
    }
  }
}

function dueOf(place: SubQueue): number | undefined {
  return "dueMs" in place ? place.dueMs : undefined;
}

function byPriority(a: Entry, b: Entry): number {
  return b.info.priority - a.info.priority || a.queuedMs - b.queuedMs || a.order - b.order;
}

/** The mutable fields of a pending pod that filters read. */
function schedulingFieldsOf({ pod }: PodInfo): string {
  return JSON.stringify([pod.metadata?.labels, pod.spec?.tolerations, pod.spec?.schedulingGates]);
}
