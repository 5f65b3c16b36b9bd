// Flags of `keelson init` and `keelson join`: kubeadm's names where the meaning is the same.
import type { FlagSpec } from "@keelson/process";
import { machinePorts } from "../ports.ts";

/** Of everything that acts on a machine. */
export const rootFlag = {
  root: {
    kind: "string",
    default: "/",
    help: "folder below which all files of the machine lie; for several machines on one",
  },
} as const satisfies FlagSpec;

/** What a machine is, wherever it comes into a cluster: by `init`, `join` or `restore`. */
export const newMachineFlags = {
  ...rootFlag,
  "apiserver-advertise-address": {
    kind: "string",
    default: undefined,
    help: "address at which other machines reach this one (default: that of the way out)",
  },
  "apiserver-bind-port": {
    kind: "int",
    default: machinePorts.apiserver,
    min: 1,
    max: 65_535,
    help: "port of this machine's API server",
  },
  "node-name": { kind: "string", default: undefined, help: "name of the Node (default: the host's name)" },
  "node-labels": { kind: "list", default: [], help: "labels of the Node, name=value" },
  "node-taints": {
    kind: "list",
    default: [],
    help: "taints of the Node in place of the usual ones, key=value:effect; none: it has none",
  },
  "cri-socket": {
    kind: "string",
    default: undefined,
    help: "socket of the host's own container runtime (default: a containerd that comes with the machine)",
  },
  runtime: {
    kind: "string",
    default: "containerd",
    env: "KEELSON_RUNTIME",
    oneOf: ["containerd", "hollow"],
    help: "hollow: containers are simulated",
  },
  "extra-args": {
    kind: "list",
    default: [],
    help: "flags for processes, PROCESS.FLAG=VALUE, such as kubelet.max-pods=250",
  },
  "ignore-preflight-errors": { kind: "list", default: [], help: "checks whose errors do not count; all: none does" },
} as const satisfies FlagSpec;

const machineFlags = {
  ...newMachineFlags,
  config: { kind: "string", default: undefined, help: "configuration file of kubeadm (YAML); flags win over it" },
  "certificate-key": {
    kind: "string",
    default: undefined,
    help: "opens what control-plane machines hold in common",
  },
  token: { kind: "string", default: undefined, help: "token with which machines join, abcdef.0123456789abcdef" },
  "skip-phases": { kind: "list", default: [], help: "phases that are left out" },
  "dry-run": { kind: "bool", default: false, help: "say what would be done, and change nothing" },
  json: { kind: "bool", default: false, help: "print one JSON object instead of text" },
} as const satisfies FlagSpec;

export const initFlags = {
  ...machineFlags,
  "cluster-name": { kind: "string", default: "kubernetes", help: "name of the cluster" },
  "control-plane-endpoint": {
    kind: "string",
    default: undefined,
    help: "DNS name or address, with or without a port, that leads to any API server; for clients outside the cluster",
  },
  "floating-ip": {
    kind: "string",
    default: undefined,
    help: "a free address on the control planes' network, which one healthy control plane holds at a time",
  },
  "apiserver-cert-extra-sans": {
    kind: "list",
    default: [],
    help: "further names and addresses in the API servers' certificates",
  },
  "pod-network-cidr": { kind: "string", default: "10.244.0.0/16", help: "addresses of pods" },
  "service-cidr": { kind: "string", default: "10.96.0.0/16", help: "addresses of Services" },
  "service-dns-domain": { kind: "string", default: "cluster.local", help: "domain of Services" },
  history: {
    kind: "duration",
    default: 86_400_000,
    help: "how long every state of the cluster can be read; 0 keeps all",
  },
  "token-ttl": { kind: "duration", default: 86_400_000, help: "how long the token is good; 0: for ever" },
  "upload-certs": { kind: "bool", default: true, help: "accepted; what control-plane machines share is always there" },
} as const satisfies FlagSpec;

export const joinFlags = {
  ...machineFlags,
  "discovery-token-ca-cert-hash": {
    kind: "list",
    default: [],
    help: "sha256:… of the cluster's authority: without it anybody on the way could pretend to be the cluster",
  },
  "discovery-token-unsafe-skip-ca-verification": {
    kind: "bool",
    default: false,
    help: "join without --discovery-token-ca-cert-hash",
  },
  "control-plane": { kind: "bool", default: false, help: "accepted; --certificate-key says the same" },
} as const satisfies FlagSpec;
