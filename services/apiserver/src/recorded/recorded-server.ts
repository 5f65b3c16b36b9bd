// An API server over an exported piece of history, without a cluster. It runs no controllers and calls nothing.
import { AppError, assert } from "@keelson/base";
import { prefixRange } from "@keelson/feeds";
import type { HttpHandler } from "@keelson/ports";
import { assemble } from "../assemble.ts";
import { parseApiserverConfig } from "../config.ts";
import { createHandler } from "../filters/handler.ts";
import type { ApiserverWorld } from "../world.ts";
import { createRecordedStore, type Recording } from "./recorded-store.ts";

export type RecordedWorld = Pick<ApiserverWorld, "clock" | "entropy" | "scope" | "telemetry" | "compress">;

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
  const parsed = parseApiserverConfig([...flags, "--anonymous-auth=false"], {});
  assert(parsed.ok, "the flags are valid");
  const store = createRecordedStore(recording);
  const reader = { name: "keelson", uid: "", groups: ["system:masters"], extra: {} };
  const { server, setBootstrapped } = assemble(
    { ...world, ...offline },
    parsed.config,
    store,
    new Map([[token, reader]]),
  );
  const { from, end } = prefixRange("/registry/");
  const { entries, revision } = await store.range(from, end);
  server.cache.reset(entries, revision);
  setBootstrapped();
  return createHandler(server, { record: () => undefined });
}

function unreachable(): never {
  throw new AppError("net.unreachable", "an exported history is not connected to a cluster");
}

const offline: Omit<ApiserverWorld, keyof RecordedWorld> = {
  rpcClient: { connect: unreachable },
  httpServer: { listen: unreachable },
  httpClient: { origin: unreachable },
  eventBus: undefined,
  tokenKeys: { sign: unreachable, verify: async () => undefined, algorithms: [], jwks: async () => ({ keys: [] }) },
};
