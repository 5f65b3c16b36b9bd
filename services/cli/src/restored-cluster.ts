// Proves that the cluster in a backup could start on a new machine and read its objects: its keys fit, the files that its
// flags name are there and valid, and every stored object decrypts. `keelson backup verify` and `keelson restore` call it.
import type { BackupManifest } from "@keelson/backup";
import { assert, concatBytes, prefixEnd, utf8 } from "@keelson/base";
import { keyringFileName } from "@keelson/components/encryption";
import type { StoreState } from "@keelson/etcd";
import {
  checkBackedUpFiles,
  checkStoredObjects,
  type ClusterCheck,
  encryptionFlag,
  flagFileProblems,
} from "@keelson/machine";
import type { StoredValue } from "@keelson/service-apiserver/check-files";
import { etcdserverpb, mvccpb } from "@keelson/wire";

export type { ClusterCheck };

/** The number of objects that are in memory at a time. */
const pageSize = 200;

/** `manifest` is undefined for a backup without keys. `entries` may be all of the store, or a sample. */
export async function checkRestoredCluster(
  manifest: BackupManifest | undefined,
  entries: Iterable<StoredValue>,
): Promise<ClusterCheck> {
  const keyring = manifest?.pki[keyringFileName];
  if (manifest === undefined || manifest.isLocal === true) {
    const { proved, problems } = await checkStoredObjects(undefined, entries, keyring);
    const wanted = manifest === undefined ? `the cluster's pki/${keyringFileName}, and of ` : "";
    const advice = `the backup lacks the key, so keep a copy of ${wanted}any encryption configuration of your own`;
    return { proved, problems: [], unknown: problems.map((problem) => `${problem}; ${advice}`) };
  }
  const { files, ...ofManifest } = checkBackedUpFiles(manifest);
  const problems = [...ofManifest.problems, ...(await flagFileProblems(files))];
  const count = new Set(files.map(({ path }) => path)).size;
  const complete = `the backup has the cluster's keys${count === 0 ? "" : `, and the ${count === 1 ? "file" : `${count} files`} that its flags name`}`;
  const ofObjects = await checkStoredObjects(
    files.find(({ flag }) => flag === encryptionFlag)?.content,
    entries,
    keyring,
  );
  return {
    proved: [...(problems.length + ofManifest.unknown.length === 0 ? [complete] : []), ...ofObjects.proved],
    problems: [...problems, ...ofObjects.problems],
    unknown: [...ofManifest.unknown, ...ofObjects.unknown],
  };
}

/** Yields every API object of a store, in the order of their keys. */
export function* entriesOf(state: Pick<StoreState, "range">): Iterable<StoredValue> {
  const prefix = utf8("/registry/");
  const request = {
    ...etcdserverpb.RangeRequest.decode(new Uint8Array(0)),
    rangeEnd: prefixEnd(prefix),
    limit: pageSize,
  };
  for (let key: Uint8Array | undefined = prefix; key !== undefined;) {
    const page = state.range({ ...request, key });
    assert(page.ok, "the current revision can be read");
    const { kvs, more, lastKey } = page.value;
    for (const encoded of kvs) yield mvccpb.KeyValue.decode(encoded);
    key = more && lastKey !== undefined ? concatBytes([lastKey, Uint8Array.of(0)]) : undefined;
  }
}
