// Tests rules of the core that the transcripts rarely reach. Each test is a statement of the Raft paper or a known bug
// of another implementation.
import { createPrng, must, utf8 } from "@keelson/base";
import { describe, expect, test } from "vitest";
import { batchingInflightEntriesMin, idleAfterTicks } from "./limits.ts";
import { confOf, type Effect, type Entry, type Message, Raft, type RaftOptions } from "./mod.ts";

function member(options: Partial<RaftOptions> = {}): Raft {
  return new Raft({
    id: 1n,
    timing: { heartbeatTicks: 2, electionTicks: 10, successionTicks: 3 },
    prng: createPrng("unit"),
    conf: confOf([1n, 2n, 3n]),
    hardState: { term: 1, vote: undefined, commit: 0 },
    snapshot: { index: 0, term: 0 },
    entries: [],
    applied: 0,
    ...options,
  });
}

function entry(index: number, term: number): Entry {
  return { index, term, kind: "command", data: utf8(`${index}/${term}`) };
}

function append(term: number, prev: { index: number; term: number }, entries: Entry[], commit: number): Message {
  return { type: "append", from: 2n, to: 1n, term, prevIndex: prev.index, prevTerm: prev.term, entries, commit };
}

/** Completes all disk writes at once and collects the applied entries. */
function settle(raft: Raft): { applied: string[]; messages: Message[] } {
  const applied: string[] = [];
  const messages: Message[] = [];
  for (let effects: Effect[] = raft.takeEffects(); effects.length > 0; effects = raft.takeEffects()) {
    for (const effect of effects) {
      if (effect.kind === "send") messages.push(...effect.messages);
      if (effect.kind === "persist") {
        raft.persisted(effect.ack);
        messages.push(...effect.messages);
      }
      if (effect.kind === "commit") {
        for (const { index, term } of effect.entries) applied.push(`${index}/${term}`);
        raft.applied(must(effect.entries.at(-1), "a commit holds entries").index);
      }
    }
  }
  return { applied, messages };
}

describe("a follower", () => {
  test("is in the term of its last entry though a crash took the hard state that was written behind it", () => {
    const raft = member({
      hardState: { term: 1, vote: 3n, commit: 0 },
      entries: [entry(1, 1), entry(2, 4)],
    });
    expect(raft.view()).toMatchObject({ term: 4, vote: undefined });
    settle(raft);
  });

  test("commits no entry beyond those that the append confirmed", () => {
    const raft = member({ entries: [entry(1, 1), entry(2, 1)] });
    raft.step(append(2, { index: 1, term: 1 }, [], 2));
    expect(settle(raft).applied).toEqual(["1/1"]);
  });

  test("keeps acknowledged entries when a shorter append arrives late", () => {
    const raft = member();
    raft.step(append(1, { index: 0, term: 0 }, [entry(1, 1), entry(2, 1)], 0));
    settle(raft);
    raft.step(append(1, { index: 0, term: 0 }, [entry(1, 1)], 2));
    expect(raft.view().lastIndex).toBe(2);
    expect(settle(raft).applied).toEqual(["1/1"]);
  });

  test("does not let an old leader's heartbeat reset anything, and tells it that its term is over", () => {
    const raft = member({ hardState: { term: 5, vote: undefined, commit: 0 } });
    raft.step({ type: "heartbeat", from: 2n, to: 1n, term: 4, commit: 0, round: 0 });
    expect(raft.view().leader).toBeUndefined();
    expect(settle(raft).messages).toEqual([{ type: "newer-term", from: 1n, to: 2n, term: 5 }]);
  });

  test("grants a repeated request of the same candidate again, and no other in the term", () => {
    const raft = member();
    const ask = (from: bigint): Message => ({
      type: "vote",
      from,
      to: 1n,
      term: 2,
      lastIndex: 0,
      lastTerm: 0,
      transfer: false,
    });
    raft.step(ask(2n));
    raft.step(ask(2n));
    raft.step(ask(3n));
    const answers = settle(raft).messages.map((message) => [message.to, "granted" in message && message.granted]);
    expect(answers).toEqual([
      [2n, true],
      [2n, true],
      [3n, false],
    ]);
  });

  test("does not campaign before it has applied a committed membership change", () => {
    const change = { mode: "simple", step: { kind: "add-voter", id: 2n } } as const;
    const raft = member({
      conf: confOf([1n]),
      hardState: { term: 1, vote: undefined, commit: 1 },
      entries: [{ index: 1, term: 1, kind: "membership", data: utf8(""), change }],
    });
    for (let i = 0; i < 100; i++) raft.tick();
    expect(raft.view().role).toBe("follower");
    settle(raft);
    raft.tick();
    expect(raft.view()).toMatchObject({ role: "pre-candidate", conf: { voters: [1n, 2n] } });
    settle(raft);
  });

  test("that is a learner and hears nothing any more knows no leader", () => {
    const raft = member({ conf: { ...confOf([2n, 3n]), learners: [1n] } });
    raft.step({ type: "heartbeat", from: 2n, to: 1n, term: 1, commit: 0, round: 0 });
    expect(raft.view().leader).toBe(2n);
    for (let i = 0; i < 100; i++) raft.tick();
    expect(raft.view()).toMatchObject({ role: "follower", leader: undefined });
    settle(raft);
  });

  test("stops applying while a snapshot is installed, and continues after it", () => {
    const raft = member({ entries: [entry(1, 1), entry(2, 1), entry(3, 1)] });
    const stale = Array.from({ length: 9 }, (_, i) => entry(4 + i, 1));
    raft.step(append(1, { index: 3, term: 1 }, stale, 0));
    const write = must(
      raft.takeEffects().find((effect) => effect.kind === "persist"),
      "a write",
    );
    const snapshot = { index: 10, term: 2, conf: confOf([1n, 2n, 3n]) };
    expect(raft.offerImage(2n, 2, snapshot)).toBe(true);
    expect(raft.offerImage(2n, 2, { ...snapshot, index: 11 })).toBe(false);
    raft.step(append(2, { index: 12, term: 1 }, [entry(13, 2)], 4));
    expect(raft.view().lastIndex).toBe(12);
    raft.imageInstalled();
    raft.step(append(2, { index: 10, term: 2 }, [entry(11, 2)], 11));
    const effects = raft.takeEffects();
    raft.persisted(write.ack); // the write from before the snapshot does not make entry 11 stable
    expect(raft.takeEffects().filter((effect) => effect.kind === "commit")).toEqual([]);
    for (const effect of effects) if (effect.kind === "persist") raft.persisted(effect.ack);
    expect(settle(raft).applied).toEqual(["11/2"]);
  });
});

