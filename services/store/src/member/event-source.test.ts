// Proves that a damaged value does not end the leader that publishes its revision.
import { text } from "@keelson/base";
import { createStoreState } from "@keelson/etcd";
import { DamageError } from "@keelson/ports";
import type { RaftGroup } from "@keelson/replication";
import { expect, test, vi } from "vitest";
import { storageWithDamagedValue } from "../../test/damaged-storage.ts";
import { createEventSource } from "./event-source.ts";

test("a revision with a damaged value is published without its events", async () => {
  const storage = await storageWithDamagedValue();
  const state = createStoreState({ storage, onDamage: () => undefined });
  const group = { status: () => ({ clusterId: 1n }) } as RaftGroup;
  const claim = vi.fn<() => Promise<boolean>>(async () => true);
  const source = createEventSource({ state, group, valueRepairs: { claim } }, () => undefined);
  const damaged = source.readRevision(2);
  expect(damaged).toMatchObject({ revision: 2, events: [] });
  expect(new Set(damaged?.outerKeys?.map((key) => text(key)))).toEqual(new Set(["damaged"]));
  expect(source.readRevision(3)?.events).toHaveLength(1);
  expect(claim).toHaveBeenCalledExactlyOnceWith(expect.any(DamageError));
});
