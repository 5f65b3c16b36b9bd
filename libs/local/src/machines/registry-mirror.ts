// The registry mirror for all image pulls. Nodes cannot reach one on the host's loopback, so a relay on the bridge
// address forwards their connections.
import type { Server } from "node:net";
import { serveFront } from "@keelson/supervisor";
import type { MachineNetwork } from "./machine-network.ts";

export type ReachableMirror = { readonly url: string; readonly relay: Server | undefined };

export async function reachableMirror(mirror: string, { gateway }: MachineNetwork): Promise<ReachableMirror> {
  const url = new URL(mirror);
  if (!/^(localhost|127\.\d+\.\d+\.\d+)$/.test(url.hostname)) return { url: mirror, relay: undefined };
  const port = url.port === "" ? { "http:": 80, "https:": 443 }[url.protocol as "http:" | "https:"] : Number(url.port);
  const relay = await serveFront(port, [{ port, healthy: () => true }], gateway);
  url.hostname = gateway;
  return { url: url.href.replace(/\/$/, ""), relay };
}
