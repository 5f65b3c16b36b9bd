// An API server over an exported piece of history or a backup, without a cluster. It runs no controllers and calls nothing.
import { AppError, assert } from "@keelson/base";
import type { EtcdClient } from "@keelson/feeds";
import type { HttpHandler } from "@keelson/ports";
import { assemble } from "../assemble.ts";
import { readSnapshot } from "../cache/feeder.ts";
import { parseApiserverConfig } from "../config.ts";
import { createHandler } from "../filters/handler.ts";
import type { ApiserverWorld } from "../world.ts";
import { freezeStore } from "./frozen-store.ts";
import { createRecordedStore, type Recording } from "./recorded-store.ts";

export type RecordedWorld = Pick<
  ApiserverWorld,
  "clock" | "entropy" | "scope" | "telemetry" | "compress" | "ciphers" | "files" | "kmsClient"
>;

/** A member that was restored from a backup, and the backup's last revision. */
export type RestoredStore = {
  readonly store: EtcdClient;
  readonly revision: number;
  readonly encryptionConfigFile: string | undefined;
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
  return serve(world, { store: createRecordedStore(recording), encryptionConfigFile: undefined }, token);
}

/** Like `createRecordedServer`. */
export function createBackupServer(world: RecordedWorld, restored: RestoredStore, token: string): Promise<HttpHandler> {
  return serve(world, { ...restored, store: freezeStore(restored.store, restored.revision) }, token);
}

async function serve(
  world: RecordedWorld,
  { store, encryptionConfigFile }: Omit<RestoredStore, "revision">,
  token: string,
): Promise<HttpHandler> {
  const encryption = encryptionConfigFile === undefined ? [] : [`--encryption-provider-config=${encryptionConfigFile}`];
  const parsed = parseApiserverConfig([...flags, ...encryption, "--anonymous-auth=false"], {});
  assert(parsed.ok, "the flags are valid");
  const reader = { name: "keelson", uid: "", groups: ["system:masters"], extra: {} };
  const { server, setBootstrapped } = assemble(
    { ...world, ...offline },
    parsed.config,
    store,
    new Map([[token, reader]]),
  );
  const { entries, revision } = await readSnapshot(server.store);
  server.cache.reset(entries, revision);
  setBootstrapped();
  return createHandler(server, { record: () => undefined });
}

function unreachable(): never {
  throw new AppError("net.unreachable", "an export or a backup is not connected to a cluster");
}

const offline: Omit<ApiserverWorld, keyof RecordedWorld> = {
  rpcClient: { connect: unreachable },
  httpServer: { listen: unreachable },
  httpClient: { origin: unreachable },
  eventBus: undefined,
  tokenKeys: { sign: unreachable, verify: async () => undefined, algorithms: [], jwks: async () => ({ keys: [] }) },
};
