// Proves the index against a plain list of changes, across pages and compactions, and how WHEN is resolved with it.
import { createPrng, utf8 } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RevisionIndex } from "./revision-index.ts";
import { parseMoment, resolveWhen } from "./when.ts";

type Written = { readonly revision: number; readonly key: string; readonly parent: number | undefined };

function add(index: RevisionIndex, changes: readonly Written[], compactedRevision: number): void {
  const revisions = changes.map(({ revision, key, parent }) => ({
    revision,
    cause: utf8(JSON.stringify({ actor: "ada", parent, at: revision * 1000 })),
    keys: [{ key: utf8(key), version: 2 }],
  }));
  index.add({ revisions, compactedRevision, currentRevision: changes.at(-1)?.revision ?? 0 });
}

test("links lead to the same changes as a search of the whole list", () => {
  const [index, prng] = [new RevisionIndex(), createPrng("index")];
  let kept: Written[] = [];
  for (let round = 0; round < 6; round++) {
    const fresh = Array.from({ length: 3_000 }, (_, i): Written => {
      const revision = 2 + round * 3_000 + i;
      const key = prng.chance(0.05) ? "/registry/ranges/x" : `/registry/pods/a/pod-${prng.below(50 + round * 200)}`;
      return { revision, key, parent: prng.chance(0.7) ? revision + 2 - prng.below(5_000) : undefined };
    });
    const compacted = Math.max(0, (round - 2) * 3_000);
    add(index, fresh, compacted);
    kept = [...kept, ...fresh].filter(({ revision, key }) => revision > compacted && key.includes("pods"));
    const revisionsOf = (rows: Iterable<{ revision: number }>): number[] =>
      Array.from(rows, ({ revision }) => revision);
    expect(revisionsOf(index.forward(0))).toEqual(revisionsOf(kept));
    for (let sample = 0; sample < 50; sample++) {
      const { revision, key } = prng.pick(kept);
      const row = index.at(revision);
      expect(revisionsOf(index.changesOf(key))).toEqual(revisionsOf(kept.filter((one) => one.key === key)).reverse());
      const children = kept.filter((one) => one.parent === revision && one.revision > revision);
      expect(row && revisionsOf(index.childrenOf(row))).toEqual(revisionsOf(children).reverse());
      expect(index.revisionAt(revision * 1000 + 1)).toBeGreaterThanOrEqual(revision);
    }
  }
});

test("thinning leaves the links that an index of the kept revisions has, and frees the rest", () => {
  const prng = createPrng("thinning");
  const all = Array.from({ length: 20_000 }, (_, i): Written => {
    const isLease = prng.chance(0.9);
    const key = isLease ? `/registry/leases/a/node-${prng.below(20)}` : `/registry/pods/a/pod-${prng.below(500)}`;
    return { revision: 2 + i, key, parent: isLease ? undefined : 1 + i - prng.below(50) };
  });
  // No row of the second page is kept.
  const isKept = ({ revision, key }: Written): boolean =>
    revision > 19_000 || ((revision < 4_000 || revision > 8_300) && (key.includes("pods") || revision % 97 === 0));
  const written = all.map((one) =>
    isKept(one) ? one : { ...one, key: "/registry/leases/a/node-0", parent: undefined },
  );
  const [thinned, rebuilt] = [new RevisionIndex(), new RevisionIndex()];
  add(thinned, written.slice(0, 19_500), 0);
  const [bytes, waiting] = [thinned.bytes, thinned.changesOf("/registry/leases/a/node-0")];
  const reached = waiting.drop(600).next().value;
  for (const until of [100, 9_000, 19_000]) thinned.thin(until, new Set(written.filter(isKept).map(revisionOf)));
  add(thinned, written.slice(19_500), 0);
  add(rebuilt, written.filter(isKept), 0);

  const describe = (index: RevisionIndex): unknown =>
    Array.from(index.forward(0), (row) => {
      const linked = [index.previousOf(row), index.parentOf(row), ...index.childrenOf(row)];
      return `${row.revision} ${row.key} ${row.user} ${linked.map((one) => one?.revision).join()}`;
    });
  expect(describe(thinned)).toEqual(describe(rebuilt));
  expect(Array.from(thinned.backward(Infinity), revisionOf)).toEqual(written.filter(isKept).map(revisionOf).reverse());
  expect(thinned.revisionAt(6_000_000)).toBe(rebuilt.revisionAt(6_000_000));
  expect(thinned.bytes).toBeLessThan(bytes / 2);
  // A query that was under way continues with the kept rows.
  const earlier = rebuilt
    .changesOf("/registry/leases/a/node-0")
    .filter((row) => row.revision < (reached?.revision ?? 0));
  expect(Array.from(waiting, revisionOf)).toEqual(Array.from(earlier, revisionOf));
});

