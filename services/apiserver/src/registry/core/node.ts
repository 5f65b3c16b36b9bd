// Nodes: the `proxy` subresource.
import type { KubeObject } from "@keelson/api";
import type { ProxyName } from "@keelson/rest";
import type { ClientTls } from "@keelson/ports";
import { kubeletOf } from "../../egress/kubelet.ts";
import type { Outcome } from "../../outcome.ts";
import type { KindHandlers } from "../../rest/kind-hooks.ts";
import { type Backend, backendAt } from "../../rest/proxy-backend.ts";
import { proxyHandler, type ProxyParts } from "../../rest/proxy.ts";
import type { ObjectStore } from "../../storage/object-store.ts";

export type NodeParts = {
  readonly config: { readonly kubeletTls: ClientTls | undefined };
  readonly objects: ObjectStore;
};

export const nodeHandlers: KindHandlers<NodeParts & ProxyParts> = {
  subresources: { proxy: proxyHandler(nodeBackend) },
};

/**
 * Without a port, or with the kubelet's port, the backend is the kubelet, which is sent the API server's client
 * certificate.
 */
function nodeBackend(parts: NodeParts, node: KubeObject, { scheme, port }: ProxyName): Outcome<Backend> {
  const kubelet = kubeletOf(parts.objects, node.metadata.name ?? "");
  if (!kubelet.ok) return kubelet;
  const [, host = "", own = ""] = /^https:\/\/(.*):(\d+)$/.exec(kubelet.value) ?? [];
  if (port === "" || port === own) return { ok: true, value: { url: kubelet.value, tls: parts.config.kubeletTls } };
  return backendAt(parts.objects, scheme, { address: host.replace(/^\[|\]$/g, ""), port, nodeName: "" });
}
