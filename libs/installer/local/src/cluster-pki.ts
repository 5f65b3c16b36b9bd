// The certificates of a local cluster: those of a control plane, and one for each Kubernetes user and node.
import { hostname } from "node:os";
import {
  certificateInFiles,
  type Certificates,
  cloudControllerUser,
  componentUsers,
  createNextCa,
  dataDirLayout,
  ensureCas,
  ensureServiceAccountKey,
  type LeafSubject,
  nodeUser,
  pkiFiles,
  renewDue,
  rotateOnSchedule,
  splitSans,
} from "@keelson/pki";
import { localDnsDomain } from "./cluster-addresses.ts";

const loopback = ["localhost", "127.0.0.1", "::1"];

/** Where API servers and kubelets serve, besides loopback. */
export type ServingAddresses = {
  readonly apiserver: readonly string[];
  readonly node: (name: string) => readonly string[];
  /** The cluster runs a cloud controller manager, which needs a certificate too. */
  readonly hasCloudController?: boolean;
};

export const simulatedAddresses: ServingAddresses = { apiserver: ["10.96.0.1"], node: () => [] };

/** `path` maps a name such as `cluster-ca.crt` to its file. */
export function clusterCertificates(
  path: (name: string) => string,
  nodes: readonly string[],
  addresses: ServingAddresses = simulatedAddresses,
): Certificates {
  const pki = pkiFiles(dataDirLayout, path);
  const ofControlPlane = pki.certificates({
    hostName: "keelson",
    hostSans: loopback,
    apiserverSans: [hostname(), ...addresses.apiserver],
    dnsDomain: localDnsDomain,
    kubeletClientGroups: ["system:masters"], // no installer creates a binding for it here
  });
  const ofUser = (name: string, subject: LeafSubject) =>
    certificateInFiles(path(name), { name, subject, authority: pki.ca("cluster") });
  const users = {
    ...componentUsers,
    ...(addresses.hasCloudController === true && { "cloud-controller-manager": cloudControllerUser }),
  };
  const ofUsers = Object.entries(users).map(([name, user]) => ofUser(name, { ...user, usage: ["client"] }));
  // A kubelet also serves its own API with its certificate.
  const ofNodes = nodes.map((name) => {
    const sans = splitSans([name, ...loopback, ...addresses.node(name)]);
    return ofUser(`node-${name}`, { ...nodeUser(name), usage: ["client", "server"], ...sans });
  });
  return { authorities: pki.cas, held: [...ofControlPlane, ...ofUsers, ...ofNodes] };
}

/** Creates or renews the CAs, the certificates and the service-account key. */
export async function ensureClusterPki(
  path: (name: string) => string,
  nodes: readonly string[],
  addresses: ServingAddresses = simulatedAddresses,
  nowMs = Date.now(),
): Promise<void> {
  const pki = pkiFiles(dataDirLayout, path);
  const certificates = clusterCertificates(path, nodes, addresses);
  await ensureCas(pki.cas, nowMs);
  await rotateOnSchedule(certificates, { pki, wallMs: nowMs, findNextCa: createNextCa });
  await renewDue(certificates, nowMs);
  await ensureServiceAccountKey(pki);
}