describe("a member whose disk lost synced writes", () => {
  test("stops when it hears of entries that it has acknowledged and does not hold", () => {
    const raft = member();
    const heartbeat: Message = { type: "heartbeat", from: 2n, to: 1n, term: 2, commit: 40, round: 0 };
    expect(() => raft.step(heartbeat)).toThrow(expect.objectContaining({ code: "raft.data-lost" }));
  });
});

/** The number of entries in each non-empty append to member 2. */
function entriesSent(raft: Raft): number[] {
  return settle(raft).messages.flatMap((message) =>
    message.to === 2n && message.type === "append" && message.entries.length > 0 ? [message.entries.length] : [],
  );
}

describe("a leader", () => {
  function leader(options: Partial<RaftOptions> = {}): Raft {
    const raft = member(options);
    raft.campaign();
    raft.step({ type: "pre-vote-response", from: 2n, to: 1n, term: 2, granted: true });
    settle(raft);
    raft.step({ type: "vote-response", from: 2n, to: 1n, term: 2, granted: true });
    settle(raft);
    expect(raft.view().role).toBe("leader");
    return raft;
  }

  test("gives up on demand, but not where nobody else could lead", () => {
    const among = leader();
    among.stepDown();
    expect(among.view().role).toBe("follower");
    const alone = member({ conf: confOf([1n]) });
    alone.campaign();
    settle(alone);
    expect(alone.view().role).toBe("leader");
    alone.stepDown();
    expect(alone.view().role).toBe("leader");
  });

  test("refuses proposals as overloaded when too much is not committed", () => {
    const raft = leader();
    const data = new Uint8Array(16 << 20);
    const results = Array.from({ length: 6 }, () => raft.propose({ kind: "command", data }).kind);
    expect(results).toContain("overloaded");
    expect(results[0]).toBe("appended");
  });

  test("sends no more than the in-flight window to a follower that does not answer", () => {
    const raft = leader();
    raft.step({ type: "append-accepted", from: 2n, to: 1n, term: 2, index: 1 });
    const data = new Uint8Array(2 << 20);
    let sent = 0;
    for (let i = 0; i < 20; i++) {
      raft.propose({ kind: "command", data });
      sent += entriesSent(raft).length;
    }
    expect(sent * data.length).toBe(16 << 20);
  });

  test("sends a restarted former leader the entry that it lacks, not a snapshot", () => {
    const raft = leader({
      snapshot: { index: 90, term: 1 },
      entries: [entry(91, 1), entry(92, 1)],
      applied: 92,
      hardState: { term: 1, vote: undefined, commit: 92 },
    });
    raft.peerGone(3n);
    raft.peerReconnected(3n);
    const greeting = settle(raft).messages.filter(({ to }) => to === 3n);
    expect(greeting).toMatchObject([{ type: "append", prevIndex: 92, entries: [{ index: 93, kind: "noop" }] }]);
  });

  test("halves its heartbeat rate while idle", () => {
    const raft = leader();
    const beatsIn = (ticks: number): number => {
      let beats = 0;
      for (let i = 0; i < ticks; i++) {
        raft.tick();
        for (const { type, to } of settle(raft).messages) {
          if (type !== "heartbeat") continue;
          beats += to === 2n ? 1 : 0;
          raft.step({ type: "heartbeat-response", from: to, to: 1n, term: 2, round: 0 });
        }
      }
      return beats;
    };
    const accept = (index: number): void => {
      for (const from of [2n, 3n]) raft.step({ type: "append-accepted", from, to: 1n, term: 2, index });
    };
    expect(beatsIn(60)).toBe(30); // nobody has answered yet
    accept(1);
    beatsIn(idleAfterTicks);
    expect(beatsIn(60)).toBe(20); // three in the shortest election timeout
    raft.propose({ kind: "command", data: utf8("new") });
    expect(beatsIn(6)).toBe(3);
    accept(2);
    beatsIn(idleAfterTicks);
    expect(beatsIn(60)).toBe(20);
  });

  test("batches entries while many are in flight", () => {
    const raft = leader();
    raft.step({ type: "append-accepted", from: 2n, to: 1n, term: 2, index: 1 });
    const sent: number[][] = [];
    for (let i = 0; i < 4 * batchingInflightEntriesMin; i++) {
      raft.propose({ kind: "command", data: utf8("x") });
      sent.push(entriesSent(raft));
    }
    const alone = Array.from({ length: batchingInflightEntriesMin }, () => 1);
    expect(sent.flat()).toEqual([...alone, batchingInflightEntriesMin, 2 * batchingInflightEntriesMin]);
    raft.propose({ kind: "command", data: utf8("x") });
    expect(entriesSent(raft)).toEqual([]);
    raft.step({ type: "append-accepted", from: 2n, to: 1n, term: 2, index: 1 + 4 * batchingInflightEntriesMin });
    expect(entriesSent(raft)).toEqual([1]);
  });

  test("steps down when no quorum answered within an election timeout", () => {
    const raft = leader();
    for (let i = 0; i < 9; i++) raft.tick();
    raft.step({ type: "heartbeat-response", from: 3n, to: 1n, term: 2, round: 0 });
    for (let i = 0; i < 9; i++) raft.tick();
    expect(raft.view().role).toBe("leader");
    raft.tick();
    expect(raft.view()).toMatchObject({ role: "follower", leader: undefined });
  });
});

