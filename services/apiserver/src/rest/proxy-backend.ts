// The backend of a `/proxy` request, from the address that its kind resolved. Messages follow upstream.
import { badRequest, internalError, isSimulatedNode, realContainersHint } from "@keelson/api";
import type { ClientTls } from "@keelson/ports";
import { mayProxyTo, type ProxyName } from "@keelson/rest";
import type { ServiceEndpoint } from "../egress/service-endpoints.ts";
import type { Outcome } from "../outcome.ts";
import type { ObjectStore } from "../storage/object-store.ts";

export type Backend = {
  /** `http://host:port`. */
  readonly url: string;
  readonly tls: ClientTls | undefined;
};

export function backendAt(
  objects: ObjectStore,
  scheme: ProxyName["scheme"],
  { address, port, nodeName }: ServiceEndpoint,
): Outcome<Backend> {
  if (!mayProxyTo(address)) return { ok: false, status: badRequest("address not allowed") };
  if (port !== "" && !/^\d{1,5}$/.test(port)) return { ok: false, status: badRequest(`invalid port "${port}"`) };
  const node = objects.cached(`/registry/minions/${nodeName}`)?.object;
  // The IPs of simulated pods are unreachable, or belong to something else.
  if (isSimulatedNode(node))
    return {
      ok: false,
      status: internalError(`pods of node ${nodeName} are simulated and cannot be proxied to; ${realContainersHint}`),
    };
  const host = address.includes(":") ? `[${address}]` : address;
  const url = `${scheme || "http"}://${host}${port === "" ? "" : `:${port}`}`;
  // Pod certificates are arbitrary, so they are not verified.
  return { ok: true, value: { url, tls: scheme === "https" ? { isUnverified: true } : undefined } };
}
