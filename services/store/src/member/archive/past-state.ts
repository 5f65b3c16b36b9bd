// Reads keys at a past revision: from the database while it has that revision, and from the archive before that.
import type { Archive, KeyRange, KeyValuePage, PastQuery } from "@keelson/archive";
import { AppError } from "@keelson/base";
import type { PinnedRevision, StoreState } from "@keelson/etcd";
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
    if (archive === undefined || pinned.revision === query.revision) return readPinned(pinned, query.range, query);
    let pages = 0;
    const page = async (range: KeyRange): Promise<KeyValuePage> => {
      if (pages++ > 0) await pause();
      return readPinned(pinned, range, { ...query, limit: stepKeysMax });
    };
    return await archive.read((reader) => reader.stateAt(query, { revision: pinned.revision, page }));
  } finally {
    pinned.release();
  }
}

function readPinned(
  pinned: PinnedRevision,
  { from, to }: KeyRange,
  { limit, bytesMax, keysOnly }: PastQuery,
): KeyValuePage {
  const { RangeRequest } = etcdserverpb;
  const request = RangeRequest.decode(RangeRequest.encode({ key: from, rangeEnd: to ?? noEnd, limit, keysOnly }));
  const read = pinned.range(request, { skipCount: true, maxBytes: bytesMax });
  if (!read.ok) throw new AppError("state.replaced", "the state was replaced while it was read");
  return { kvs: read.value.kvs.map((bytes) => mvccpb.KeyValue.decode(new Uint8Array(bytes))), more: read.value.more };
}
