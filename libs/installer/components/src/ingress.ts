// An ingress controller. It runs on the host and publishes itself as an endpoint of its Service.
import type { ProcessSpec } from "@keelson/supervisor";
import { type Instance, serviceProcess } from "./instance.ts";

export type IngressOptions = {
  readonly kubeconfig: string;
  /** Where it listens, and what it advertises. */
  readonly address: string;
  /** The same for the other family of a dual-stack cluster. */
  readonly secondaryAddress?: string | undefined;
  readonly httpPort: number;
  readonly httpsPort: number;
  /** `FIRST-LAST`. Without it, any free ports are used. */
  readonly gatewayPortRange?: string;
  /** The node on which it runs, if any. */
  readonly nodeName?: string;
  /** Addresses whose ports 80 and 443 lead to it. */
  readonly externalIps: readonly string[];
  readonly floatingIp?: string | undefined;
  /** The metrics address of the proxy on the same machine, if one runs there. */
  readonly nodeProxyAddress?: string | undefined;
};

export function ingressSpec(instance: Instance, options: IngressOptions): ProcessSpec {
  const { kubeconfig, address, httpPort } = options;
  const flags = {
    kubeconfig,
    "listen-address": address,
    "http-port": httpPort,
    "https-port": options.httpsPort,
    "gateway-port-range": options.gatewayPortRange,
    "advertise-address": address,
    "secondary-address": options.secondaryAddress,
    "node-name": options.nodeName,
    "external-ips": options.externalIps,
    "floating-ip": options.floatingIp,
    "node-proxy-address": options.nodeProxyAddress,
  };
  const url = `http://${address}:${httpPort}`;
  return serviceProcess(instance, { service: "ingress", kind: "ingress", stage: 3, flags, address: url });
}
