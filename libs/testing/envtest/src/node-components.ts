// The controller manager, scheduler and simulated nodes on the Node.js adapters.
import { createNodeCiphers } from "@keelson/adapters/ciphers";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { sha256Hex } from "@keelson/adapters/node";
import { type Components, type ComponentsWorld, createComponents } from "./components.ts";

export type NodeComponentsWorld = Omit<ComponentsWorld, "hmacSha256" | "httpClient" | "sha256"> &
  Partial<Pick<ComponentsWorld, "httpClient">>;

/** See `createComponents`. */
export function createNodeComponents(
  world: NodeComponentsWorld,
  chosen: Components,
): ReturnType<typeof createComponents> {
  const { hmacSha256 } = createNodeCiphers();
  const httpClient = world.httpClient ?? createNodeHttpClient({ http2: true });
  return createComponents({ ...world, httpClient, hmacSha256, sha256: sha256Hex }, chosen);
}
