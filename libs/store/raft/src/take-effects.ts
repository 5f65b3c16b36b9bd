// Builds the list of effects from the core's state. The driver relies on the order: first the messages that need no
// disk write (so a leader replicates while it writes), then one persist effect with the messages that depend on it,
// then the entries to apply.
import { releaseReads } from "./read-index.ts";
import type { Core } from "./core.ts";
import type { Effect, PersistEffect } from "./effects.ts";
import type { Entry, HardState } from "./entry.ts";
import { checkInvariants } from "./invariants.ts";
import { commitBatchBytesMax, commitBatchEntriesMax } from "./limits.ts";
import { replicateToAll } from "./replication.ts";

const commitLimits = { bytesMax: commitBatchBytesMax, entriesMax: commitBatchEntriesMax };

export function takeEffects(core: Core): Effect[] {
  if (core.role === "leader") {
    releaseReads(core);
    replicateToAll(core);
  }
  const effects = core.effects;
  core.effects = [];
  const persist = takePersist(core);
  if (core.outbox.length > 0) {
    effects.push({ kind: "send", messages: core.outbox });
    core.outbox = [];
  }
  if (persist !== undefined) effects.push(persist);
  const entries = takeCommitted(core);
  checkInvariants(core);
  if (entries.length > 0) effects.push({ kind: "commit", entries });
  return effects;
}

function takePersist(core: Core): PersistEffect | undefined {
  const snapshot = core.installed;
  const entries = core.log.takeUnsubmitted();
  const hardState = takeHardState(core, entries.length > 0 || snapshot !== undefined);
  const messages = core.outboxAfterPersist;
  const nothing = snapshot === undefined && entries.length === 0 && hardState === undefined;
  if (nothing && messages.length === 0) return undefined;
  core.installed = undefined;
  core.outboxAfterPersist = [];
  core.persisting.pushBack({
    lastIndex: core.log.lastIndex,
    toSelf: messages.filter((message) => message.to === core.id),
  });
  return {
    kind: "persist",
    ack: core.nextAck++,
    hardState,
    entries,
    snapshot,
    messages: messages.filter((message) => message.to !== core.id),
  };
}

/** A new term or vote forces a write. A new commit index is written only along with something else. */
function takeHardState(core: Core, writing: boolean): HardState | undefined {
  const last = core.persistedHardState;
  const current: HardState = { term: core.term, vote: core.vote, commit: core.log.committed };
  const forced = current.term !== last.term || current.vote !== last.vote;
  if (!forced && !(writing && current.commit !== last.commit)) return undefined;
  core.persistedHardState = current;
  return current;
}

/** The next batch of committed entries after `index`, whether or not this member's own copy is durable. */
export function committedAfter({ log }: Core, index: number): readonly Entry[] {
  return log.slice(index + 1, log.committed, commitLimits);
}

/** The next batch of entries to apply. Empty until the previous batch is applied. */
function takeCommitted(core: Core): readonly Entry[] {
  const { log, applying } = core;
  const to = core.mayApplyUnstable ? log.committed : Math.min(log.committed, log.stable);
  if (core.installing !== undefined || to <= applying || log.applied < applying) return [];
  const committed = log.slice(applying + 1, to, commitLimits);
  // A membership change also acts outside the state machine, so a restart must not take it back.
  const waiting = committed.findIndex(({ kind, index }) => kind === "membership" && index > log.stable);
  const entries = waiting === -1 ? committed : committed.slice(0, waiting);
  core.applying += entries.length;
  return entries;
}
