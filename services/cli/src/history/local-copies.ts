// The copies of a local cluster's past that are in its data directory, and of which its API server knows nothing.
import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { openStorage } from "@keelson/backup";
import { readLocalBackupSettings } from "@keelson/local";
import { askControl, layoutOf, type ProcessState } from "@keelson/supervisor";
import type { BackupPlace, SafetyCopy } from "@keelson/wire";

export type LocalCopies = {
  /** The stores that restores have replaced. */
  readonly safetyCopies: readonly SafetyCopy[];
  readonly backups: readonly BackupPlace[];
  /** Whether `keelson relay up` has a stream. */
  readonly hasRelayStream: boolean;
};

/** A replaced store has another history, so it may have an object of any name, whatever its age. */
export function findLocalCopies(dataDir: string): LocalCopies {
  const layout = layoutOf(dataDir);
  const folder = dirname(layout.data("store-1"));
  const safetyCopies = (existsSync(folder) ? readdirSync(folder) : [])
    .filter((name) => /^store-\d+\.before-/.test(name))
    .map((name) => join(folder, name))
    // The restore has renamed the folder, which is the last change of its inode.
    .map((path) => ({ machine: "", path, atMs: Math.round(statSync(path).ctimeMs) }));
  const location = readLocalBackupSettings(dataDir)?.location;
  return {
    safetyCopies,
    backups:
      location === undefined ? [] : [{ kind: "continuous", location: openStorage(location).locate(""), machine: "" }],
    hasRelayStream: existsSync(layout.data("relay-nats")),
  };
}

/** Call it after the erasure. A running relay then begins a new stream, with a reset and a snapshot. */
export async function removeLocalCopies(dataDir: string, { safetyCopies, hasRelayStream }: LocalCopies): Promise<void> {
  for (const { path } of safetyCopies) rmSync(path, { recursive: true, force: true });
  if (!hasRelayStream) return;
  const layout = layoutOf(dataDir);
  const processes = (await askControl(layout.controlSocket, "GET", "/processes")) as readonly ProcessState[];
  const running = ["relay", "relay-nats"].filter((name) => processes.some((one) => one.name === name && one.alive));
  try {
    for (const name of running) await askControl(layout.controlSocket, "POST", `/stop/${name}`);
    rmSync(layout.data("relay-nats"), { recursive: true, force: true });
  } finally {
    for (const name of running.toReversed()) await askControl(layout.controlSocket, "POST", `/start/${name}`);
  }
}
