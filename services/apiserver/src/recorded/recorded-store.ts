// A read-only store over an exported piece of history.
import { textAt } from "@keelson/api";
import { AppError, must, text, utf8 } from "@keelson/base";
import type { EtcdClient, StoreEntry, StoreRange, StoreRangeOptions } from "@keelson/etcd-client";
import { type ChangeRecord, keyOfRef, type RecordingStatus, type StoredObject, withField } from "@keelson/history";
import { mvccpb, type storepb } from "@keelson/wire";

/** The state at `revision`, and the changes after it in order. */
export type Recording = {
  readonly revision: number;
  readonly objects: readonly StoredObject[];
  readonly records: readonly ChangeRecord[];
  /** Set if it was exported from a recording of another cluster. */
  readonly status?: RecordingStatus | undefined;
};

/** A deletion has version 0. */
type Versions = mvccpb.KeyValue[];

export function createRecordedStore(recording: Recording): EtcdClient {
  const byKey = new Map<string, Versions>();
  const append = (key: string, object: ChangeRecord["object"], revision: number, version?: number): mvccpb.Event => {
    const versions = byKey.get(key) ?? [];
    byKey.set(key, versions);
    const prevKv = versions.at(-1)?.version === 0 ? undefined : versions.at(-1);
    const kv = {
      key: utf8(key),
      value: utf8(
        object === undefined ? "" : JSON.stringify(withField(object, ["metadata", "resourceVersion"], undefined)),
      ),
      createRevision: prevKv?.createRevision ?? revision,
      modRevision: revision,
      version: version ?? (object === undefined ? 0 : (prevKv?.version ?? 0) + 1),
      lease: 0n,
    };
    versions.push(kv);
    return { type: mvccpb.EventType[object === undefined ? "DELETE" : "PUT"], kv, prevKv };
  };
  for (const { ref, object } of recording.objects)
    append(
      keyOfRef(ref),
      object,
      Math.min(Number(textAt(object, "metadata", "resourceVersion")) || 1, recording.revision),
      1,
    );
  const log = new Map<number, storepb.StoredRevision>();
  for (const { revision, ref, cause, object } of recording.records) {
    const events = [...(log.get(revision)?.events ?? []), append(keyOfRef(ref), object, revision)];
    // The cause of a revision is that of its first change.
    log.set(revision, { revision, cause: log.get(revision)?.cause ?? utf8(JSON.stringify(cause)), events });
  }
  const latest = recording.records.at(-1)?.revision ?? recording.revision;
  const keys = [...byKey.keys()].sort();

  const entryAt = (key: string, revision: number): StoreEntry | undefined => {
    const kv = byKey.get(key)?.findLast(({ modRevision }) => modRevision <= revision);
    return kv?.version === 0 ? undefined : kv;
  };
  const revisionOf = ({ revision = 0 }: StoreRangeOptions = {}): number => {
    if (revision !== 0 && revision < recording.revision)
      throw new AppError("store.compacted", "the export starts later");
    return revision || latest;
  };
  const range = async (from: Uint8Array, end: Uint8Array, options: StoreRangeOptions = {}): Promise<StoreRange> => {
    const [first, last, at] = [text(from), text(end), revisionOf(options)];
    // As in etcd, an empty end asks for one key, and a zero byte for all later ones.
    const inside = last === "" ? [first] : keys.filter((key) => key >= first && (last === "\0" || key < last));
    const all = inside.flatMap((key) => entryAt(key, at) ?? []);
    return { entries: all.slice(0, options.limit || Infinity), count: all.length, revision: latest };
  };
  return {
    range,
    get: async (key, options) => ({ entry: entryAt(key, revisionOf(options)), revision: latest }),
    revision: async () => latest,
    history: {
      scan: async (after) => ({
        revisions: [...log.values()].filter(({ revision }) => revision > after).map(scanned),
        currentRevision: latest,
        compactedRevision: recording.revision,
        hasArchive: false,
        lineageId: "",
        archivedFrom: recording.revision,
        thinnedRevision: 0,
      }),
      revisions: async (wanted) => wanted.flatMap((revision) => log.get(revision) ?? []),
      ...readOnlyMethods.history,
    },
    ...readOnlyMethods.store,
    watch: async () => ({ kind: "compacted", revision: latest }),
    progressIsTrue: async () => true,
    close: () => undefined,
  };
}

function scanned({ revision, cause, events }: storepb.StoredRevision): storepb.ScannedRevision {
  return { revision, cause, keys: events.map(({ kv }) => must(kv, "an event has a key")) };
}

export const readOnlyMethods = {
  store: {
    create: readOnly,
    update: readOnly,
    delete: readOnly,
    compact: readOnly,
    grantLease: readOnly,
    renewLease: readOnly,
    rotation: readOnly,
  },
  history: { erase: readOnly, pendingErasure: readOnly, createPlain: readOnly },
} as const;

function readOnly(): never {
  throw new AppError("store.failed", "an export or a backup is read-only");
}
