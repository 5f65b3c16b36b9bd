// Some operators write into an object when they will try again, as kopf does after a handler has failed. Such an
// operator is waiting and not stuck, however long it stays quiet.
import type { JsonValue } from "@keelson/api";
import { timestamp } from "../compare/fields.ts";
import { announcedMsMax, announcedRetriesMax, retryGraceMs } from "../limits.ts";

/** The times in the near future that the operator has written in one run. All times are those of the wall clock. */
export class AnnouncedRetries {
  readonly #times = new Set<number>();

  /** Notes the times in an object that the operator has written. A time without a zone is in UTC. */
  note(object: JsonValue, nowMs: number): void {
    for (const [text] of JSON.stringify(object).matchAll(timestamp)) {
      const atMs = Date.parse(/(?:Z|[+-]\d\d:\d\d)$/.test(text) ? text : `${text}Z`);
      if (atMs > nowMs && atMs <= nowMs + announcedMsMax) this.#times.add(atMs);
    }
  }

  /** Whether a wait that began at `sinceMs` should go on for a retry. An operator that fails for ever gets only a few. */
  isPending(sinceMs: number, nowMs: number): boolean {
    const ends = [...this.#times].map((atMs) => atMs + retryGraceMs).filter((endMs) => endMs > sinceMs);
    const passed = ends.filter((endMs) => endMs <= nowMs).length;
    return passed < ends.length && passed < announcedRetriesMax;
  }
}
