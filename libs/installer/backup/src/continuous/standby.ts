// Lets several shippers share a location without each paying for every request. The one beside the store's leader
// ships. Another joins in when its member has no leader, or when revisions do not arrive, and stands down once it sees
// segments of a shipper that ranks higher. Nothing depends on there being only one.
import type { storepb } from "@keelson/wire";
import { standbyCheckMs } from "./limits.ts";
import { kindPrefix, type ListedFile, padRevision, storeTag, type TimelineId } from "./names.ts";
import type { Repository } from "./repository.ts";
import { lastRevisionOf, reachOf, timelinesOf } from "./timelines.ts";

type Check = { readonly revision: number; readonly atMs: number };

export class Standby {
  readonly #repository: Repository;
  #isNeeded = false;
  /** The store's revision at the previous check. */
  #previous: Check | undefined;
  /** The last revision that was seen at the location. */
  #arrived: (TimelineId & { readonly revision: number }) | undefined;
  /** When the store last had no revision that is not known to have arrived. */
  completeAtMs = -Infinity;

  constructor(repository: Repository) {
    this.#repository = repository;
  }

  get revision(): number {
    return this.#arrived?.revision ?? 0;
  }

  /** Whether the shipper with the name `writer` is to ship now. */
  async isNeeded(member: storepb.ReadLogResponse, writer: string, nowMs: number): Promise<boolean> {
    const now = { revision: member.currentRevision, atMs: nowMs };
    const previous = this.#previous;
    if (member.isLeader || !member.hasLeader) this.#isNeeded = true;
    else if (previous !== undefined) {
      if (nowMs - previous.atMs < standbyCheckMs) return this.#isNeeded;
      await this.#check(storeTag(member.clusterId), previous, writer);
    }
    this.#previous = now;
    return this.#isNeeded;
  }

  async #check(store: string, previous: Check, writer: string): Promise<void> {
    if (this.#arrived?.store !== store) this.#arrived = undefined;
    const fresh = this.revision >= previous.revision ? [] : await this.#freshSegments(store, previous.revision);
    if (this.revision < previous.revision) {
      this.#isNeeded = true;
      return;
    }
    this.completeAtMs = previous.atMs;
    if (fresh.some((segment) => segment.writer < writer && segment.last >= previous.revision)) this.#isNeeded = false;
  }

  /** Lists the whole location only if the newest segments do not reach `wanted`. */
  async #freshSegments(store: string, wanted: number): Promise<readonly ListedFile[]> {
    const known = this.#arrived;
    if (known !== undefined) {
      const prefix = kindPrefix(known, "log0");
      const fresh = await this.#repository.list({ prefix, after: prefix + padRevision(known.revision) });
      this.#arrived = { ...known, revision: Math.max(known.revision, lastRevisionOf(fresh)) };
      if (this.revision >= wanted) return fresh;
    }
    const own = timelinesOf(await this.#repository.list()).findLast((timeline) => timeline.store === store);
    this.#arrived = own && { timeline: own.timeline, store, revision: reachOf(own) ?? 0 };
    return own?.segments ?? [];
  }
}
