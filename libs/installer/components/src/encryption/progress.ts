// How far a cluster is in encrypting its Secrets with its newest key. The record is in the store, outside /registry, so
// a restore takes it back together with the Secrets that it describes. It names keys and holds none.
import { AppError, text, utf8 } from "@keelson/base";
import type { EtcdClient } from "@keelson/etcd-client";

export const progressKey = "/keelson/encryption/progress";

export type Progress = {
  /** A user has asked to replace this key. The request is met once a newer one exists. */
  readonly retired?: string | undefined;
  /** All Secrets were rewritten with this key. */
  readonly rewrittenWith?: string | undefined;
  /** The store's history and files may hold Secrets in plain text. */
  readonly hasPlainCopies?: true | undefined;
  /** Why the last attempt left Secrets as they were. */
  readonly failure?: string | undefined;
};

export type ProgressStore = Pick<EtcdClient, "get" | "create" | "update">;

export async function readProgress(store: ProgressStore): Promise<Progress> {
  return (await readRecord(store)).progress;
}

/** Sets the fields of `change`. Throws a retryable AppError `store.unavailable` if another writer came between. */
export async function updateProgress(store: ProgressStore, change: Progress): Promise<void> {
  const { progress, revision } = await readRecord(store);
  const value = JSON.stringify({ ...progress, ...change });
  if (value === JSON.stringify(progress)) return;
  const written = await (revision === 0
    ? store.create(progressKey, utf8(value))
    : store.update(progressKey, utf8(value), revision));
  if (!written.ok)
    throw new AppError("store.unavailable", `${progressKey} was changed concurrently`, { retryable: true });
}

async function readRecord(store: ProgressStore): Promise<{ readonly progress: Progress; readonly revision: number }> {
  const { entry } = await store.get(progressKey);
  if (entry === undefined) return { progress: {}, revision: 0 };
  return { progress: JSON.parse(text(entry.value)) as Progress, revision: entry.modRevision };
}
