// Tests that a slow leader keeps the Lease (slow machine or slow API server, several standbys, standbys of the previous
// version), and that a hung leader is still replaced. Virtual time.
import { resources, type ObjectLike } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { expect, test } from "vitest";
import { type Candidate, Election, Lives } from "../../test/candidates.ts";
import { followWatch } from "../informer/watch-stream.ts";
import { extendedLeaseMaxMs, effectiveLeaseMs } from "./lease-duration.ts";
import { defaultLeadershipTerms } from "./contract.ts";

type Lease = ObjectLike & {
  readonly spec?: {
    readonly leaseDurationSeconds?: number;
    readonly holderIdentity?: string;
    readonly renewTime?: string;
  };
};

async function leaseOf(election: Election): Promise<Lease["spec"]> {
  const found = await election.api.get(resources.leases, "kube-system/lock");
  return found.ok ? (found.object as Lease).spec : undefined;
}

/** Three candidates, one of them the leader, whose shared dependency suddenly becomes slow. */
async function three(lives?: Lives): Promise<readonly [Election, Candidate]> {
  const election = new Election();
  for (const name of ["a", "b", "c"]) election.add(name, lives?.of(name));
  await election.clock.advance(10_000);
  const [leader] = election.acting;
  if (leader === undefined) throw new Error("one leads");
  return [election, leader];
}

test("a Lease is as short as configured while answers are fast, and outlasts slow ones", () => {
  const length = (answerMs: number): number => effectiveLeaseMs(defaultLeadershipTerms, answerMs);
  expect([0, 50, 300].map(length)).toEqual([3_800, 3_800, 3_800]);
  expect([500, 1_000, 3_000, 60_000].map(length)).toEqual([5_000, 7_000, 17_000, extendedLeaseMaxMs]);
  const patient = { leaseDurationMs: 60_000, retryPeriodMs: 2_000 };
  expect([0, 60_000].map((answerMs) => effectiveLeaseMs(patient, answerMs))).toEqual([60_000, 60_000]);
});

test("a leader that has extended its Lease loses it after the usual time once its machine is known to be lost", async () => {
  const [election, leader] = await three();
  leader.machine.answerMs = () => 1_300;
  await election.clock.advance(60_000);
  const lease = await leaseOf(election);
  expect(lease?.leaseDurationSeconds).toBeGreaterThanOrEqual(8);
  leader.machine.isCutOff = true;
  await election.clock.advance(defaultLeadershipTerms.leaseDurationMs + 700);
  expect(election.terms).toBe(1);
  election.reportLost(lease?.holderIdentity ?? "");
  await election.clock.advance(100);
  expect(election.terms).toBe(2);
});

test("a leader stays while the API server takes seconds for every answer, and the Lease shrinks again", async () => {
  const [election, leader] = await three();
  for (const { machine } of election.candidates) machine.answerMs = () => 1_300;
  await election.clock.advance(300_000);
  expect(election.terms).toBe(1);
  expect(election.acting).toEqual([leader]);
  expect((await leaseOf(election))?.leaseDurationSeconds).toBeGreaterThanOrEqual(8);
  for (const { machine } of election.candidates) machine.answerMs = () => 5;
  await election.clock.advance(120_000);
  expect((await leaseOf(election))?.leaseDurationSeconds).toBe(4);
  await election.stop();
});

test("when every answer is slow, renewals leave room for the writes that they fence", async () => {
  const [election, leader] = await three();
  for (const { machine } of election.candidates) machine.answerMs = () => 3_000;
  await election.clock.advance(60_000);
  const renewals = new Set<string | undefined>();
  for (let seconds = 0; seconds < 120; seconds++) {
    await election.clock.advance(1_000);
    renewals.add((await leaseOf(election))?.renewTime);
    expect(election.acting).toEqual([leader]);
  }
  expect(120_000 / renewals.size).toBeGreaterThan(2 * 3_000);
  await election.stop();
});

test("a leader keeps writing when its renewals are applied but their responses come too late", async () => {
  const [election, leader] = await three();
  leader.machine.answerMs = () => 900;
  for (let waitedMs = 0; waitedMs < 20_000; waitedMs += 20) {
    await election.clock.advance(20);
    expect(election.acting).toEqual([leader]);
  }
  await election.stop();
});

test("a leader stays on a machine whose answers take anything from nothing to four seconds", async () => {
  for (const seed of [1, 2, 3, 4, 5]) {
    const [election, leader] = await three();
    const prng = createPrng(seed);
    // Latency rises gradually, as when other programs start on the machine.
    const startedMs = election.clock.monoMs();
    const worstMs = (): number => Math.min(4_000, 500 + (election.clock.monoMs() - startedMs) / 10);
    for (const { machine } of election.candidates) machine.answerMs = () => prng.float() ** 2 * worstMs();
    let restedMs = 0;
    for (let i = 0; i < 3_000; i++) {
      await election.clock.advance(100);
      if (!leader.acting()) restedMs += 100;
    }
    expect([seed, election.terms, election.acting]).toEqual([seed, 1, [leader]]);
    expect(restedMs).toBeLessThan(30_000);
    await election.stop();
  }
});

test.each([500, 900, 1_300, 1_800])(
  "a leader whose beats are heard stays when answers suddenly take %i ms, and is replaced as soon as ever afterwards",
  async (answerMs) => {
    const [election, leader] = await three(new Lives());
    for (const { machine } of election.candidates) machine.answerMs = () => answerMs;
    await election.clock.advance(60_000);
    for (const { machine } of election.candidates) machine.answerMs = () => 5;
    await election.clock.advance(120_000);
    expect([election.terms, election.acting]).toEqual([1, [leader]]);
    leader.machine.pause();
    await election.clock.advance(defaultLeadershipTerms.leaseDurationMs + 100);
    expect(election.terms).toBe(2);
    leader.machine.resume();
    await election.stop();
  },
);

