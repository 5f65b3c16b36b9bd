// A store member that serves a backup for the length of one command. Its files go when it is closed or this process exits.
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { FetchedSource } from "@keelson/backup";
import { AppError } from "@keelson/base";
import type { EtcdClient } from "@keelson/etcd-client";
import { restoreMember } from "../commands/snapshot.ts";
import { deferAlsoAtExit, keepAllFlags, peerUrlIn, startPrivateMember } from "./private-member.ts";

export type BackupMember = AsyncDisposable & {
  readonly store: EtcdClient;
  /** The backup's last revision. */
  readonly revision: number;
};

const name = "backup";

/** Throws AppError with a code `backup.*`. */
export async function startBackupMember(backup: FetchedSource, parent: string): Promise<BackupMember> {
  await using cleanup = new AsyncDisposableStack();
  const directory = mkdtempSync(join(parent, "keelson-history-"));
  const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  deferAlsoAtExit(cleanup, remove);
  const [dataDir, peerUrl] = [join(directory, "data"), peerUrlIn(directory)];
  const identity = { name, token: name, initialCluster: [{ peerUrls: [peerUrl] }], advertisePeerUrls: [peerUrl] };
  const revision = await restoreMember(backup, { ...identity, dataDir, bumpRevision: 0 });
  const failure = (log: string): AppError =>
    new AppError("backup.no-store", `the store that serves ${backup.name} did not start: ${log}`);
  const { store } = await startPrivateMember(
    { name, dataDir, socketDir: directory, flags: keepAllFlags, failure },
    cleanup,
  );
  const kept = cleanup.move();
  return { store, revision, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}
