// The outcomes of the transactions that clients may still repeat (Raft thesis, section 6.3).
//
// The invariant: if the table has a session, it has seen every entry since the one that opened it. A missing outcome
// then proves that the transaction was not applied. Dropping a whole session is always safe, and so is the answer to
// every doubt: age, overflow, a restore, and entries that an earlier release applied without recording them.
//
// It also keeps these: a session's `lowestOpen` never falls, and `#results` is the weight of the outcomes that are kept.
import { assert, equalBytes, InFlightMap, prefixEnd, text, utf8 } from "@keelson/base";
import type { MvccStore } from "@keelson/mvcc";
import type { TableEntry } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import { sessionLifetimeMs, sessionResultsMax, sessionsMax } from "../limits.ts";

export interface SessionView {
  readonly count: number;
  /** `forgotten`: the table cannot tell whether the transaction was applied. */
  outcomeOf(write: storepb.SessionWrite): storepb.TxnOutcome | "not-applied" | "forgotten";
}

interface Session extends storepb.SessionOwner {
  readonly openedMs: number;
  lowestOpen: number;
  readonly outcomes: InFlightMap<number, storepb.TxnOutcome>;
}

/** Rows of the table `settings`: one for each session, and under the bare prefix the log position that they describe. */
const rowPrefix = "session/";
const positionKey = utf8(rowPrefix);

export function isSessionRow({ key }: TableEntry): boolean {
  return equalBytes(key.subarray(0, positionKey.length), positionKey);
}

export class SessionTable implements SessionView {
  readonly #store: MvccStore;
  /** Oldest first. */
  readonly #sessions = new Map<number, Session>();
  /** The sessions whose rows are out of date. */
  readonly #changed = new Set<number>();
  #results = 0;

  constructor(store: MvccStore) {
    this.#store = store;
    const [position, ...rows] = store.tables.settings.range(positionKey, prefixEnd(positionKey));
    if (position === undefined || !equalBytes(position.value, this.#position())) {
      for (const { key } of rows) this.#changed.add(Number(text(key).slice(rowPrefix.length)));
      return;
    }
    const stored = rows.map(({ value }) => storepb.SessionRow.decode(value));
    for (const row of stored.sort((a, b) => a.openedMs - b.openedMs)) {
      const session: Session = { ...row, outcomes: new InFlightMap() };
      this.#sessions.set(session.id, session);
      for (const outcome of row.outcomes) this.#keep(session, outcome);
    }
  }

  get count(): number {
    return this.#sessions.size;
  }

  outcomeOf(write: storepb.SessionWrite): storepb.TxnOutcome | "not-applied" | "forgotten" {
    const session = this.#sessions.get(write.session);
    if (session === undefined || session.user !== write.user || write.sequence < session.lowestOpen) return "forgotten";
    return session.outcomes.get(write.sequence) ?? "not-applied";
  }

  /** Also expires old sessions, so that expiry needs no entries of its own. */
  open({ id, user }: storepb.SessionOwner, clusterTimeMs: number): void {
    if (this.#sessions.has(id)) return;
    this.#dropOldestWhile(({ openedMs }) => this.count >= sessionsMax || openedMs + sessionLifetimeMs <= clusterTimeMs);
    this.#sessions.set(id, { id, user, openedMs: clusterTimeMs, lowestOpen: 0, outcomes: new InFlightMap() });
    this.#changed.add(id);
  }

  record(write: storepb.SessionWrite, outcome: storepb.TxnOutcome): void {
    const session = this.#sessions.get(write.session);
    if (session === undefined || write.sequence < session.lowestOpen) return;
    this.#keep(session, outcome);
    if (write.lowestOpen > session.lowestOpen) this.#forgetBelow(session, write.lowestOpen);
    this.#changed.add(session.id);
    if (this.#results > sessionResultsMax) this.#dropOldestWhile(() => this.#results > sessionResultsMax);
  }

  /** Writes the rows that changed. It runs once for each commit of the storage, not for each transaction. */
  settle(): void {
    const { settings } = this.#store.tables;
    assert(this.count > 0 || this.#results === 0, "every result belongs to a session", { results: this.#results });
    if (this.count > 0) settings.put(positionKey, this.#position());
    else if (this.#changed.size > 0) settings.delete(positionKey);
    for (const id of this.#changed) {
      const session = this.#sessions.get(id);
      if (session === undefined) settings.delete(sessionKey(id));
      else settings.put(sessionKey(id), encodeSession(session));
    }
    this.#changed.clear();
  }

  /** The rows as `settle` would leave them now, for a dump. */
  rows(): TableEntry[] {
    const rows = [...this.#sessions.values()].map((one) => ({ key: sessionKey(one.id), value: encodeSession(one) }));
    return rows.length === 0 ? [] : [{ key: positionKey, value: this.#position() }, ...rows];
  }

  #position(): Uint8Array {
    const { appliedIndex, appliedTerm, clusterTimeMs } = this.#store.position;
    return storepb.MetaRow.encode({ appliedIndex, appliedTerm, clusterTimeMs });
  }

  #keep(session: Session, outcome: storepb.TxnOutcome): void {
    const earlier = session.outcomes.get(outcome.sequence);
    // The leader's filter allows no second outcome. But an assertion on an entry's contents would stop every member.
    if (earlier !== undefined) this.#results -= weightOf(earlier);
    session.outcomes.set(outcome.sequence, outcome);
    this.#results += weightOf(outcome);
  }

  /** Outcomes are in log order, which is nearly that of their sequences. One that is out of order goes a little later. */
  #forgetBelow(session: Session, lowestOpen: number): void {
    assert(lowestOpen > session.lowestOpen, "a session forgets only forwards", { lowestOpen });
    session.lowestOpen = lowestOpen;
    for (const outcome of session.outcomes.values()) {
      if (outcome.sequence >= lowestOpen) return;
      session.outcomes.delete(outcome.sequence);
      this.#results -= weightOf(outcome);
    }
  }

  #dropOldestWhile(isDue: (session: Session) => boolean): void {
    for (const session of this.#sessions.values()) {
      if (!isDue(session)) return;
      this.#forgetBelow(session, Infinity);
      this.#sessions.delete(session.id);
      this.#changed.add(session.id);
    }
  }
}

function weightOf({ results }: storepb.TxnOutcome): number {
  return Math.max(1, results.length);
}

function sessionKey(id: number): Uint8Array {
  return utf8(rowPrefix + id);
}

function encodeSession(session: Session): Uint8Array {
  return storepb.SessionRow.encode({ ...session, outcomes: [...session.outcomes.values()] });
}
