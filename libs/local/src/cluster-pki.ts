// Every certificate of a local cluster: separate authorities for API server clients, the store's clients, the
// store's peers, NATS and the front proxy, so that a certificate of one port opens no other.
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import {
  advanceAuthorities,
  type AuthorityFiles,
  type Certificates,
  componentUsers,
  createSigningKey,
  ensureAuthorities,
  heldInFiles,
  type LeafSubject,
  makeHeir,
  nodeUser,
  renewDue,
} from "@keelson/pki";
import { writeWhole } from "@keelson/adapters/whole-file";

const loopback = { dnsNames: ["localhost"], addresses: ["127.0.0.1", "::1"] };

export type Authority = "cluster" | "store" | "store-peer" | "nats" | "front-proxy";

type Leaf = LeafSubject & { readonly name: string; readonly authority: Authority };

/** Where API servers and kubelets serve, beside loopback. */
export type ServingAddresses = {
  readonly apiserver: readonly string[];
  readonly node: (name: string) => readonly string[];
};

const simulatedAddresses: ServingAddresses = { apiserver: ["10.96.0.1"], node: () => [] };

const authorityNames: readonly Authority[] = ["cluster", "store", "store-peer", "nats", "front-proxy"];

/** `path(name)` maps `cluster-ca.crt` and the like to files. */
export function clusterCertificates(
  path: (name: string) => string,
  nodes: readonly string[],
  addresses: ServingAddresses = simulatedAddresses,
): Certificates {
  const filesOf = (name: Authority): AuthorityFiles => ({
    name: `${name}-ca`,
    commonName: `keelson-${name}-ca`,
    certificateFile: path(`${name}-ca.crt`),
    keyFile: path(`${name}-ca.key`),
  });
  return {
    authorities: authorityNames.map(filesOf),
    held: leaves(nodes, addresses).map(({ name, authority, ...subject }) =>
      heldInFiles(path(name), { name, subject, authority: filesOf(authority) }),
    ),
  };
}

/** Makes what is missing or due, authorities too. */
export async function ensureClusterPki(
  path: (name: string) => string,
  nodes: readonly string[],
  addresses: ServingAddresses = simulatedAddresses,
  nowMs = Date.now(),
): Promise<void> {
  const certificates = clusterCertificates(path, nodes, addresses);
  await ensureAuthorities(certificates.authorities, nowMs);
  await advanceAuthorities(certificates.authorities, nowMs, makeHeir(nowMs));
  await renewDue(certificates, nowMs);
  if (!existsSync(path("service-account.key"))) {
    const { privateKey, publicKey } = await createSigningKey();
    writeWhole(path("service-account.key"), privateKey);
    writeWhole(path("service-account.pub"), publicKey);
  }
}

function leaves(nodes: readonly string[], addresses: ServingAddresses): readonly Leaf[] {
  const apiserverNames = [
    "kubernetes",
    "kubernetes.default",
    "kubernetes.default.svc",
    "kubernetes.default.svc.cluster.local",
  ];
  return [
    {
      name: "apiserver",
      authority: "cluster",
      commonName: "kube-apiserver",
      usage: ["server"],
      dnsNames: [...loopback.dnsNames, hostname(), ...apiserverNames],
      addresses: [...loopback.addresses, ...addresses.apiserver],
    },
    ...Object.entries(componentUsers).map(([name, user]): Leaf => ({
      name,
      authority: "cluster",
      usage: ["client"],
      ...user,
    })),
    // A node's certificate is also what its kubelet's own API is served with.
    ...nodes.map((name): Leaf => ({
      name: `node-${name}`,
      authority: "cluster",
      usage: ["client", "server"],
      dnsNames: [name, ...loopback.dnsNames],
      addresses: [...loopback.addresses, ...addresses.node(name)],
      ...nodeUser(name),
    })),
    {
      name: "apiserver-kubelet-client",
      authority: "cluster",
      commonName: "kube-apiserver-kubelet-client",
      organizations: ["system:masters"],
      usage: ["client"],
    },
    { name: "store-server", authority: "store", commonName: "keelson-store", usage: ["server", "client"], ...loopback },
    { name: "store-client", authority: "store", commonName: "keelson-store-client", usage: ["client"] },
    {
      name: "store-peer",
      authority: "store-peer",
      commonName: "keelson-store-peer",
      usage: ["server", "client"],
      ...loopback,
    },
    // By this alone aggregated API servers believe who asks.
    { name: "front-proxy-client", authority: "front-proxy", commonName: "front-proxy-client", usage: ["client"] },
    { name: "nats-server", authority: "nats", commonName: "keelson-nats", usage: ["server", "client"], ...loopback },
  ];
}
