// Proves that a session's transaction enters the log once, and that a table which may
// have missed an entry claims nothing.
import { type Init, must, utf8 } from "@keelson/base";
import { MemoryStorage } from "@keelson/sim";
import { etcdserverpb, storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import { sessionLifetimeMs, sessionResultsMax, sessionsMax } from "../src/limits.ts";
import { createStoreState, DuplicateFilter, encodeProposal, rebuildResponse, type StoreState } from "../src/mod.ts";
import { Harness, key } from "./harness.ts";

const { TxnRequest } = etcdserverpb;
const { DUPLICATE, FORGOTTEN, LEADER_BEHIND } = storepb.WithheldReason;
const put = { success: [{ requestPut: { key: key("a"), value: utf8("v") } }] };
const writeOf = (sequence: number, more = {}) => ({ session: 7, sequence, lowestOpen: 1, user: "ann", ...more });

function withSession(): Harness {
  const harness = new Harness();
  harness.apply({ openSession: { id: 7, user: "ann" } });
  return harness;
}

function offerOf(write: storepb.SessionWrite): Init<storepb.Proposal> {
  return { offer: { write, proposal: encodeProposal({ txn: put, sessionWrite: write }) } };
}

/** Returns a function that gives the entry which a new leader would append for an attempt. */
function leaderOf({ state }: Harness, term = 1) {
  const filter = new DuplicateFilter(state);
  return (write: storepb.SessionWrite) =>
    storepb.Proposal.decode(filter.filter(encodeProposal(offerOf(write)), term, state.appliedIndex + 1));
}

function loaded(from: StoreState, options = {}): StoreState {
  const state = createStoreState({ storage: new MemoryStorage() });
  const loader = state.beginLoad(options);
  for (const chunk of from.dump().chunks) loader.push(chunk);
  loader.finish();
  return state;
}

test("only the first attempt is appended, before it is applied, afterwards, and under another leader", () => {
  const harness = withSession();
  const append = leaderOf(harness);
  const first = append(writeOf(1));
  expect(append(writeOf(1)).withheld).toBe(DUPLICATE);
  expect(leaderOf(harness, 2)(writeOf(1)).withheld).toBe(LEADER_BEHIND);
  expect(harness.apply(first).revision).toBe(2);
  expect(append(writeOf(1)).withheld).toBe(DUPLICATE);
  expect(leaderOf(harness)(writeOf(1)).withheld).toBe(DUPLICATE);
});

test("an attempt whose append was refused does not block the next", () => {
  const harness = withSession();
  const append = leaderOf(harness);
  append(writeOf(1));
  harness.apply({ timeMark: {} });
  expect(append(writeOf(1)).txn).toBeDefined();
});

test("a late attempt, another user's and one of an unknown session are withheld", () => {
  const harness = withSession();
  const append = leaderOf(harness);
  harness.apply(append(writeOf(2, { lowestOpen: 2 })));
  for (const write of [writeOf(1), writeOf(2, { user: "bob" }), writeOf(3, { session: 8 })])
    expect(append(write).withheld).toBe(FORGOTTEN);
});

test("a release without sessions reaches the same state hash, and an offer that it appends has no effect", () => {
  const harness = withSession();
  expect(harness.apply(offerOf(writeOf(1))).madeRevision).toBe(false);
  harness.apply(leaderOf(harness)(writeOf(1)));
  const earlier = new Harness();
  earlier.apply({ txn: put });
  expect(harness.state.stateHash).toBe(earlier.state.stateHash);
});

test("outcomes survive a restart and a snapshot, and not a restore", async () => {
  const harness = withSession();
  harness.apply({ txn: put, sessionWrite: writeOf(1) });
  const outcome = { sequence: 1, revision: 2, results: [1] };
  expect(loaded(harness.state).sessions.outcomeOf(writeOf(1))).toEqual(outcome);
  expect(loaded(harness.state, { rebirth: { bumpRevision: 0, markCompacted: false } }).sessions.count).toBe(0);
  await harness.storage.flush();
  harness.storage.crash();
  expect(new Harness(harness.storage).state.sessions.outcomeOf(writeOf(1))).toEqual(outcome);
});

test("rows that an earlier release left behind while it applied entries are discarded", async () => {
  const harness = withSession();
  const { storage } = harness;
  await storage.flush();
  const settings = storage.table("a.settings");
  const rows = () => [...settings.range(key(""), undefined)];
  const stale = rows();
  harness.apply({ txn: put, sessionWrite: writeOf(1) });
  await storage.flush();
  storage.defer({ bytes: 0, settle: () => undefined });
  storage.write(() => stale.forEach((row) => settings.put(row.key, row.value)));
  expect(new Harness(storage).state.sessions.outcomeOf(writeOf(1))).toBe("forgotten");
  await storage.flush();
  expect(rows()).toEqual([]);
});

test("the table is bounded in age, sessions and results", () => {
  const harness = withSession();
  const { sessions } = harness.state;
  const wide = { success: Array.from({ length: 1_024 }, () => ({ requestTxn: {} })) };
  for (let sequence = 1; sequence <= sessionResultsMax / 1_024; sequence++)
    harness.apply({ txn: wide, sessionWrite: writeOf(sequence) });
  expect(sessions.count).toBe(0);
  harness.state.applyBatch(
    Array.from({ length: sessionsMax + 5 }, (_, i) => harness.entry({ openSession: { id: 10 + i } })),
  );
  expect(sessions.count).toBe(sessionsMax);
  harness.nowMs += sessionLifetimeMs;
  harness.apply({ openSession: { id: 8 } });
  expect(sessions.count).toBe(1);
});

test("after a compaction, only a response without reads is rebuilt", () => {
  const harness = withSession();
  const requests = [put, { success: [{ requestPut: { key: key("a"), prevKv: true } }] }];
  requests.forEach((txn, i) => harness.apply({ txn, sessionWrite: writeOf(i + 1) }));
  harness.apply({ compaction: { revision: harness.put("b").revision } });
  const rebuild = (i: number) => {
    const txn = TxnRequest.decode(TxnRequest.encode(must(requests[i], "it exists")));
    const outcome = harness.state.sessions.outcomeOf(writeOf(i + 1)) as storepb.TxnOutcome;
    return rebuildResponse(txn, outcome, harness.state.compactedRevision)?.message;
  };
  expect([rebuild(0)?.succeeded, rebuild(1)]).toEqual([true, undefined]);
});
