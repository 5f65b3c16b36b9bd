// Resolves the backend of `/proxy`: a pod, a Service endpoint, a node's kubelet or another port of a node. Names, ports
// and messages follow upstream.
import { badRequest, internalError, type Kind, type KubeObject, serviceUnavailable } from "@keelson/api";
import type { ClientTls } from "@keelson/ports";
import { child, items, mayProxyTo, numberAt, type ProxyName, textAt } from "@keelson/rest";
import type { Outcome } from "../outcome.ts";
import type { ApiServer } from "../server.ts";
import { kubeletOf } from "./connect-kubelet.ts";
import { endpointsOf, type ServiceEndpoint } from "./service-endpoints.ts";

export type Backend = {
  /** `http://host:port`. */
  readonly url: string;
  readonly tls: ClientTls | undefined;
};

export function backendOf(server: ApiServer, kind: Kind, object: KubeObject, name: ProxyName): Outcome<Backend> {
  if (kind.resource === "nodes") return nodeBackend(server, object, name);
  return kind.resource === "services" ? serviceBackend(server, object, name) : podBackend(server, object, name);
}

function podBackend(server: ApiServer, pod: KubeObject, { scheme, port }: ProxyName): Outcome<Backend> {
  const spec = child(pod, "spec");
  const ports = items(spec, "containers").flatMap((container) => items(container, "ports"));
  const first = numberAt(ports[0], "containerPort");
  const address = textAt(child(pod, "status"), "podIP");
  if (address === "") return { ok: false, status: badRequest("address not allowed") };
  const where = { address, port: port === "" ? String(first ?? "") : port, nodeName: textAt(spec, "nodeName") };
  return open(server, scheme, where);
}

function serviceBackend(server: ApiServer, service: KubeObject, { scheme, name, port }: ProxyName): Outcome<Backend> {
  const ports = items(child(service, "spec"), "ports");
  const byNumber = /^\d+$/.test(port) ? ports.find((own) => numberAt(own, "port") === Number(port)) : undefined;
  if (/^\d+$/.test(port) && byNumber === undefined)
    return { ok: false, status: serviceUnavailable(`no service port ${port} found for service "${name}"`) };
  const only = port === "" && ports.length === 1 ? ports[0] : undefined;
  const portName = textAt(byNumber ?? only, "name") || (byNumber === undefined ? port : "");
  const found = endpointsOf(server.objects, service, portName);
  if (found.length === 0)
    return { ok: false, status: serviceUnavailable(`no endpoints available for service "${name}"`) };
  const [dice = 0] = server.world.entropy.bytes(1);
  return open(server, scheme, found[dice % found.length] as ServiceEndpoint);
}

/**
 * Without a port, or with the kubelet's port, the backend is the kubelet, which is sent the API server's client
 * certificate.
 */
function nodeBackend(server: ApiServer, node: KubeObject, { scheme, port }: ProxyName): Outcome<Backend> {
  const kubelet = kubeletOf(server, node.metadata.name ?? "");
  if (!kubelet.ok) return kubelet;
  const [, host = "", own = ""] = /^https:\/\/(.*):(\d+)$/.exec(kubelet.value) ?? [];
  if (port === "" || port === own) return { ok: true, value: { url: kubelet.value, tls: server.config.kubeletTls } };
  return open(server, scheme, { address: host.replace(/^\[|\]$/g, ""), port, nodeName: "" });
}

function open(
  server: ApiServer,
  scheme: ProxyName["scheme"],
  { address, port, nodeName }: ServiceEndpoint,
): Outcome<Backend> {
  if (!mayProxyTo(address)) return { ok: false, status: badRequest("address not allowed") };
  if (port !== "" && !/^\d{1,5}$/.test(port)) return { ok: false, status: badRequest(`invalid port "${port}"`) };
  const node = server.objects.cached(`/registry/minions/${nodeName}`)?.object;
  const runtime = textAt(child(child(node, "status"), "nodeInfo"), "containerRuntimeVersion");
  // The IPs of simulated pods are unreachable, or belong to something else.
  if (runtime.startsWith("hollow:"))
    return { ok: false, status: internalError(`pods of node ${nodeName} are simulated and cannot be proxied to`) };
  const host = address.includes(":") ? `[${address}]` : address;
  const url = `${scheme || "http"}://${host}${port === "" ? "" : `:${port}`}`;
  // Pod certificates are arbitrary, so they are not verified.
  return { ok: true, value: { url, tls: scheme === "https" ? { isUnverified: true } : undefined } };
}
