// What each control plane publishes in the store about its backups, so that `keelson forget` can name them, and how it is
// asked to remove a safety copy.
import { text, utf8 } from "@keelson/base";

/** Below this, each control plane has a key with its name and a `BackupInventory` as JSON. */
export const backupInventoriesPrefix = "/keelson/backup/inventory/";

/** In a machine's data directory: the safety copy that a rollout takes first. */
export const rolloutCopyName = "before-rollout.db";

/** A copy of the whole store, which a rollout or a restore has left on a machine. */
export type SafetyCopy = { readonly machine: string; readonly path: string; readonly atMs: number };

export type BackupPlace = {
  readonly kind: "single" | "continuous";
  /** A directory, or `s3://BUCKET/PREFIX`. */
  readonly location: string;
  /** The machine whose directory it is; empty for S3. */
  readonly machine: string;
  /** Undefined for a continuous backup, and for a location that could not be listed. */
  readonly files?: readonly { readonly name: string; readonly atMs: number }[] | undefined;
};

export type BackupInventory = {
  /** The revision of the newest erasure, read before the listing. A copy from before that is listed. */
  readonly lastErasure: number;
  readonly safetyCopies: readonly SafetyCopy[];
  readonly backups: readonly BackupPlace[];
};

/** The erasure that asks a machine to remove this copy, and no later one at the same path. Its key names no object. */
export function removalOf({ machine, path, atMs }: SafetyCopy): {
  readonly key: string;
  readonly replacement: Uint8Array;
} {
  return { key: `/keelson/safety-copies/${machine}${path}`, replacement: utf8(String(atMs)) };
}

/** Parses the value of a key below `backupInventoriesPrefix`. */
export function inventoryIn({ value }: { readonly value: Uint8Array }): BackupInventory {
  return JSON.parse(text(value)) as BackupInventory;
}
