// Applies a manifests folder, as a background task of the supervisor. Until the folder has a file, the task only lists
// it: no client exists, and the YAML parser is not loaded.
import { join } from "node:path";
import { messageOf } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { ManifestApplier, ManifestFile } from "@keelson/control/manifests";
import type { Clock } from "@keelson/ports";
import { FolderScanner } from "./scan-folder.ts";

const scanEveryMs = 1_000;
/** Failures are normal while the API servers start. */
const failuresTolerated = 15;

export type ManifestsOptions = {
  readonly folder: string;
  /** Undefined for a local cluster. */
  readonly machine: string | undefined;
  readonly clock: Clock;
  /** An administrator's client. It is made for each pass, since its certificate may be renewed in between. */
  readonly connect: () => ApiClient | Promise<ApiClient>;
};

export type ManifestsTask = {
  /** Lines for `keelson status`. */
  readonly warnings: () => readonly string[];
  readonly stop: () => void;
};

export function watchManifests({ folder, machine, clock, connect }: ManifestsOptions): ManifestsTask {
  const scanner = new FolderScanner(folder);
  const label = (name: string): string =>
    `manifest ${join(folder, name)}${machine === undefined ? "" : ` on ${machine}`}`;
  const recordName = machine === undefined ? "keelson-manifests" : `keelson-manifests-${machine}`;
  let applier: ManifestApplier | undefined;
  let client: ApiClient | undefined;
  let warnings: readonly string[] = [];
  let failures = 0;
  let isStopped = false;

  const apply = async (files: readonly ManifestFile[]): Promise<void> => {
    if (applier === undefined && files.length === 0) return;
    applier ??= new (await import("@keelson/control/manifests")).ManifestApplier({ clock, recordName, label });
    if (!applier.isDue(files)) return;
    client = await connect();
    await applier.pass(client, files, () => isStopped).finally(() => client?.close());
  };
  const step = async (): Promise<void> => {
    const { files, problems } = scanner.scan(clock.wallMs());
    const failure = await apply(files).then(() => undefined, messageOf);
    failures = failure === undefined ? 0 : failures + 1;
    warnings = [
      ...problems.map(({ name, text }) => `${label(name)}: ${text}`),
      ...(applier?.problems() ?? []),
      ...(failures > failuresTolerated ? [`could not apply the manifests in ${folder}: ${failure}`] : []),
    ];
    if (!isStopped) timer = clock.after(scanEveryMs, () => void step());
  };
  let timer = clock.after(0, () => void step());
  return {
    warnings: () => warnings,
    stop: () => {
      isStopped = true;
      timer.cancel();
      client?.close();
    },
  };
}
