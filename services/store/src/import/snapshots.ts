// What an import takes from etcd's snapshots: the keys at its start, and the users and roles. No other call of etcd
// returns the hashes of passwords, so each change of users or roles costs another download.
import { AppError } from "@keelson/base";
import { readDatabaseSettings, type StateImport } from "@keelson/etcd";
import type { storepb } from "@keelson/wire";
import type { BackupFile } from "../member/backup-contract.ts";
import type { BackupWorld } from "../member/backup-file.ts";
import { checkDigest, databaseBytes, hasDigest, readStatusOfDatabase, runOnFile } from "../member/database-backup.ts";
import type { ImportSource } from "./source.ts";

const noAuth: storepb.AuthDump = { enabled: false, revision: 1, users: [], roles: [] };

export class SourceSnapshots {
  readonly #world: BackupWorld;
  readonly #source: ImportSource;
  readonly #path: string;
  /** The users and roles of the last snapshot. */
  #auth = noAuth;
  #downloads = 0;
  /** How often etcd may have been restored: until now, and until the download of `#auth` began. */
  #restarts = 0;
  #restartsBeforeAuth = 0;

  /** A snapshot is kept in `directory` while it is read. */
  constructor(world: BackupWorld, source: ImportSource, directory: string) {
    this.#world = world;
    this.#source = source;
    this.#path = `${directory}/etcd-snapshot`;
  }

  /** Fills the empty state. `keepPace` is awaited after each page. */
  loadInto(state: StateImport, keepPace: () => Promise<void> | undefined): Promise<{ readonly isCompacted: boolean }> {
    return this.#withSnapshot(async (snapshot) => {
      const bytes = databaseBytes(snapshot);
      const { revision } = await readStatusOfDatabase(snapshot, this.#world.secrets);
      const { auth, compactedRevision } = await runOnFile(snapshot, readDatabaseSettings(bytes));
      this.#auth = auth;
      // A compaction removes the rows of the last revision if that only deleted.
      await runOnFile(snapshot, state.load(bytes, Math.max(revision, compactedRevision, 1)), keepPace);
      return { isCompacted: compactedRevision >= revision };
    });
  }

  /** Call it when etcd may have been restored: the same revision of users and roles may then have other contents. */
  noteRestart(): void {
    this.#restarts++;
  }

  /** Fetches changed users and roles ahead of the switch. */
  async refreshAuth(): Promise<void> {
    if ((await this.hasAuthChanged(this.#auth)) === true) await this.#downloadAuth();
  }

  /** Returns etcd's users and roles. It takes a snapshot unless they are known not to have changed. */
  async currentAuth(): Promise<storepb.AuthDump> {
    if ((await this.hasAuthChanged(this.#auth)) !== false) await this.#downloadAuth();
    return this.#auth;
  }

  /** Undefined if etcd cannot say it: 3.4 does not show that a password has changed. */
  async hasAuthChanged(known: storepb.AuthDump): Promise<boolean | undefined> {
    const hadAny = known.users.length + known.roles.length > 0;
    if (this.#restarts > this.#restartsBeforeAuth && (hadAny || (await this.#source.hasUsersOrRoles()))) return true;
    const status = await this.#source.authStatus();
    if (status !== undefined)
      return status.enabled !== known.enabled || Math.max(Number(status.authRevision), 1) !== known.revision;
    const hasAny = await this.#source.hasUsersOrRoles();
    return hadAny && hasAny ? undefined : hadAny !== hasAny;
  }

  #downloadAuth(): Promise<void> {
    const restarts = this.#restarts;
    return this.#withSnapshot(async (snapshot) => {
      await checkDigest(snapshot, this.#world.secrets);
      this.#auth = (await runOnFile(snapshot, readDatabaseSettings(databaseBytes(snapshot)))).auth;
      this.#restartsBeforeAuth = restarts;
    });
  }

  async #withSnapshot<T>(read: (snapshot: BackupFile) => Promise<T>): Promise<T> {
    const { disk } = this.#world;
    const path = `${this.#path}-${++this.#downloads}.db`;
    const file = await disk.open(path, { create: true });
    try {
      const snapshot = { file, path, size: await this.#source.download(file) };
      if (!hasDigest(snapshot))
        throw new AppError("import.no-snapshot", "etcd's snapshot ended before its SHA-256", { retryable: true });
      return await read(snapshot);
    } finally {
      await file.close();
      await disk.remove(path);
    }
  }
}
