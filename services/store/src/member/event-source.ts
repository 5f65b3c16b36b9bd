// What the event log's publisher reads from the store: applied revisions in the form that goes on the wire, and
// whether this member may publish.
import type { StoreState } from "@keelson/etcd";
import type { PublishedRevision } from "@keelson/eventlog";
import type { EventSource } from "@keelson/eventlog-loops";
import type { StoredRevision } from "@keelson/mvcc";
import type { RaftGroup } from "@keelson/replication";
import { mvccpb } from "@keelson/wire";
import type { ValueRepairs } from "../repair/value-repairs.ts";
import { publishedStepsMax } from "./limits.ts";

export type MemberEventSource = EventSource & {
  /** What the publisher finds wrong with the event log. */
  problems(): readonly string[];
  /** The event log's stream has no revision up to this one; Infinity without a stream. Only the leader knows it. */
  streamStart(): number;
};

type Parts = {
  readonly state: StoreState;
  readonly group: RaftGroup;
  readonly valueRepairs: Pick<ValueRepairs, "claim"> | undefined;
};

/** `onApplied` registers a callback that runs after each applied batch. */
export function createEventSource(
  { state, group, valueRepairs }: Parts,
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
      if (stored === undefined) return undefined;
      if (stored.eventCount > publishedStepsMax * state.stepSize.rows) return withoutEvents(stored);
      try {
        return withEvents(stored);
      } catch (error) {
        // Followers then read the revision from the store, where they wait for the value's repair.
        if (valueRepairs?.claim(error) === undefined) throw error;
        return withoutEvents(stored);
      }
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

/** Reads no previous values, which the event log does not carry. */
function withEvents(stored: StoredRevision): PublishedRevision {
  const events = Array.from(stored.events(), ({ deleted, kv }) => ({
    type: deleted ? ("delete" as const) : ("put" as const),
    ...mvccpb.KeyValue.decode(stored.whole(kv)),
  }));
  return { ...headOf(stored), events };
}

function withoutEvents(stored: StoredRevision): PublishedRevision {
  return { ...headOf(stored), events: [], outerKeys: stored.outerKeys() };
}

function headOf(stored: StoredRevision): Omit<PublishedRevision, "events"> {
  const { term, cause, previous } = stored.readTrailer();
  return { revision: stored.revision, term, prev: previous, cause: cause.length === 0 ? undefined : cause };
}
