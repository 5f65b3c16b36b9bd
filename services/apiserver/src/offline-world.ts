// The dependencies of an API server that has no cluster around it: it can reach nothing, and issues no tokens.
import { AppError } from "@keelson/base";
import type { ApiserverWorld } from "./world.ts";

function unreachable(): never {
  throw new AppError("net.unreachable", "an export, a backup or a copy is not connected to a cluster");
}

export const offline: Pick<ApiserverWorld, "rpcClient" | "httpServer" | "httpClient" | "eventBus" | "tokenKeys"> = {
  rpcClient: { connect: unreachable },
  httpServer: { listen: unreachable },
  httpClient: { origin: unreachable },
  eventBus: undefined,
  tokenKeys: { sign: unreachable, verify: async () => undefined, algorithms: [], jwks: async () => ({ keys: [] }) },
};
