// Hands committed entries to the state machine. It takes most batches in one call. When it stops early, in an entry that
// takes many steps or because its disk lags, the rest is handed to it again whenever it is ready. The event loop runs
// in between, so heartbeats, appends and reads go on. The core hands out no further batch meanwhile.
import type { Entry, Raft } from "@keelson/raft";
import type { RaftGroupOptions } from "./contract.ts";
import { applyExtensionMaxMs } from "./limits.ts";
import type { Member } from "./member.ts";
import type { ProposalTracker } from "./proposal-tracker.ts";
import { type CommittedBatch, readCommitted } from "./read-committed.ts";

export interface ApplierParts {
  readonly options: Pick<RaftGroupOptions, "stateMachine" | "clock">;
  readonly raft: Raft;
  readonly proposals: ProposalTracker;
  /** What `readCommitted` needs to know, as of the applied index. */
  readonly position: () => Parameters<typeof readCommitted>[1];
  readonly onMembers: (members: readonly Member[]) => void;
  readonly onApplied: (last: Entry) => void;
  /** Called when the committed entries up to this one have been read ahead of their turn. */
  readonly onForeseen: (last: Entry) => void;
  /** Runs a later step, unless the member has ended. */
  readonly guarded: (step: () => void) => void;
}

export class Applier {
  readonly #parts: ApplierParts;
  /** Since when the state machine has been working on the current batch; undefined unless it stopped early. */
  #behindSinceMs: number | undefined;
  /** The last such delay, and when it ended. */
  #lastDelay = { ms: 0, endedMs: 0 };
  /** The last entry that the state machine was shown ahead of its turn. */
  #foreseen = 0;

  constructor(parts: ApplierParts) {
    this.#parts = parts;
  }

  /** True while a batch has been applied only in part. */
  get isBehind(): boolean {
    return this.#behindSinceMs !== undefined;
  }

  /**
   * How much longer than usual a request may wait, so that a large entry and those behind it are not reported as timed
   * out while they are being applied. It lasts as long again afterwards, for the entries that have queued up.
   */
  extensionMs(nowMs: number): number {
    const { ms, endedMs } = this.#lastDelay;
    const currentMs = nowMs - (this.#behindSinceMs ?? nowMs);
    return Math.min(applyExtensionMaxMs, currentMs + (nowMs - endedMs < ms ? ms : 0));
  }

  apply(entries: readonly Entry[]): void {
    const { options, position } = this.#parts;
    const { stateMachine, clock } = options;
    const batch = readCommitted(entries, position());
    stateMachine.apply(batch.committed);
    const count = entries.findLastIndex(({ index }) => index <= stateMachine.appliedIndex) + 1;
    if (count === entries.length) {
      this.#caughtUp();
      return this.#report(entries, batch);
    }
    this.#behindSinceMs ??= clock.monoMs();
    const done = entries.slice(0, count);
    this.#report(done, readCommitted(done, position()));
    const rest = entries.slice(count);
    const resume = (): void => this.#parts.guarded(() => this.apply(rest));
    if (stateMachine.whenReady === undefined) clock.soon(resume);
    else stateMachine.whenReady(resume);
  }

  #caughtUp(): void {
    if (this.#behindSinceMs === undefined) return;
    const endedMs = this.#parts.options.clock.monoMs();
    this.#lastDelay = { ms: this.extensionMs(endedMs), endedMs };
    this.#behindSinceMs = undefined;
  }

  #report(entries: readonly Entry[], { own, members }: CommittedBatch): void {
    const { raft, proposals, onMembers, onApplied } = this.#parts;
    const last = entries.at(-1);
    if (last === undefined) return;
    raft.applied(last.index);
    onMembers(members);
    for (let i = 0; i < own.length; i += 2) proposals.applied(own[i] as number, own[i + 1] as number);
    onApplied(last);
  }

  /**
   * Shows the state machine what is committed behind the entry that it works on, because it may know some results
   * already. Call it in each turn: the commit index moves also while the state machine waits for its disk.
   */
  answerAhead(): void {
    const { options, raft, proposals, position, onForeseen } = this.#parts;
    const { stateMachine } = options;
    if (!this.isBehind || stateMachine.foresee === undefined) return;
    const entries = raft.committedAfter(Math.max(this.#foreseen, stateMachine.appliedIndex));
    const last = entries.at(-1);
    if (last === undefined) return;
    this.#foreseen = last.index;
    const { committed, own } = readCommitted(entries, { ...position(), confIndex: last.index });
    const answered = new Set<number>(stateMachine.foresee(committed));
    for (let i = 0; i < own.length; i += 2) {
      if (answered.has(own[i + 1] as number)) proposals.applied(own[i] as number, own[i + 1] as number);
      else proposals.committed(own[i] as number);
    }
    onForeseen(last);
  }
}
