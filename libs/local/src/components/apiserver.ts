// API servers.
import type { ProcessSpec } from "@keelson/supervisor";
import { ownProcess, render } from "@keelson/components";
import { storeClientUrls } from "../cluster-addresses.ts";
import { ports } from "../layout.ts";
import { eventLogFlags, type ComponentInput } from "./contract.ts";

export function apiserver(input: ComponentInput, index: number): ProcessSpec {
  const { layout, identity } = input;
  const { options } = identity;
  const network = input.realNodes?.network;
  const port = ports.apiserver(options, index);
  const flags = {
    "etcd-servers": storeClientUrls(options).join(","),
    ...(options.insecureStore
      ? {}
      : {
          "etcd-cafile": layout.pki("store-ca.crt"),
          "etcd-certfile": layout.pki("store-client.crt"),
          "etcd-keyfile": layout.pki("store-client.key"),
        }),
    "etcd-compaction-interval": "0", // the store keeps its history for as long as it was asked to
    "bind-address": "127.0.0.1",
    ...(network === undefined ? {} : { "extra-bind-addresses": network.gateway, "advertise-address": network.gateway }),
    "secure-port": String(port),
    "tls-cert-file": layout.pki("apiserver.crt"),
    "tls-private-key-file": layout.pki("apiserver.key"),
    "client-ca-file": layout.pki("cluster-ca.crt"),
    "enable-bootstrap-token-auth": "true",
    "service-account-issuer": "https://kubernetes.default.svc.cluster.local",
    "service-account-key-file": layout.pki("service-account.pub"),
    "service-account-signing-key-file": layout.pki("service-account.key"),
    "service-cluster-ip-range": network?.serviceCidr ?? "10.96.0.0/16",
    "kubelet-certificate-authority": layout.pki("cluster-ca.crt"),
    "kubelet-client-certificate": layout.pki("apiserver-kubelet-client.crt"),
    "kubelet-client-key": layout.pki("apiserver-kubelet-client.key"),
    "proxy-client-cert-file": layout.pki("front-proxy-client.crt"),
    "proxy-client-key-file": layout.pki("front-proxy-client.key"),
    "requestheader-client-ca-file": layout.pki("front-proxy-ca.crt"),
    "requestheader-allowed-names": "front-proxy-client",
    "authorization-mode": "Node,RBAC",
    ...eventLogFlags(input, "apiserver"),
  };
  return ownProcess(input, {
    name: `apiserver-${index}`,
    kind: "apiserver",
    stage: 1,
    service: "apiserver",
    flags: render(flags),
    address: `https://127.0.0.1:${port}`,
    healthPort: ports.apiserverHealth(options, index),
  });
}
