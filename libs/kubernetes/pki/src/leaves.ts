// Every certificate of a control plane: its CA, subject and usages. Each port has its own CA, so a certificate for one opens no
// other. Kubernetes users are in users.ts, file names in layouts.ts.
import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import { nodeUser } from "./users.ts";
import type { LeafSubject } from "./x509.ts";

export type CaRole = "cluster" | "store" | "store-peer" | "front-proxy" | "nats";

export type LeafInput = {
  /** The machine's name. */
  readonly hostName: string;
  /** DNS names and addresses under which all servers of this host are reached. */
  readonly hostSans: readonly string[];
  /** Those of the API server alone. */
  readonly apiserverSans: readonly string[];
  readonly dnsDomain: string;
  /** Groups of the API server's kubelet client. Without any, RBAC must grant it access. */
  readonly kubeletClientGroups?: readonly string[];
};

type StoreNames = {
  readonly storePeerCommonName: string;
  readonly storeClientCommonName: string;
  readonly storeServerCommonName?: string;
};

type Leaf = { readonly ca: CaRole; readonly subject: (input: LeafInput, names: StoreNames) => LeafSubject };

/** Aggregated API servers trust the user headers of a request only from this name. */
export const frontProxyCommonName = "front-proxy-client";
export const kubeletClientCommonName = "kube-apiserver-kubelet-client";

const serviceNames = ["kubernetes", "kubernetes.default", "kubernetes.default.svc"];

export const leaves = {
  apiserver: {
    ca: "cluster",
    subject: ({ hostSans, apiserverSans, dnsDomain }) => ({
      commonName: "kube-apiserver",
      usage: ["server"],
      ...splitSans([...hostSans, ...serviceNames, `kubernetes.default.svc.${dnsDomain}`, ...apiserverSans]),
    }),
  },
  "kubelet-client": {
    ca: "cluster",
    subject: ({ kubeletClientGroups = [] }) => ({
      ...client(kubeletClientCommonName),
      organizations: kubeletClientGroups,
    }),
  },
  "store-client": { ca: "store", subject: (_, names) => client(names.storeClientCommonName) },
  "store-server": {
    ca: "store",
    subject: (input, names) => peer(names.storeServerCommonName ?? input.hostName, input),
  },
  "store-peer": { ca: "store-peer", subject: (input, names) => peer(names.storePeerCommonName, input) },
  "store-healthcheck": { ca: "store", subject: () => client("etcd-healthcheck-client") },
  "front-proxy-client": { ca: "front-proxy", subject: () => client(frontProxyCommonName) },
  "nats-server": { ca: "nats", subject: (input) => peer(input.hostName, input) },
  "kubelet-serving": {
    ca: "cluster",
    subject: ({ hostName, hostSans }) => ({ ...nodeUser(hostName), usage: ["server"], ...splitSans(hostSans) }),
  },
} as const satisfies Record<string, Leaf>;

export type LeafRole = keyof typeof leaves;

function client(commonName: string): LeafSubject {
  return { commonName, usage: ["client"] };
}

/** A server that also connects to others of its kind. */
function peer(commonName: string, { hostSans }: LeafInput): LeafSubject {
  return { commonName, usage: ["server", "client"], ...splitSans(hostSans) };
}

/** An internationalized name becomes its ASCII form. */
export function splitSans(sans: readonly string[]): Required<Pick<LeafSubject, "dnsNames" | "addresses">> {
  const unique = [...new Set(sans.map((san) => (/^[ -~]*$/.test(san) ? san : domainToASCII(san))))];
  return { dnsNames: unique.filter((san) => isIP(san) === 0), addresses: unique.filter((san) => isIP(san) !== 0) };
}
