// A backup restored into a temporary directory, with its revision unchanged, for the length of one command.
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { openLmdbStorage } from "@keelson/adapters/lmdb";
import { type FetchedSource, fileError } from "@keelson/backup";
import { createStoreState, type StoreState } from "@keelson/etcd";
import { databaseVersion } from "@keelson/service-store";
import { restoreMember } from "./commands/snapshot.ts";
import { type BackupRequest, scratchDirectoryOf } from "./with-backup.ts";

const peerUrls = ["http://localhost:2380"];

export async function withScratchMember<T>(
  backup: FetchedSource,
  request: BackupRequest,
  use: (state: StoreState) => Promise<T>,
): Promise<T> {
  const parent = scratchDirectoryOf(request);
  let directory: string | undefined;
  const remove = (): void => {
    if (directory !== undefined) rmSync(directory, { recursive: true, force: true });
  };
  process.on("exit", remove);
  try {
    directory = mkdtempSync(join(parent, "keelson-member-"));
    const dataDir = join(directory, "member");
    await restoreMember(backup, {
      dataDir,
      initialCluster: [{ peerUrls }],
      advertisePeerUrls: peerUrls,
      token: "scratch",
      bumpRevision: 0,
      skipHashCheck: request.values["skip-hash-check"] === true,
    });
    const storage = openLmdbStorage({ directory: join(dataDir, "data") });
    try {
      return await use(createStoreState({ storage }));
    } finally {
      await storage.close();
    }
  } catch (error) {
    throw fileError(`restore the backup into ${parent}`, error);
  } finally {
    process.off("exit", remove);
    remove();
  }
}

/** Yields an etcd snapshot: the database, then its SHA-256. */
export function* snapshotOfState(state: StoreState): Generator<Uint8Array> {
  const hash = createHash("sha256");
  for (const chunk of state.database(databaseVersion).chunks) {
    hash.update(chunk);
    yield chunk;
  }
  yield hash.digest();
}
