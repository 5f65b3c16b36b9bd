// Proves that a revision's pages are the same from the database and from the archive, whatever their size and order.
import { Archive, segmentChunks } from "@keelson/archive";
import { noCompression } from "@keelson/archive/testing";
import { emptyBytes, logIndex, must, term, text, utf8 } from "@keelson/base";
import { createStoreState, encodeProposal } from "@keelson/etcd";
import { createMemoryDisk, MemoryStorage } from "@keelson/sim";
import { expect, test } from "vitest";
import { type PagedRevision, RevisionReader } from "./revision-reader.ts";

const keys = Array.from({ length: 30 }, (_, i) => `key ${10 + i}`);
const deletion = { after: keys.length + 1, last: keys.length + 2 };

async function deletedIn(opened: PagedRevision, bytesMax: number, from = 0): Promise<string[]> {
  const found: string[] = [];
  while (from + found.length < opened.eventCount) {
    const page = await opened.page({ first: from + found.length, bytesMax });
    expect(page.length).toBeGreaterThan(0);
    found.push(...page.map(({ prevKv }) => text(prevKv?.value ?? emptyBytes)));
  }
  return found;
}

test("a delete of many keys, before and after it is swept", async () => {
  const state = createStoreState({ storage: new MemoryStorage() });
  const apply = (proposal: Parameters<typeof encodeProposal>[0]): unknown =>
    state.applyBatch([{ index: logIndex(state.appliedIndex + 1), term: term(1), payload: encodeProposal(proposal) }]);
  for (const key of keys) apply({ put: { key: utf8(key), value: utf8(key) } });
  apply({ deleteRange: { key: utf8("k"), rangeEnd: utf8("l") } });
  apply({ put: { key: utf8("later") } });
  const world = { clusterId: 1n, compression: noCompression };
  const archive = new Archive({ ...world, disk: createMemoryDisk(), directory: "/archive" });
  await archive.open(state.revision);

  for (const lastSwept of [0, state.revision]) {
    const reader = new RevisionReader([deletion.after], state, archive);
    expect(reader.lastSwept).toBe(lastSwept);
    const opened = must(await reader.open(deletion), "the revision is kept");
    for (const bytesMax of [1, 1_000, Infinity]) expect(await deletedIn(opened, bytesMax)).toEqual(keys);
    expect(await deletedIn(opened, 1_000, 17)).toEqual(keys.slice(17));
    const omit = { beyondBytes: 100, placeholder: utf8("omitted") };
    const [omitted] = await opened.page({ first: 0, bytesMax: 1, omit });
    expect(omitted?.prevKv?.value).toEqual(omit.placeholder);

    const events = await opened.page({ first: 0, bytesMax: Infinity });
    if (lastSwept === 0) {
      await archive.add(
        segmentChunks([{ revision: opened.revision, cause: opened.cause, timeMs: 1, events }], {
          ...world,
          ...deletion,
        }),
      );
      apply({ compaction: { revision: state.revision } });
    }
    await reader.release();
    while (state.sweep(1_000));
  }
  expect(await new RevisionReader([deletion.after], state, undefined).open(deletion)).toBeUndefined();
});

test.each([
  { what: "the archive", starts: [1], lastSwept: 7 },
  { what: "the database", starts: [4], lastSwept: 3 },
  { what: "both", starts: [1, 4], lastSwept: 3 },
])("with a reader of $what, the sweep gets to revision $lastSwept", async ({ starts, lastSwept }) => {
  const state = createStoreState({ storage: new MemoryStorage() });
  const apply = (proposal: Parameters<typeof encodeProposal>[0]): unknown =>
    state.applyBatch([{ index: logIndex(state.appliedIndex + 1), term: term(1), payload: encodeProposal(proposal) }]);
  const compact = (revision: number): void => {
    apply({ compaction: { revision } });
    while (state.sweep(1_000));
  };
  for (const key of keys) apply({ put: { key: utf8(key) } });
  compact(3);
  const reader = new RevisionReader(starts, state, undefined);
  compact(7);
  expect(state.retainedRevision).toBe(lastSwept);
  await reader.release();
});
