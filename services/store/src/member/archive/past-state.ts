// Reads keys at a past revision: from the database while it has that revision, and from the archive before that.
import type { Archive, KeyRange, KeyValuePage, PastQuery } from "@keelson/archive";
import { type PinnedRevision, stateReplaced, type StoreState } from "@keelson/etcd";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { stepKeysMax } from "./limits.ts";

export interface PastSources {
  readonly state: StoreState;
  readonly archive: Archive | undefined;
  readonly pause: () => Promise<void>;
}

const noEnd = Uint8Array.of(0);

/** It does not check for holes in the archive: see `ArchiveReader.stateAt`. */
export async function pastState({ state, archive, pause }: PastSources, query: PastQuery): Promise<KeyValuePage> {
  const pinned = state.pinRetained(Math.max(query.revision, state.retainedRevision));
  try {
    if (archive === undefined || pinned.revision === query.revision) return await readPinned(pinned, query, pause);
    let pages = 0;
    const page = async (range: KeyRange): Promise<KeyValuePage> => {
      if (pages++ > 0) await pause();
      return readPinned(pinned, { ...query, range, limit: stepKeysMax }, pause);
    };
    return await archive.read((reader) => reader.stateAt(query, { revision: pinned.revision, page }));
  } finally {
    pinned.release();
  }
}

async function readPinned(pinned: PinnedRevision, query: PastQuery, pause: () => Promise<void>): Promise<KeyValuePage> {
  const { limit, bytesMax, keysOnly } = query;
  const { from, to } = query.range;
  const { RangeRequest } = etcdserverpb;
  const request = RangeRequest.decode(RangeRequest.encode({ key: from, rangeEnd: to ?? noEnd, limit, keysOnly }));
  const kvs: mvccpb.KeyValue[] = [];
  let more = false;
  for (const slice of pinned.slices(request, { skipCount: true, maxBytes: bytesMax })) {
    if (!slice.ok) throw stateReplaced();
    for (const bytes of slice.value.kvs) kvs.push(mvccpb.KeyValue.decode(new Uint8Array(bytes)));
    ({ more } = slice.value);
    if (!slice.value.isLast) await pause();
  }
  return { kvs, more };
}
