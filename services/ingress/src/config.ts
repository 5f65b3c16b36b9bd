// Flags of keelson-ingress.
import { ipFamily } from "@keelson/api";
import { nodeProxyAddressOf, nodeProxyFlags } from "@keelson/avoided-nodes";
import { clientFlags, parseClientFlags } from "@keelson/control";
import { flagsHelp, type FlagSpec } from "@keelson/process";
import type { PortRange } from "./gateway/sockets.ts";

const spec = {
  ...clientFlags,
  "listen-address": { kind: "string", default: "127.0.0.1", help: "IP address to listen on" },
  "http-port": { kind: "int", default: 80, min: 0, max: 65_535, help: "HTTP port; 0 picks a free one" },
  "https-port": { kind: "int", default: 443, min: 0, max: 65_535, help: "HTTPS port; 0 picks a free one" },
  "advertise-address": {
    kind: "string",
    default: undefined,
    help: "IP address at which nodes reach this process; if set, it is published as an endpoint of Service ingress",
  },
  "secondary-address": {
    kind: "string",
    default: undefined,
    help: "in a dual-stack cluster, an IP address of the other family to listen on and to publish",
  },
  "node-name": {
    kind: "string",
    default: undefined,
    help: "name of this machine's Node; its ports 80 and 443 then lead to this process, which sees the client's address",
  },
  "external-ips": {
    kind: "list",
    default: [],
    help: "node IP addresses whose ports 80 and 443 are forwarded here; written to the status of each Ingress",
  },
  "floating-ip": {
    kind: "string",
    default: undefined,
    help: "IP address that one node holds at a time; like --external-ips, and its ports 80 and 443 also serve the Gateways that have it",
  },
  "ingress-class": { kind: "string", default: "keelson", help: "name of the IngressClass to create if it is missing" },
  "gateway-class": {
    kind: "string",
    default: "keelson",
    help: "name of the GatewayClass to create if it is missing; Gateways are served only with --advertise-address",
  },
  "gateway-port-range": {
    kind: "string",
    default: undefined,
    help: "ports to listen on for Gateways, one for each of their ports, such as 11000-11255; without it, any free ones",
  },
  "default-tls-cert-file": {
    kind: "string",
    default: undefined,
    help: "default certificate, for hosts without a TLS Secret; without it, a self-signed one is generated",
  },
  "default-tls-private-key-file": { kind: "string", default: undefined, help: "key of --default-tls-cert-file" },
  "body-bytes-max": {
    kind: "int",
    default: 1_073_741_824,
    min: 0,
    help: "maximum size of a request body; larger requests get 413",
  },
  ...nodeProxyFlags,
} as const satisfies FlagSpec;

export type IngressConfig = {
  readonly kubeconfigFile: string;
  readonly nodeProxyAddress?: string | undefined;
  readonly listenAddress: string;
  readonly httpPort: number;
  readonly httpsPort: number;
  readonly advertiseAddress: string | undefined;
  readonly secondaryAddress?: string | undefined;
  readonly nodeName?: string | undefined;
  readonly externalIps: readonly string[];
  readonly floatingIp?: string | undefined;
  readonly ingressClass: string;
  readonly gatewayClass?: string;
  readonly gatewayPorts?: PortRange | undefined;
  readonly defaultTls: { readonly certificateFile: string; readonly keyFile: string } | undefined;
  readonly bodyBytesMax: number;
};

export const ingressHelp = `keelson-ingress: an Ingress and Gateway controller that proxies external HTTP and HTTPS requests to pods.

${flagsHelp(spec)}`;

export type IngressConfigResult =
  | { readonly ok: true; readonly config: IngressConfig; readonly warnings: readonly string[] }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses flags and environment variables, and reports all problems together. */
export function parseIngressConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
): IngressConfigResult {
  const flags = parseClientFlags(spec, { argv, env });
  if (!flags.ok) return flags;
  const { values, kubeconfigFile, problems } = flags;
  const [listenAddress, advertiseAddress] = [values["listen-address"], values["advertise-address"]];
  const addresses = [
    ["listen-address", listenAddress],
    ["advertise-address", advertiseAddress],
    ["secondary-address", values["secondary-address"]],
    ["floating-ip", values["floating-ip"]],
    ...values["external-ips"].map((address) => ["external-ips", address] as const),
  ] as const;
  for (const [flag, address] of addresses)
    if (address !== undefined && ipFamily(address) === undefined)
      problems.push(`--${flag} must be an IP address, not "${address}"`);
  const [certificateFile, keyFile] = [values["default-tls-cert-file"], values["default-tls-private-key-file"]];
  if ((certificateFile === undefined) !== (keyFile === undefined))
    problems.push("--default-tls-cert-file and --default-tls-private-key-file must be set together");
  const range = values["gateway-port-range"];
  const gatewayPorts = range === undefined ? undefined : portRangeOf(range);
  if (range !== undefined && gatewayPorts === undefined)
    problems.push(`--gateway-port-range must be FIRST-LAST with ports from 1 to 65535, not "${range}"`);
  const nodeProxyAddress = nodeProxyAddressOf(values, problems);
  if (problems.length > 0) return { ok: false, problems };
  return {
    ok: true,
    warnings: flags.warnings,
    config: {
      kubeconfigFile,
      nodeProxyAddress,
      listenAddress,
      httpPort: values["http-port"],
      httpsPort: values["https-port"],
      advertiseAddress,
      secondaryAddress: values["secondary-address"],
      nodeName: values["node-name"]?.toLowerCase(),
      externalIps: [values["floating-ip"] ?? [], values["external-ips"]].flat(),
      floatingIp: values["floating-ip"],
      ingressClass: values["ingress-class"],
      gatewayClass: values["gateway-class"],
      gatewayPorts,
      defaultTls: certificateFile === undefined || keyFile === undefined ? undefined : { certificateFile, keyFile },
      bodyBytesMax: values["body-bytes-max"],
    },
  };
}

function portRangeOf(text: string): PortRange | undefined {
  const [first = 0, last = 0] = /^(\d+)-(\d+)$/.exec(text)?.slice(1).map(Number) ?? [];
  return first >= 1 && first <= last && last <= 65_535 ? { first, last } : undefined;
}