test("a leader whose beats are heard stays when only its own renewals are slow, as long as they arrive", async () => {
  const [election, leader] = await three(new Lives());
  leader.machine.answerMs = () => 1_300;
  await election.clock.advance(60_000);
  expect([election.terms, election.acting]).toEqual([1, [leader]]);
  await election.stop();
});

test("a leader that stands still is replaced, by one of two standbys, within its Lease; awake again it follows", async () => {
  const [election, leader] = await three();
  leader.machine.pause();
  const pausedMs = election.clock.monoMs();
  expect(await election.clock.until(() => election.acting.some((one) => one !== leader), 60_000)).toBe(true);
  expect(election.clock.monoMs() - pausedMs).toBeLessThan(defaultLeadershipTerms.leaseDurationMs + 100);
  const [successor] = election.acting;
  leader.machine.resume();
  expect(election.acting).toEqual([successor]); // its own clock tells it that the deadline has passed
  await election.clock.advance(60_000);
  expect(election.acting).toEqual([successor]);
  expect(election.terms).toBe(2);
  await election.stop();
});

test("a leader that stands still where answers are slow is replaced within what its Lease says", async () => {
  const [election, leader] = await three();
  for (const { machine } of election.candidates) machine.answerMs = () => 800;
  await election.clock.advance(60_000);
  const seconds = (await leaseOf(election))?.leaseDurationSeconds ?? 0;
  leader.machine.pause();
  const pausedMs = election.clock.monoMs();
  expect(await election.clock.until(() => election.acting.some((one) => one !== leader), 60_000)).toBe(true);
  expect(election.clock.monoMs() - pausedMs).toBeLessThan(seconds * 1000 + 4_000);
  void leader.scope.stop();
  leader.machine.resume();
  await election.stop();
});

/** A standby of the previous version: it uses only the Lease, and does not extend the duration. */
function oldStandby(election: Election, identity: string): { readonly took: () => number } {
  let seenMs = 0;
  let lease: Lease | undefined;
  let took = 0;
  const { api, clock } = election;
  const selection = { namespace: "kube-system", fieldSelector: "metadata.name=lock" };
  followWatch(
    {
      client: api,
      clock,
      prng: createPrng(identity),
      logger: { log: () => undefined, with: () => undefined as never },
    },
    { type: resources.leases, after: 1, selection },
    {
      put: (_key, seen) => {
        lease = seen as Lease;
        seenMs = clock.monoMs();
      },
      delete: () => undefined,
      progress: () => undefined,
      expired: () => undefined,
    },
  );
  const look = (): void => {
    clock.after(250, look);
    const seconds = lease?.spec?.leaseDurationSeconds ?? 0;
    if (lease === undefined || lease.spec?.holderIdentity === identity) return;
    if (clock.monoMs() - seenMs < seconds * 1000) return;
    took++;
    void api.update(resources.leases, { ...lease, spec: { ...lease.spec, holderIdentity: identity } } as ObjectLike);
  };
  look();
  return { took: () => took };
}

test("standbys of the version before wait as long as the Lease of a slow leader says", async () => {
  const election = new Election();
  const leader = election.add("new");
  await election.clock.advance(1_000);
  const old = oldStandby(election, "old");
  const startedMs = election.clock.monoMs();
  leader.machine.answerMs = () => Math.min(3_000, (election.clock.monoMs() - startedMs) / 10);
  await election.clock.advance(120_000);
  expect([old.took(), leader.acting(), leader.terms.length]).toEqual([0, true, 1]);
  leader.machine.pause();
  await election.clock.advance(31_000);
  expect(old.took()).toBe(1);
  void leader.scope.stop();
  leader.machine.resume();
});

test("a leader of the version before, which writes three seconds, is left alone while it renews and replaced after them", async () => {
  const election = new Election();
  const { api, clock } = election;
  const spec = { holderIdentity: "old", leaseDurationSeconds: 3, leaseTransitions: 7 };
  const metadata = { namespace: "kube-system", name: "lock" };
  await api.create(resources.leases, { metadata, spec } as ObjectLike);
  const standby = election.add("new");
  let renewals = 0;
  const renew = async (): Promise<void> => {
    const found = await api.get(resources.leases, "kube-system/lock");
    if (found.ok) await api.update(resources.leases, { ...found.object, spec: { ...spec, renewals } } as ObjectLike);
    if (++renewals < 240) clock.after(250, () => void renew());
  };
  void renew();
  await clock.until(() => renewals === 240, 120_000);
  expect(standby.terms).toEqual([]);
  const silentMs = clock.monoMs();
  await clock.until(() => standby.acting(), 10_000);
  expect(clock.monoMs() - silentMs).toBeGreaterThan(2_900);
  expect(clock.monoMs() - silentMs).toBeLessThan(3_100);
  expect(standby.leadership.authority.fence).toBe("kube-system/lock/8/new");
  await election.stop();
});

test.each([2_500, 5_000])("a leader is found although every answer takes %i ms from the start", async (answerMs) => {
  const election = new Election();
  for (const name of ["a", "b"]) election.add(name).machine.answerMs = () => answerMs;
  expect(await election.clock.until(() => election.acting.length === 1, 90_000)).toBe(true);
  const { terms } = election;
  await election.clock.advance(120_000);
  expect([election.terms, election.acting.length]).toEqual([terms, 1]);
  for (const { machine } of election.candidates) machine.answerMs = () => 5;
  await election.clock.advance(10_000);
  await election.stop();
});
