// The state in which a member starts: a follower with the log, term and vote that it has restored.
import { Deque, type Prng } from "@keelson/base";
import type { ConfState } from "./conf-change.ts";
import { type Core, type RaftTiming, resetElectionTimer, termAtStart } from "./core.ts";
import type { Entry, HardState, LogPosition } from "./entry.ts";
import { RaftLog } from "./log.ts";
import type { MemberId } from "./member-id.ts";

export interface RaftOptions {
  readonly id: MemberId;
  readonly timing: RaftTiming;
  readonly prng: Prng;
  /** Configuration as of `applied`. */
  readonly conf: ConfState;
  /** Membership entries up to this index are already reflected in `conf`, even if unapplied. Default: `applied`. */
  readonly confIndex?: number;
  readonly hardState: HardState;
  /** Position before the first of `entries`. */
  readonly snapshot: LogPosition;
  readonly entries: readonly Entry[];
  readonly applied: number;
}

export function createCore(options: RaftOptions): Core {
  const log = new RaftLog(options);
  const core: Core = {
    id: options.id,
    timing: options.timing,
    prng: options.prng.fork("raft"),
    log,
    ...termAtStart(options.hardState, log),
    role: "follower",
    leader: undefined,
    conf: options.conf,
    now: 0,
    electionElapsed: 0,
    electionTimeout: 0,
    patience: 1,
    heartbeatElapsed: 0,
    appendedAtTick: 0,
    successionIn: undefined,
    withdrewInTerm: undefined,
    votes: new Map(),
    progress: new Map(),
    uncommittedBytes: 0,
    transferee: undefined,
    transferElapsed: 0,
    pendingConfIndex: 0,
    readRound: 0,
    waitingReads: [],
    currentRound: undefined,
    installing: undefined,
    outbox: [],
    outboxAfterPersist: [],
    effects: [],
    persisting: new Deque(),
    persistedHardState: options.hardState,
    nextAck: 1,
    installed: undefined,
    applying: log.applied,
    mayApplyUnstable: false,
  };
  resetElectionTimer(core);
  return core;
}
