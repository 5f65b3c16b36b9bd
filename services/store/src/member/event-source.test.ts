// Proves that a damaged value does not end the leader that publishes its revision.
import { createPrng, logIndex, must, term, text, utf8 } from "@keelson/base";
import { createStoreState, encodeProposal, stampClusterTime } from "@keelson/etcd";
import { DamageError } from "@keelson/ports";
import type { RaftGroup } from "@keelson/replication";
import { MemoryStorage } from "@keelson/sim";
import { expect, test, vi } from "vitest";
import { createEventSource } from "./event-source.ts";

test("a revision with a damaged value is published without its events", async () => {
  const storage = new MemoryStorage();
  const before = createStoreState({ storage });
  for (const [i, name] of ["damaged", "sound"].entries()) {
    const put = { key: utf8(`/registry/pods/default/${name}`), value: utf8(name.repeat(1_000)) };
    const payload = stampClusterTime(encodeProposal({ put }), 0);
    before.applyBatch([{ index: logIndex(i + 1), term: term(1), payload }]);
  }
  await before.flush();
  storage.crash(createPrng("restart"));
  storage.files.flip(must(storage.files.list()[0], "the values are in a file"), 100, 0);

  const state = createStoreState({ storage, onDamage: () => undefined });
  const group = { status: () => ({ clusterId: 1n }) } as RaftGroup;
  const claim = vi.fn<() => Promise<boolean>>(async () => true);
  const source = createEventSource({ state, group, valueRepairs: { claim } }, () => undefined);
  const damaged = source.readRevision(2);
  expect(damaged).toMatchObject({ revision: 2, events: [] });
  expect(new Set(damaged?.outerKeys?.map((key) => text(key)))).toEqual(new Set(["/registry/pods/default/damaged"]));
  expect(source.readRevision(3)?.events).toHaveLength(1);
  expect(claim).toHaveBeenCalledExactlyOnceWith(expect.any(DamageError));
});
