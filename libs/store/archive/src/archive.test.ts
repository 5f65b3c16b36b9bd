// Proves that an archive answers for every past revision as the store did, through merges, thinning, erasures, restarts
// and damage.
import { byteString, createPrng, emptyBytes, must, text, utf8 } from "@keelson/base";
import { createMemoryDisk } from "@keelson/sim";
import { describe, expect, test } from "vitest";
import { hasKey } from "./key-range.ts";
import { Archive, encodeSegment, erasing, fillArchive, keysWithPrefix, nextHorizon, nextMerge } from "./mod.ts";
import { type KeyRange, segmentChunks, singleKey, thinning } from "./mod.ts";
import { ModelStore, noCompression, printed } from "./testing/model-store.ts";

const everything = keysWithPrefix(utf8("/"));
const unlimited = { retentionMs: Infinity, bytesMax: Infinity };

class Fixture {
  readonly store = new ModelStore();
  readonly options = { disk: createMemoryDisk(), compression: noCompression, directory: "/a", clusterId: 5n };
  readonly archive = new Archive(this.options);

  /** Archives what the store has made since the last call. */
  async seal(): Promise<void> {
    const after = this.archive.segments.at(-1)?.summary.last ?? 0;
    const revisions = this.store.revisions.filter(({ revision }) => revision > after);
    await this.archive.add(segmentChunks(revisions, { ...this.options, after, last: this.store.revision }));
  }

  async fill(seed: number, size: { readonly revisions: number; readonly keys: number }): Promise<this> {
    const random = createPrng(seed);
    for (let i = 0; i < 4; i++) {
      this.store.writeRandomly(random, { ...size, revisions: size.revisions / 4 });
      await this.seal();
    }
    return this;
  }

  /** Reads page by page. The store's own pages have 7 keys. */
  async stateAt(revision: number, range = everything, limit = 50) {
    const now = this.store.stateAt(this.store.revision);
    const page = (wanted: KeyRange) => {
      const kvs = now.filter(({ key }) => hasKey(wanted, key));
      return Promise.resolve({ kvs: kvs.slice(0, 7), more: kvs.length > 7 });
    };
    const kvs = [];
    for (let from = range.from, more = true; more;) {
      const query = { range: { ...range, from }, revision, limit, bytesMax: 2_000, keysOnly: false };
      const read = await this.archive.read((reader) => reader.stateAt(query, { revision: this.store.revision, page }));
      kvs.push(...read.kvs);
      more = read.more;
      from = Uint8Array.of(...(read.kvs.at(-1)?.key ?? []), 0);
    }
    return kvs;
  }

  async scanned(): Promise<number[]> {
    const size = { limit: Infinity, bytesMax: Infinity };
    const rows = await this.archive.read((reader) => reader.scan({ after: 0, last: Infinity }, size));
    return rows.map(({ revision }) => revision);
  }
}

async function expectComplete(fixture: Fixture): Promise<void> {
  const { store, archive } = fixture;
  expect(await fixture.scanned()).toEqual(store.revisions.map(({ revision }) => revision));
  for (const expected of store.revisions.filter(({ revision }) => revision % 97 === 2)) {
    const { revision, events } = expected;
    expect(printed(await archive.read((reader) => reader.revision(revision)))).toBe(printed(expected));
    const state = store.stateAt(revision);
    expect(printed(await fixture.stateAt(revision, everything, 1 + (revision % 9)))).toBe(printed(state));
    const one = singleKey(must(events[0]?.kv, "it has a key").key);
    expect(printed(await fixture.stateAt(revision, one))).toBe(printed(state.filter(({ key }) => hasKey(one, key))));
  }
}

