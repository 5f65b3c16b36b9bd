// Tests that at most one process acts at a time, that failover takes at most the lease duration and is immediate after
// a release, and that a partitioned holder stops writing before another can start. Virtual time.
import { resources } from "@keelson/api";
import { describe, expect, it } from "vitest";
import { type Candidate, Election, Lives } from "../../test/candidates.ts";
import { defaultLeadershipTerms } from "./contract.ts";

const away = () => ({ code: 503, reason: "ServiceUnavailable", message: "no leader" });

/** Returns the leader and the standby of two candidates. */
async function elected(election: Election): Promise<readonly [leader: Candidate, standby: Candidate]> {
  await election.clock.until(() => election.acting.length === 1, 10_000);
  const [leader] = election.acting;
  const standby = election.candidates.find((one) => one !== leader);
  if (leader === undefined || standby === undefined) throw new Error("one of two leads");
  return [leader, standby];
}

describe("leadership", () => {
  it("goes to one of several and stays there", async () => {
    const election = new Election();
    for (const name of ["a", "b", "c"]) election.add(name);
    await election.clock.advance(1000);
    const leaders = election.acting;
    expect(leaders.length).toBe(1);
    await election.clock.advance(60_000);
    expect(election.acting).toEqual(leaders);
    expect(election.terms).toBe(1);
    await election.stop();
  });

  it("writes its Lease every two seconds, not more", async () => {
    const election = new Election();
    for (const name of ["a", "b"]) election.add(name);
    await election.clock.advance(10_000);
    const before = election.api.revision;
    await election.clock.advance(600_000);
    expect(election.api.revision - before).toBeGreaterThan(290);
    expect(election.api.revision - before).toBeLessThanOrEqual(301);
    await election.stop();
  });

  it("tells the leader the revision in which its term began, which is newer than all that was written before", async () => {
    const election = new Election();
    election.add("a");
    election.add("b");
    const [leader, other] = await elected(election);
    await election.api.create(resources.configmaps, { metadata: { namespace: "d", name: "last-words" } });
    const lastWords = election.api.revision;
    void leader.scope.stop();
    await election.clock.advance(20);
    expect(other.acting()).toBe(true);
    expect(leader.terms[0]).toBeLessThan(lastWords);
    expect(other.terms[0]).toBeGreaterThan(lastWords);
    await other.scope.stop();
  });

  it("passes on at once when the holder stops cleanly", async () => {
    const election = new Election();
    election.add("a");
    election.add("b");
    const [leader, standby] = await elected(election);
    await election.clock.advance(5000);
    expect([leader.acting(), standby.acting()]).toEqual([true, false]);
    void leader.scope.stop();
    await election.clock.advance(20);
    expect([leader.acting(), standby.acting()]).toEqual([false, true]);
    await standby.scope.stop();
  });

  it("passes on within its terms when the holder is silent, and never before that one stopped writing", async () => {
    const election = new Election();
    election.add("a");
    election.add("b");
    const [leader, standby] = await elected(election);
    await election.clock.advance(5000);
    leader.machine.isCutOff = true;
    const cutAt = election.clock.monoMs();
    let both = false;
    await election.clock.until(() => {
      if (election.acting.length > 1) both = true;
      return standby.acting();
    }, 10_000);
    expect(election.clock.monoMs() - cutAt).toBeLessThan(defaultLeadershipTerms.leaseDurationMs + 100);
    expect(both).toBe(false);
    expect(leader.leadership.leading).toBe(false);
    void leader.scope.stop();
    await standby.scope.stop();
  });

  it("passes on at once when the holder's process is proven to have ended, and only then", async () => {
    const election = new Election();
    const lives = new Lives();
    const first = election.add("a", lives.of("a"));
    await election.clock.advance(1000);
    const second = election.add("b", lives.of("b"));
    await election.clock.advance(5000);
    lives.die("b");
    await election.clock.advance(500);
    expect([first.acting(), second.acting()]).toEqual([true, false]);
    first.machine.isCutOff = true;
    lives.die("a");
    await election.clock.advance(60); // its last renewal may have been in flight
    expect(second.acting()).toBe(true);
    await election.clock.advance(5000);
    expect(second.acting()).toBe(true);
    void first.scope.stop();
    await second.scope.stop();
  });

  it("writes its Lease three times a minute when the standbys hear its beats", async () => {
    const election = new Election();
    const lives = new Lives();
    for (const name of ["a", "b"]) election.add(name, lives.of(name));
    await elected(election);
    await election.clock.advance(10_000);
    const before = election.api.revision;
    await election.clock.advance(600_000);
    expect(election.api.revision - before).toBeGreaterThanOrEqual(27);
    expect(election.api.revision - before).toBeLessThanOrEqual(30);
    expect(election.terms).toBe(1);
    await election.stop();
  });

  it("passes on as soon when the beats end, whether the holder stands still or is cut off from the API", async () => {
    for (const fault of ["stands still", "cut off"] as const) {
      const election = new Election();
      const lives = new Lives();
      for (const name of ["a", "b"]) election.add(name, lives.of(name));
      const [leader, standby] = await elected(election);
      await election.clock.advance(60_000);
      if (fault === "cut off") leader.machine.isCutOff = true;
      else leader.machine.pause();
      const since = election.clock.monoMs();
      let both = false;
      await election.clock.until(() => {
        if (fault === "cut off" && election.acting.length > 1) both = true;
        return standby.acting();
      }, 20_000);
      expect(election.clock.monoMs() - since).toBeLessThan(defaultLeadershipTerms.leaseDurationMs + 100);
      expect(both).toBe(false);
      leader.machine.isCutOff = false;
      leader.machine.resume();
      await election.clock.advance(30_000);
      expect([leader.acting(), standby.acting()]).toEqual([false, true]);
      await election.stop();
    }
  });

  it("stays where it is when the way between holder and standbys is cut", async () => {
    const election = new Election();
    const lives = new Lives();
    for (const name of ["a", "b"]) election.add(name, lives.of(name));
    const [leader] = await elected(election);
    await election.clock.advance(60_000);
    for (const name of ["a", "b"]) lives.cut(name);
    await election.clock.advance(600_000);
    expect(election.acting).toEqual([leader]);
    expect(election.terms).toBe(1);
    await election.stop();
  });

  it("has another fence in each term, also when the same process wins again", async () => {
    const election = new Election();
    const first = election.add("a");
    await election.clock.advance(1000);
    const second = election.add("b");
    const fences: string[] = [];
    for (let round = 0; round < 3; round++) {
      await election.clock.advance(60_000);
      expect([first.acting(), second.acting()]).toEqual([true, false]);
      const { fence } = first.leadership.authority;
      fences.push(fence);
      const found = await election.api.get(resources.leases, "kube-system/lock");
      expect(found.ok && found.object.spec?.leaseTransitions).toBe(Number(fence.split("/")[2]));
      first.machine.pause();
      await election.clock.advance(10_000);
      first.machine.resume();
      second.machine.pause();
      await election.clock.advance(10_000);
      second.machine.resume();
    }
    expect(new Set(fences).size).toBe(3);
    expect(first.terms.length).toBe(4);
    await election.stop();
  });

  it("keeps its fence when its Lease is deleted in the middle of a term", async () => {
    const election = new Election();
    const only = election.add("a");
    await election.clock.advance(5_000);
    const { fence } = only.leadership.authority;
    await election.api.delete(resources.leases, "kube-system/lock");
    await election.clock.advance(60_000);
    expect([only.acting(), only.leadership.authority.fence]).toEqual([true, fence]);
    const found = await election.api.get(resources.leases, "kube-system/lock");
    expect(found.ok && found.object.spec).toMatchObject({ holderIdentity: "a", leaseTransitions: 0 });
    await election.stop();
  });

  it("rests while the API is away for everybody, and its term goes on afterwards", async () => {
    const election = new Election();
    election.add("a");
    election.add("b");
    const [leader] = await elected(election);
    election.api.fault = away;
    election.api.cutWatches();
    await election.clock.advance(60_000);
    expect(election.acting).toEqual([]);
    election.api.fault = undefined;
    await election.clock.advance(500);
    expect(election.acting).toEqual([leader]);
    expect(election.terms).toBe(1);
    await election.clock.advance(10_000);
    expect(election.logged.filter((message) => message === "missed the renew deadline")).toHaveLength(1);
    await election.stop();
  });
});
