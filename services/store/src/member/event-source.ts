// What the event log's publisher reads from the store: applied revisions in the form that goes on the wire, and
// whether this member may publish.
import type { StoreState } from "@keelson/etcd";
import type { RevisionRecord, StoredRevision } from "@keelson/mvcc";
import type { RevisionRecord as WireRecord } from "@keelson/wire";
import type { EventSource } from "@keelson/feeds";
import type { RaftGroup } from "@keelson/replication";
import { publishedStepsMax } from "./limits.ts";

export type EventSourceOptions = {
  readonly clusterId: bigint;
  readonly state: Pick<
    StoreState,
    "revision" | "compactedRevision" | "heads" | "readRevision" | "openRevision" | "stepSize" | "lineage"
  >;
  readonly group: Pick<RaftGroup, "status" | "onStatus" | "isConfirmedLeader" | "linearizable">;
  /** Registers a callback that runs after each applied batch. */
  readonly onApplied: (callback: () => void) => void;
};

export type MemberEventSource = EventSource & {
  /** What the publisher finds wrong with the event log. */
  problems(): readonly string[];
};

export function createEventSource(options: EventSourceOptions): MemberEventSource {
  const { state, group } = options;
  let readProblems = (): readonly string[] => [];
  return {
    problems: () => readProblems(),
    showProblems: (read) => {
      readProblems = read;
    },
    lineage: () => state.lineage,
    clusterId: options.clusterId.toString(16).padStart(16, "0"),
    appliedRevision: () => state.revision,
    compactRevision: () => Math.max(0, state.compactedRevision),
    heads: () => state.heads,
    readRevision: (revision) => {
      const stored = revision < state.compactedRevision ? undefined : state.openRevision(revision);
      if (stored?.isLarge === true) return largeToWire(stored, publishedStepsMax * state.stepSize.rows);
      const record = state.readRevision(revision);
      return record === undefined ? undefined : toWire(record);
    },
    onApplied: options.onApplied,
    isLeader: () => ({ leader: group.isConfirmedLeader(), term: group.status().term }),
    onLeadership: (callback) => void group.onStatus(() => callback()),
    confirmedLeader: async () => {
      if (!group.isConfirmedLeader()) return false;
      const { term } = group.status();
      await group.linearizable();
      return group.isConfirmedLeader() && group.status().term === term;
    },
  };
}

const nothing = new Uint8Array(0);

/** Reads no previous values, which the event log does not carry, and no events at all of a revision with very many. */
function largeToWire(stored: StoredRevision, eventsMax: number): ReturnType<EventSource["readRevision"]> {
  const head = { ...stored.readTrailer(), revision: stored.revision };
  if (stored.eventCount > eventsMax) return { ...toWire({ ...head, events: [] }), outerKeys: stored.outerKeys() };
  return toWire({
    ...head,
    events: [...stored.events()].map((event) => stored.decode({ ...event, previous: undefined })),
  });
}

function toWire(record: Omit<RevisionRecord, "revision" | "stateHash"> & { readonly revision: number }): WireRecord {
  return {
    revision: record.revision,
    term: record.term,
    prev: record.previous,
    cause: record.cause.length === 0 ? undefined : record.cause,
    events: record.events.map(({ type, key, kv }) => ({
      type,
      key,
      value: type === "put" ? kv.value : nothing,
      createRevision: type === "put" ? kv.createRevision : 0,
      modRevision: kv.modRevision,
      version: type === "put" ? kv.version : 0,
      lease: kv.lease,
    })),
  };
}
