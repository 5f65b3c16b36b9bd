// The certificates of one control-plane machine: what its servers show and its clients use.
import { type Held, heldInFiles, type LeafSubject, renewDue } from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import { isLoopback } from "../ports.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { firstAddress } from "../settings/subnets.ts";
import { authorityFiles, type AuthorityName } from "./authorities.ts";

type Leaf = LeafSubject & { readonly file: string; readonly authority: AuthorityName };

/** Machines of a test reach each other through loopback, and each one's front stands for all API servers. */
function loopbackMachines(address: string): readonly string[] {
  const network = address.slice(0, address.lastIndexOf("."));
  return Array.from({ length: 16 }, (_, i) => `${network}.${i + 1}`);
}

/** Addresses and names under which this machine is asked. */
function placesOf({ address, name }: MachineSettings): { readonly dnsNames: string[]; readonly addresses: string[] } {
  const loopback = isLoopback(address) ? loopbackMachines(address) : ["127.0.0.1", "::1"];
  return { dnsNames: [name, "localhost"], addresses: [...new Set([...loopback, address])] };
}

function leaves(settings: MachineSettings): readonly Leaf[] {
  const { name, cluster } = settings;
  const here = placesOf(settings);
  const extra = [...cluster.certSANs, ...endpointHost(cluster.controlPlaneEndpoint)];
  const isAddress = (text: string): boolean => /^[\d.]+$|:/.test(text);
  const service = ["kubernetes", "kubernetes.default", "kubernetes.default.svc"];
  return [
    {
      file: "apiserver",
      authority: "cluster",
      commonName: "kube-apiserver",
      usage: ["server"],
      dnsNames: [
        ...here.dnsNames,
        ...service,
        `kubernetes.default.svc.${cluster.dnsDomain}`,
        ...extra.filter((text) => !isAddress(text)),
      ],
      addresses: [...here.addresses, firstAddress(cluster.serviceSubnet), ...extra.filter(isAddress)],
    },
    {
      file: "apiserver-kubelet-client",
      authority: "cluster",
      commonName: "kube-apiserver-kubelet-client",
      organizations: ["system:masters"],
      usage: ["client"],
    },
    { file: "apiserver-etcd-client", authority: "store", commonName: "kube-apiserver-etcd-client", usage: ["client"] },
    { file: "etcd/server", authority: "store", commonName: name, usage: ["server", "client"], ...here },
    { file: "etcd/peer", authority: "store", commonName: peerCommonName, usage: ["server", "client"], ...here },
    { file: "etcd/healthcheck-client", authority: "store", commonName: "etcd-healthcheck-client", usage: ["client"] },
    { file: "front-proxy-client", authority: "front-proxy", commonName: "front-proxy-client", usage: ["client"] },
    { file: "nats/server", authority: "nats", commonName: name, usage: ["server", "client"], ...here },
    {
      file: "kubelet",
      authority: "cluster",
      commonName: `system:node:${name}`,
      organizations: ["system:nodes"],
      usage: ["server"],
      ...here,
    },
  ];
}

/** Only who is called this may be a member of the store. */
export const peerCommonName = "etcd-peer";

function endpointHost(endpoint: string | undefined): readonly string[] {
  return endpoint === undefined ? [] : [endpoint.replace(/:\d+$/, "").replace(/^\[|\]$/g, "")];
}

/** By the names of kubeadm: `etcd-server`. */
export function certificatesInFiles(files: MachineFiles, settings: MachineSettings): readonly Held[] {
  return leaves(settings).map(({ file, authority, ...subject }) =>
    heldInFiles(files.pki(file), {
      name: file.replace("/", "-"),
      subject,
      authority: authorityFiles(files, authority),
    }),
  );
}

/** Makes what is missing, due or for other addresses. Returns the names of what is new. */
export function ensureCertificates(
  files: MachineFiles,
  settings: MachineSettings,
  nowMs = Date.now(),
): Promise<readonly string[]> {
  return renewDue({ authorities: [], held: certificatesInFiles(files, settings) }, nowMs);
}
