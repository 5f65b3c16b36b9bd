// Proves the index against a plain list of changes, across pages and compactions, and how WHEN is resolved with it.
import { createPrng, utf8 } from "@keelson/base";
import fc from "fast-check";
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

test("a range may start before a cluster that has lost no history", async () => {
  expect(await resolveWhen(contextOf(0), "1h", { isStart: true })).toBe(1);
});

test("any other text is rejected by name, and never gives an invalid time", async () => {
  for (const when of ["14", "nosuchtag", "-5m", "2026-13-01", "2026-02-30", "25:00", "#", ""])
    await expect(resolveWhen(contextOf(10), when)).rejects.toMatchObject({ code: "history.bad-request" });
  const text = fc.oneof(fc.string(), fc.stringMatching(/^[\d.:TZdhms +-]{0,30}$/));
  fc.assert(
    fc.property(text, (when) => !Number.isNaN(new Date(parseMoment(when, 1e12) ?? 0).getTime())),
    { seed: 30, numRuns: 2_000 },
  );
});
