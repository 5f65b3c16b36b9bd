// An API server over an exported piece of history or a backup, without a cluster. It runs no controllers and calls nothing.
import { assert } from "@keelson/base";
import type { EtcdClient } from "@keelson/etcd-client";
import type { RecordingStatus } from "@keelson/history";
import type { HttpHandler } from "@keelson/ports";
import { assemble, type Running } from "../assemble.ts";
import { readSnapshot } from "../cache/feeder.ts";
import { parseApiserverConfig } from "../config.ts";
import { createHandler } from "../filters/handler.ts";
import { offline } from "../offline-world.ts";
import type { ApiserverWorld } from "../world.ts";
import { freezeStore } from "./frozen-store.ts";
import { createRecordedStore, type Recording } from "./recorded-store.ts";
import { owner } from "./recording-access.ts";
import { asRecording } from "./recording-parts.ts";

export type RecordedWorld = Pick<
  ApiserverWorld,
  "clock" | "entropy" | "scope" | "telemetry" | "compress" | "ciphers" | "files" | "kmsClient"
>;

/** A member that was restored from a backup, and the backup's last revision. */
export type RestoredStore = {
  readonly store: EtcdClient;
  readonly revision: number;
  readonly encryptionConfigFile: string | undefined;
  readonly defaultEncryptionConfigFile?: string | undefined;
};

const flags = [
  "--etcd-servers=none",
  "--tls-cert-file=none",
  "--tls-private-key-file=none",
  "--authorization-mode=RBAC",
];

/** A client that sends `token` may read everything. */
export async function createRecordedServer(
  world: RecordedWorld,
  recording: Recording,
  token: string,
): Promise<HttpHandler> {
  return serve(
    assembleOffline(world, { store: createRecordedStore(recording), encryptionConfigFile: undefined }, token),
    recording.status,
  );
}

/** Like `createRecordedServer`. */
export function createBackupServer(world: RecordedWorld, restored: RestoredStore, token: string): Promise<HttpHandler> {
  return serve(assembleOffline(world, { ...restored, store: freezeStore(restored.store, restored.revision) }, token));
}

async function serve(running: Running, status?: RecordingStatus): Promise<HttpHandler> {
  const { server, setBootstrapped } = running;
  const { entries, revision } = await readSnapshot(server.store);
  server.cache.reset(entries, revision);
  setBootstrapped();
  return createHandler(status === undefined ? server : asRecording(server, () => status), { record: () => undefined });
}

export function assembleOffline(
  world: RecordedWorld,
  { store, encryptionConfigFile, defaultEncryptionConfigFile }: Omit<RestoredStore, "revision">,
  token: string,
): Running {
  const encryption = encryptionConfigFile === undefined ? [] : [`--encryption-provider-config=${encryptionConfigFile}`];
  if (defaultEncryptionConfigFile !== undefined)
    encryption.push(`--default-encryption-config=${defaultEncryptionConfigFile}`);
  const parsed = parseApiserverConfig([...flags, ...encryption, "--anonymous-auth=false"], {});
  assert(parsed.ok, "the flags are valid");
  return assemble({ ...world, ...offline }, parsed.config, store, new Map([[token, owner]]));
}