test("a full index drops its oldest rows, and says that the store has more", () => {
  const bytesMax = 2 * 1024 * 1024;
  const index = new RevisionIndex({ bytesMax });
  const pod = (revision: number): Written => ({ revision, key: `/registry/pods/a/pod-${revision}`, parent: undefined });
  for (let first = 2; first < 60_000; first += 2_000) {
    add(
      index,
      Array.from({ length: 2_000 }, (_, i) => pod(first + i)),
      0,
    );
    expect(index.bytes).toBeLessThanOrEqual(bytesMax);
  }
  expect(index).toMatchObject({ isFull: true, storeStart: 0, revision: 60_001 });
  expect(index.forward(0).next().value?.revision).toBe(index.compacted + 1);
  expect(index.compacted).toBeLessThan(50_000);
  expect([...index.changesOf(pod(index.compacted).key)]).toEqual([]);
  const names = index.lastChangesOf({ group: "", resource: "pods", namespace: "a", name: "pod-" });
  expect(Array.from(names, revisionOf)).toEqual(Array.from(index.backward(Infinity), revisionOf));
});

function revisionOf({ revision }: { readonly revision: number }): number {
  return revision;
}

function contextOf(compacted: number) {
  const index = new RevisionIndex();
  add(
    index,
    [11, 12, 13].map((revision) => ({ revision, key: "/registry/pods/a/b", parent: undefined })),
    compacted,
  );
  return { index, nowMs: 14_000, tag: async (name: string) => ({ good: 12, old: 3 })[name] };
}

test.each([
  ["12", 12],
  ["10", 10],
  ["#12", 12],
  ["~12", 12],
  ["00:00:12", 12],
  ["0:00:11.500", 11],
  ["01:00:12+0100", 12],
  ["1970-01-01 00:00:12 UTC", 12],
  ["1s 500ms ago", 12],
  ["NOW", 13],
  ["good", 12],
  ["1500ms", 12],
  ["1970-01-01T00:00:11.5Z", 11],
  ["1970-01-01 01:00:12+01:00", 12],
  ["1970-01-01t00:00:13", 13],
])("%s is revision %d", async (when, revision) => {
  expect(await resolveWhen(contextOf(10), when)).toBe(revision);
});

test.each(["9", "old", "1h", "2d", "1970-01-01"])(
  "%s is gone, and the error names the oldest revision",
  async (when) => {
    await expect(resolveWhen(contextOf(10), when, { isStart: true })).rejects.toThrow(
      /oldest kept revision is 11, of 1970-01-01T00:00:11/,
    );
  },
);

test("a printed time names its whole second, and a time of day its latest occurrence", async () => {
  expect(await resolveWhen(contextOf(10), "00:00:12", { isStart: true })).toBe(11);
  const nowMs = Date.parse("2026-03-01T00:10:00Z");
  expect(parseMoment("23:50:00", nowMs)).toBe(Date.parse("2026-02-28T23:50:00Z"));
  expect(parseMoment("00:10:30", nowMs)).toBe(Date.parse("2026-03-01T00:10:30Z"));
});

test.each([
  "2026-01-31T14:00:00+02",
  "2026-01-31 14:00 +0200",
  "2026-01-31 12:00:00 +0000 UTC",
  "2026-01-31 13:00:00.000000001 +0100 CET m=+0.012",
  "2026-01-31 09:00:00 -0300 -03",
  "Sat, 31 Jan 2026 17:30:00 +0530",
  "Sat Jan 31 12:00:00 UTC 2026",
  "70 minutes ago",
  "An hour and 10 mins ago",
  " 1 hour, 600 seconds ",
])("%j is a time", (text) => {
  expect(parseMoment(text, Date.parse("2026-01-31T13:10:00Z"))).toBe(Date.parse("2026-01-31T12:00:00Z"));
});

test("weeks and days count, but months and the names of zones are not guessed at", () => {
  const texts = ["2 weeks ago", "1 day ago", "1 month ago", "2026-01-31 12:00:00 CST", "Sat Foo 31 12:00:00 UTC 2026"];
  const days = texts.map((text) => parseMoment(text, 20 * 86_400_000)).map((ms) => ms && ms / 86_400_000);
  expect(days).toEqual([6, 19, undefined, undefined, undefined]);
});

test("a range may start before a cluster that has lost no history", async () => {
  expect(await resolveWhen(contextOf(0), "1h", { isStart: true })).toBe(1);
});

test("any other text is rejected by name, and never gives an invalid time", async () => {
  for (const when of ["14", "nosuchtag", "-5m", "2026-13-01", "2026-02-30", "25:00", "#", ""])
    await expect(resolveWhen(contextOf(10), when)).rejects.toMatchObject({ code: "history.bad-request" });
  const text = fc.oneof(fc.string(), fc.stringMatching(/^[\d.:TZdhms +-]{0,30}$/));
  await fc.assert(
    fc.property(text, (when) => !Number.isNaN(new Date(parseMoment(when, 1e12) ?? 0).getTime())),
    { seed: 30, numRuns: 2_000 },
  );
});
