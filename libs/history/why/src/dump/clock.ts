// Finds the time of a dump from the timestamps in its objects. The times of its files change when they are copied. Pure.
import { fieldAt, type JsonObject, listAt, stringAt } from "@keelson/api";
import { containerStatusesOf } from "@keelson/findings";
import { assumedDelayMs, collectionMsMax } from "./limits.ts";

/** The fields that tell when something has happened. Others, such as an expiry, lie in the future. */
const pastFields = [
  "creationTimestamp",
  "time",
  "lastTimestamp",
  "eventTime",
  "lastObservedTime",
  "lastTransitionTime",
  "lastUpdateTime",
  "lastHeartbeatTime",
  "startedAt",
  "finishedAt",
  "renewTime",
];

/** Collects the timestamps of a dump. */
export class DumpClock {
  #latestMs = 0;
  /** The same among the kinds that change all the time. An operator or a user may write any time into others. */
  #liveMs = 0;
  #hasHeartbeats = false;
  /** The latest renewal of a Lease in each namespace. */
  readonly #renewalsMs = new Map<string, number>();

  /** Takes note of an object's timestamps. */
  see(kind: string, object: JsonObject): void {
    const holders = [
      object,
      fieldAt(object, "metadata"),
      fieldAt(object, kind === "Lease" ? "spec" : "series"),
      ...listAt(object, "metadata", "managedFields"),
      ...listAt(object, "status", "conditions"),
      ...containerStatusesOf(object).flatMap((one) => [
        fieldAt(one, "state", "running"),
        fieldAt(one, "lastState", "terminated"),
      ]),
    ];
    let latestMs = 0;
    for (const holder of holders)
      for (const field of pastFields) latestMs = Math.max(latestMs, Date.parse(stringAt(holder, field)) || 0);
    const scheduledMs = Date.parse(stringAt(object, "status", "lastScheduleTime")) || 0;
    this.#latestMs = Math.max(this.#latestMs, latestMs, scheduledMs);
    if (["Lease", "Node", "Event", "Pod"].includes(kind)) this.#liveMs = Math.max(this.#liveMs, latestMs);
    this.#hasHeartbeats ||= latestMs > 0 && ["Lease", "Node", "Event"].includes(kind);
    const namespace = stringAt(object, "metadata", "namespace");
    // A Lease elsewhere may be the only one of its namespace, and have lost its holder.
    if (kind === "Lease" && ["kube-system", "kube-node-lease"].includes(namespace))
      this.#renewalsMs.set(namespace, Math.max(this.#renewalsMs.get(namespace) ?? 0, latestMs));
  }

  /** The time of the dump. `nowMs` is that of a dump without any timestamp. */
  read(nowMs: number): { readonly atMs: number; readonly isTimeAssumed: boolean } {
    if (!this.#hasHeartbeats)
      return { atMs: this.#latestMs === 0 ? nowMs : this.#latestMs + assumedDelayMs, isTimeAssumed: true };
    // Namespaces are collected one after another. By the time of the last, the Leases of the first would have expired.
    const current = [...this.#renewalsMs.values()].filter((atMs) => this.#liveMs - atMs < collectionMsMax);
    return { atMs: Math.min(this.#liveMs, ...current), isTimeAssumed: false };
  }
}
