// What the event log's publisher reads from the store: applied revisions in the form that goes on the wire, and
// whether this member may publish.
import type { StoreState } from "@keelson/etcd";
import type { EventSource } from "@keelson/eventlog-loops";
import type { StoredRevision } from "@keelson/mvcc";
import type { RaftGroup } from "@keelson/replication";
import { mvccpb } from "@keelson/wire";
import { publishedStepsMax } from "./limits.ts";

export type MemberEventSource = EventSource & {
  /** What the publisher finds wrong with the event log. */
  problems(): readonly string[];
  /** The event log's stream has no revision up to this one; Infinity without a stream. Only the leader knows it. */
  streamStart(): number;
};

/** `onApplied` registers a callback that runs after each applied batch. */
export function createEventSource(
  { state, group }: { readonly state: StoreState; readonly group: RaftGroup },
  onApplied: (callback: () => void) => void,
): MemberEventSource {
  let readProblems = (): readonly string[] => [];
  let readStreamStart = (): number => Infinity;
  return {
    streamStart: () => readStreamStart(),
    showStreamStart: (read) => {
      readStreamStart = read;
    },
    problems: () => readProblems(),
    showProblems: (read) => {
      readProblems = read;
    },
    lineage: () => state.lineage,
    clusterId: group.status().clusterId.toString(16).padStart(16, "0"),
    appliedRevision: () => state.revision,
    compactRevision: () => Math.max(0, state.compactedRevision),
    heads: () => state.heads,
    readRevision: (revision) => {
      const stored = revision < state.compactedRevision ? undefined : state.openRevision(revision);
      return stored && toWire(stored, publishedStepsMax * state.stepSize.rows);
    },
    onApplied,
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

/** Reads no previous values, which the event log does not carry, and no events at all of a revision with very many. */
function toWire(stored: StoredRevision, eventsMax: number): ReturnType<EventSource["readRevision"]> {
  const { term, cause, previous } = stored.readTrailer();
  const head = { revision: stored.revision, term, prev: previous, cause: cause.length === 0 ? undefined : cause };
  if (stored.eventCount > eventsMax) return { ...head, events: [], outerKeys: stored.outerKeys() };
  const events = Array.from(stored.events(), ({ deleted, kv }) => ({
    type: deleted ? ("delete" as const) : ("put" as const),
    ...mvccpb.KeyValue.decode(stored.whole(kv)),
  }));
  return { ...head, events };
}