test("reads go on after a group of two has shrunk to one in the middle of a round", () => {
  const raft = member({ conf: confOf([1n, 2n]) });
  raft.campaign();
  raft.step({ type: "pre-vote-response", from: 2n, to: 1n, term: 2, granted: true });
  settle(raft);
  raft.step({ type: "vote-response", from: 2n, to: 1n, term: 2, granted: true });
  settle(raft);
  raft.step({ type: "append-accepted", from: 2n, to: 1n, term: 2, index: 1 });
  settle(raft);
  const change = { mode: "simple", step: { kind: "remove", id: 2n } } as const;
  expect(raft.propose({ kind: "membership", data: new Uint8Array(0), change }).kind).toBe("appended");
  raft.readIndex(7n);
  settle(raft);
  // The other member has the entry, and is removed before it answers the read round.
  raft.step({ type: "append-accepted", from: 2n, to: 1n, term: 2, index: 2 });
  const confirmed: bigint[] = [];
  for (let effects = raft.takeEffects(); effects.length > 0; effects = raft.takeEffects()) {
    for (const effect of effects) {
      if (effect.kind === "persist") raft.persisted(effect.ack);
      if (effect.kind === "commit") raft.applied(must(effect.entries.at(-1), "a commit holds entries").index);
      if (effect.kind === "read-confirmed") confirmed.push(effect.context);
    }
  }
  expect(confirmed).toEqual([7n]);
});
