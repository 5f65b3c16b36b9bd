// Flags of `keelson init` and `keelson join`: kubeadm's names where the meaning is the same.
import { disableFlag } from "@keelson/components/disable";
import { historyFlags } from "@keelson/components/history";
import type { FlagSpec } from "@keelson/process";
import { machinePorts } from "../listeners.ts";

/** Shared by every command that acts on a machine. */
export const rootFlag = {
  root: {
    kind: "string",
    default: "/",
    help: "root directory for all of the machine's files; lets several machines share one host",
  },
} as const satisfies FlagSpec;

/** The settings of a new machine, shared by `init`, `join` and `restore`. */
export const newMachineFlags = {
  ...rootFlag,
  "apiserver-advertise-address": {
    kind: "string",
    default: undefined,
    help: "address at which other machines reach this one (default: that of the default route's interface)",
  },
  "apiserver-bind-port": {
    kind: "int",
    default: machinePorts.apiserver,
    min: 1,
    max: 65_535,
    help: "port of this machine's API server",
  },
  "node-ipv6": {
    kind: "string",
    default: undefined,
    help: "IPv6 address of the Node in a dual-stack cluster (default: one of the advertised address's interface)",
  },
  "node-name": { kind: "string", default: undefined, help: "name of the Node (default: the host name)" },
  "node-labels": { kind: "list", default: [], help: "labels for the Node, as name=value" },
  "node-taints": {
    kind: "list",
    default: [],
    help: "taints for the Node instead of the default ones, as key=value:effect; none for no taints",
  },
  "cri-socket": {
    kind: "string",
    default: undefined,
    help: "socket of an existing container runtime (default: Keelson runs its own containerd)",
  },
  runtime: {
    kind: "string",
    default: "containerd",
    env: "KEELSON_RUNTIME",
    oneOf: ["containerd", "hollow"],
    help: "container runtime; hollow simulates containers",
  },
  "extra-args": {
    kind: "list",
    default: [],
    help: "extra flags for components, as PROCESS.FLAG=VALUE, such as kubelet.max-pods=250",
  },
  "ignore-preflight-errors": {
    kind: "list",
    default: [],
    help: "preflight checks whose errors are shown as warnings; all ignores every check",
  },
} as const satisfies FlagSpec;

const machineFlags = {
  ...newMachineFlags,
  config: { kind: "string", default: undefined, help: "kubeadm configuration file (YAML); flags take precedence" },
  "certificate-key": {
    kind: "string",
    default: undefined,
    help: "key that encrypts the uploaded control-plane CAs and keys",
  },
  token: { kind: "string", default: undefined, help: "bootstrap token, such as abcdef.0123456789abcdef" },
  "skip-phases": { kind: "list", default: [], help: "phases to skip" },
  "dry-run": { kind: "bool", default: false, help: "print what would be done, and change nothing" },
  json: { kind: "bool", default: false, help: "print one JSON object instead of text" },
} as const satisfies FlagSpec;

export const initFlags = {
  ...machineFlags,
  "cluster-name": { kind: "string", default: "kubernetes", help: "name of the cluster" },
  "control-plane-endpoint": {
    kind: "string",
    default: undefined,
    help: "stable DNS name or address (HOST[:PORT]) of the API servers, for clients outside the cluster",
  },
  "floating-ip": {
    kind: "string",
    default: undefined,
    help: "virtual IP for the API, the ingress and Gateways: an unused address in the control planes' subnet, held by one healthy control plane",
  },
  disable: { ...disableFlag, help: `${disableFlag.help}; machines that join inherit it` },
  "cloud-provider": {
    kind: "string",
    default: "none",
    oneOf: ["none", "external"],
    help: "external: you run a cloud controller manager, which initializes the Nodes and serves LoadBalancer Services",
  },
  "load-balancer-addresses": {
    kind: "list",
    default: ["nodes"],
    help: "addresses for LoadBalancer Services: nodes, or unused addresses of the nodes' subnet as CIDRs and ranges (FIRST-LAST)",
  },
  "apiserver-cert-extra-sans": {
    kind: "list",
    default: [],
    help: "extra Subject Alternative Names (DNS names or addresses) for the API server certificate",
  },
  "pod-network-cidr": {
    kind: "string",
    default: "10.244.0.0/16",
    help: "IP address range for pods; for dual stack one of each family, the primary one first",
  },
  "pod-encryption": {
    kind: "string",
    default: "none",
    oneOf: ["none", "wireguard"],
    help: "wireguard encrypts the traffic between pods of different nodes; machines that join inherit it",
  },
  "service-cidr": {
    kind: "string",
    default: "10.96.0.0/16",
    help: "IP address range for Services; for dual stack one of each family, the primary one first",
  },
  "service-dns-domain": { kind: "string", default: "cluster.local", help: "DNS domain for Services" },
  ...historyFlags,
  "token-ttl": { kind: "duration", default: 86_400_000, help: "time until the bootstrap token expires; 0 means never" },
  "upload-certs": {
    kind: "bool",
    default: true,
    help: "accepted for compatibility with kubeadm; the certificates are always uploaded",
  },
} as const satisfies FlagSpec;

export const joinFlags = {
  ...machineFlags,
  disable: {
    ...disableFlag,
    help: "built-in parts to turn off on this machine only: pod-network, proxy, dns, ingress",
  },
  "discovery-token-ca-cert-hash": {
    kind: "list",
    default: [],
    help: "hash of the cluster CA's public key (sha256:…), which protects discovery against impersonation",
  },
  "discovery-token-unsafe-skip-ca-verification": {
    kind: "bool",
    default: false,
    help: "join without --discovery-token-ca-cert-hash",
  },
  "control-plane": {
    kind: "bool",
    default: false,
    help: "accepted for compatibility with kubeadm; --certificate-key selects the control-plane role",
  },
  standby: {
    kind: "bool",
    default: false,
    help: "keep a replica of the store, without a vote, until keelson takeover makes this the control plane; needs --certificate-key",
  },
  "store-only": {
    kind: "bool",
    default: false,
    help: "run only a voting store member, as the third beside two control planes; needs --certificate-key",
  },
} as const satisfies FlagSpec;