describe("an archive", () => {
  test.each([2, 40])(
    "of %i keys has every revision and state, before and after a merge and a restart",
    async (keys) => {
      const fixture = await new Fixture().fill(keys, { revisions: 1_000, keys });
      const { archive } = fixture;
      await expectComplete(fixture);
      await archive.merge(nextMerge(archive.segments, unlimited));
      await archive.open(Infinity);
      expect(archive.segments).toHaveLength(1);
      await expectComplete(fixture);
    },
  );

  test("removes what a crash during a merge has left", async () => {
    const fixture = await new Fixture().fill(1, { revisions: 40, keys: 3 });
    const { archive, options } = fixture;
    await archive.merge(archive.segments);
    options.disk.crash(createPrng(1));
    expect(options.disk.paths()).toHaveLength(5);
    await archive.open(Infinity);
    expect(options.disk.paths()).toEqual(["/a/0000000000000001-0000000000000041.seg"]);
    await expectComplete(fixture);
  });

  test("names a damaged segment until another member's copy has filled the hole", async () => {
    const fixture = await new Fixture().fill(1, { revisions: 40, keys: 3 });
    const { archive, options, store } = fixture;
    const name = "0000000000000012-0000000000000021.seg";
    options.disk.rot(`/a/${name}`, 20);
    await expect(fixture.scanned()).rejects.toThrow(`segment ${name} is damaged`);
    await archive.settleFaults();
    await archive.open(Infinity);
    expect(archive.faults.map(({ message }) => message)).toEqual([`segment ${name} was damaged`]);
    const wanted = { after: 11, last: 21 };
    expect(archive.holes({ after: 0, last: store.revision })).toEqual([wanted]);

    const copy = encodeSegment(store.revisions, { ...options, after: 0, last: store.revision });
    await expect(archive.import([copy.with(20, 0)], { name: "theirs", wanted })).rejects.toThrow("theirs is damaged");
    await archive.import([copy], { name: "theirs", wanted });
    await archive.settleFaults();
    expect([archive.faults, options.disk.paths().length]).toEqual([[], 4]);
    await expectComplete(fixture);
  });

  test("uses no segment of another cluster, and none that is ahead of the store", async () => {
    const { archive, options } = await new Fixture().fill(1, { revisions: 40, keys: 3 });
    const other = new Archive({ ...options, clusterId: 6n });
    await other.open(Infinity);
    await other.settleFaults();
    expect([other.segments, other.faults[0]?.message]).toEqual([[], expect.stringContaining("belongs to cluster 5")]);
    await archive.open(35);
    expect(archive.segments).toHaveLength(3);
    expect(archive.faults[0]?.message).toContain("the store has only reached revision 35");
  });

  test("drops by age and size, but nothing after a held revision", async () => {
    const { archive, store } = await new Fixture().fill(1, { revisions: 40, keys: 3 });
    const now = { bytesMax: Infinity, expired: 0, held: Infinity };
    const expired = await archive.read((reader) => reader.revisionAt(store.revisions[24]?.timeMs ?? 0, store.timeMs));
    expect([expired, nextHorizon(archive.segments, now)]).toEqual([26, undefined]);
    expect(nextHorizon(archive.segments, { ...now, expired })).toMatchObject({ revision: 21, reason: "age" });
    const horizon = must(nextHorizon(archive.segments, { ...now, bytesMax: 1, held: 30 }), "it is too large");
    expect(horizon).toMatchObject({ revision: 21, reason: "size" });
    await archive.dropThrough(horizon);
    await archive.open(Infinity);
    expect([archive.horizon, archive.segments.length, archive.holes({ after: 0, last: 41 })]).toEqual([horizon, 2, []]);
  });

  test("takes a revision with a time in the future for as old as the next one", async () => {
    const fixture = new Fixture();
    for (const timeMs of [100, 9e12, 200, 300]) {
      fixture.store.timeMs = timeMs;
      fixture.store.write(["/a", "value"]);
      await fixture.seal();
    }
    const revisionsAt = () =>
      fixture.archive.read((reader) => Promise.all([50, 150, 250].map((timeMs) => reader.revisionAt(timeMs, 300))));
    expect(await revisionsAt()).toEqual([0, 2, 4]);
    await fixture.archive.merge(fixture.archive.segments);
    expect(await revisionsAt()).toEqual([0, 2, 4]);
  });

  test("erases the values that had been replaced by a revision, and no others", async () => {
    const fixture = new Fixture();
    const { archive, store, options } = fixture;
    for (const value of ["leaked 1", undefined, "leaked 2", "kept", "later"]) {
      store.write(["/secret", value], ["/other", `other ${store.revision}`]);
      await fixture.seal();
    }
    const current = new Map([[byteString(utf8("/secret")), 5]]);
    const erasures = [{ range: singleKey(utf8("/secret")), revision: 5, current, replace: () => emptyBytes }];
    for (const segment of archive.segments) {
      const edit = await erasing(segment, erasures);
      if (edit !== undefined) await archive.edit(segment, edit);
    }
    expect(options.disk.paths().filter((path) => text(options.disk.peek(path)).includes("leaked"))).toEqual([]);
    await archive.merge(archive.segments);
    expect(await erasing(must(archive.segments[0], "it was merged"), erasures)).toBeUndefined();
    const valuesAt = async (revision: number) => (await fixture.stateAt(revision)).map(({ value }) => text(value));
    expect(await valuesAt(4)).toEqual(["other 3", ""]);
    expect(await valuesAt(5)).toEqual(["other 4", "kept"]);
  });

  test("thins renewals, and keeps other changes, pauses and held revisions exact", async () => {
    const fixture = new Fixture();
    const { archive, store } = fixture;
    const renew = (count: number, holder: string): void => {
      for (let i = 0; i < count; i++)
        store.write(["/lease", `{"holder":"${holder}","renewTime":"${new Date((store.timeMs += 10_000)).toJSON()}"}`]);
    };
    renew(300, "a");
    store.timeMs += 60_000;
    renew(100, "a");
    renew(100, "b");
    await fixture.seal();
    const segment = must(archive.segments[0], "it was sealed");
    await archive.edit(segment, await thinning(segment, { ranges: [everything], held: [50] }));
    expect(await fixture.scanned()).toEqual([2, 3, 50, 51, 257, 301, 302, 303, 401, 402, 403, 501]);
    for (const exact of [2, 50, 301, 302, 401, 402, 500])
      expect(printed(await fixture.stateAt(exact))).toBe(printed(store.stateAt(exact)));
    expect(printed(await fixture.stateAt(350))).toBe(printed(store.stateAt(400)));
  });

  test("that is filled for a restore states the jumps of the revision", async () => {
    const fixture = new Fixture();
    const { archive, store, options } = fixture;
    store.writeRandomly(createPrng(1), { revisions: 10, keys: 3 });
    store.revision += 970;
    store.writeRandomly(createPrng(2), { revisions: 100, keys: 3 });
    await fillArchive(options, { ...options, after: 1, revisions: [store.revisions], resumesAt: 1e9 });
    await archive.open(1e9);
    const ranges = archive.segments.map(({ summary: { after, last, revisions } }) => [after, last, revisions].join());
    expect(ranges).toEqual(["1,11,10", "11,981,0", "981,1081,100", "1081,1000000000,0"]);
    expect(printed(await fixture.stateAt(500))).toBe(printed(store.stateAt(11)));
    await expectComplete(fixture);
  });
});
