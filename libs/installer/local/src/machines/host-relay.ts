// Makes a server on the host's loopback address, such as a registry mirror or an OTLP collector, reachable from nodes: a
// relay on the bridge address forwards their connections.
import type { Server } from "node:net";
import { AppError } from "@keelson/base";
import { serveFront } from "@keelson/supervisor";
import type { MachineNetwork } from "./machine-network.ts";

export type Reachable = { readonly url: string; readonly relay: Server | undefined };

export async function reachableFromNodes(given: string, { gateway }: MachineNetwork): Promise<Reachable> {
  const url = new URL(given);
  if (!/^(localhost|127\.\d+\.\d+\.\d+)$/.test(url.hostname)) return { url: given, relay: undefined };
  const port = url.port === "" ? { "http:": 80, "https:": 443 }[url.protocol as "http:" | "https:"] : Number(url.port);
  const relay = await serveFront(port, [{ port, healthy: () => true }], gateway).catch((error: unknown) => {
    // The server itself listens on every address, and needs no relay.
    if (error instanceof AppError && (error.cause as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
    throw error;
  });
  url.hostname = gateway;
  return { url: url.href.replace(/\/$/, ""), relay };
}
