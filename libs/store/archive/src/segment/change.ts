// A change of one key, as segments hold it, and its relation to etcd's events.
import { assert, byteString, compareBytes, emptyBytes, must } from "@keelson/base";
import { mvccpb } from "@keelson/wire";
import type { ArchivedRevision, LogRow } from "../contract.ts";

/** A version of a key, without its value. */
export interface VersionHead {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
  /** The value has been replaced, so that it cannot be read any more. */
  readonly isErased: boolean;
}

export interface Version extends VersionHead {
  readonly value: Uint8Array;
}

export interface Change<V extends VersionHead = Version> {
  readonly key: Uint8Array;
  readonly revision: number;
  /** Its position among the changes of its revision. */
  readonly sub: number;
  /** Its revision has no other change. */
  readonly isAlone: boolean;
  /** Undefined for a creation. */
  readonly before: V | undefined;
  /** Undefined for a deletion. */
  readonly after: V | undefined;
}

/** The changes of ascending revisions, ordered by key and then by revision. */
export function changesByKey(revisions: readonly ArchivedRevision[]): Change[] {
  const byKey = new Map<string, Change[]>();
  for (const { revision, events } of revisions) {
    for (const [sub, event] of events.entries()) {
      const change = changeOf(event, { revision, sub, isAlone: events.length === 1 });
      const name = byteString(change.key);
      const changes = byKey.get(name) ?? [];
      byKey.set(name, changes);
      changes.push(change);
    }
  }
  return [...byKey.keys()].sort().flatMap((name) => must(byKey.get(name), "the key was collected"));
}

/** The change that an event makes at its place in a revision. */
export function changeOf(
  { kv, prevKv }: mvccpb.Event,
  { revision, sub, isAlone }: Pick<Change, "revision" | "sub" | "isAlone">,
): Change {
  assert(kv !== undefined && kv.modRevision === revision, "an event belongs to its revision", { revision });
  assert(kv.version === 1 || prevKv !== undefined, "a change has its previous value", { revision });
  const after = kv.version === 0 ? undefined : versionOf(kv);
  const before = prevKv === undefined ? undefined : versionOf(prevKv);
  return { key: kv.key, revision, sub, isAlone, before, after };
}

export function logRowOf({ revision, timeMs, cause, events }: ArchivedRevision): LogRow {
  const keys = events.map(({ kv }) => must(kv, "an event has a key"));
  return { revision, timeMs, cause, keys };
}

export function eventOf({ key, revision, before, after }: Change): mvccpb.Event {
  const prevKv = before === undefined ? undefined : keyValueOf(key, before);
  if (after !== undefined) return { type: mvccpb.EventType.PUT, kv: keyValueOf(key, after), prevKv };
  const kv = { key, createRevision: 0, modRevision: revision, version: 0, value: emptyBytes, lease: 0n };
  return { type: mvccpb.EventType.DELETE, kv, prevKv };
}

export function keyValueOf(key: Uint8Array, from: Version): mvccpb.KeyValue {
  const { createRevision, modRevision, version, value, lease } = from;
  return { key, createRevision, modRevision, version, value, lease };
}

/** Changes of one key share its bytes, which saves most comparisons. */
export function compareKeys(a: Uint8Array, b: Uint8Array): number {
  return a === b ? 0 : compareBytes(a, b);
}

function versionOf({ createRevision, modRevision, version, lease, value }: mvccpb.KeyValue): Version {
  return { createRevision, modRevision, version, lease, isErased: false, value };
}
