// Opens the ports that the kubelet's configuration asks for: its API, and the plain ones for health and read-only access.
import { joinHostPort } from "@keelson/api";
import type { HttpHandler, HttpListener } from "@keelson/ports";
import type { KubeletConfig } from "../config.ts";
import { withProtocol } from "../serving-tls.ts";
import type { KubeletWorld } from "../world.ts";
import { createReadOnlyHandler, healthHandler, type KubeletApiOptions, serveKubeletApi } from "./api-server.ts";
import { servePlainPort } from "./plain-ports.ts";

export type KubeletPorts = Pick<KubeletWorld, "httpServer" | "serving"> &
  Pick<KubeletConfig, "api" | "healthAddress" | "port" | "readOnlyPort"> & {
    /** The address of the API and of the read-only port. */
    readonly host: string;
  };

/** Resolves with the listener of the API, if it is served. The plain ports close with the scope. */
export async function openPorts(options: KubeletApiOptions, ports: KubeletPorts): Promise<HttpListener | undefined> {
  const { api, healthAddress, host, httpServer, readOnlyPort, serving } = ports;
  const tls = serving !== undefined && api.isEnabled ? withProtocol(serving, api.protocol) : undefined;
  const listener =
    tls && (await serveKubeletApi(options, { httpServer, address: joinHostPort(host, ports.port), tls }));
  const servePlain = (name: string, address: string, handler: HttpHandler): void => {
    const world = { httpServer, logger: options.telemetry.logger };
    options.scope.run(name, (own) => servePlainPort(world, { address, handler }, own));
  };
  if (healthAddress !== undefined) servePlain("health port", healthAddress, healthHandler);
  if (readOnlyPort !== 0)
    servePlain("read-only port", joinHostPort(host, readOnlyPort), createReadOnlyHandler(options));
  return listener;
}
