// `GET retention`: how far back the history reaches, and what cuts it short. It does not wait for the index.
import type { EtcdClient } from "@keelson/etcd-client";
import { type History, type RecordingStatus, retentionOf } from "@keelson/history";
import { historyClientOf } from "./past-store.ts";

export async function readRetention(history: History, store: EtcdClient, recording?: RecordingStatus): Promise<object> {
  const status = await historyClientOf(store).status?.();
  // etcd has no status, and the scan then fails with an error that says so.
  const retention = retentionOf(status, status === undefined ? await history.catchUp() : history.index);
  if (recording === undefined) return retention;
  const { start } = recording;
  const oldest = start !== undefined && start.revision >= retention.oldest.revision ? start : retention.oldest;
  return { ...retention, oldest, recording };
}
