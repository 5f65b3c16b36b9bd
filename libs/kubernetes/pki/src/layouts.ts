// The two file layouts of one PKI: kubeadm's, on machines, and that of a local cluster's data directory. All names here are stored.
import { must } from "@keelson/base";
import { type CaFiles, certificateInFiles, type ManagedCertificate } from "./certificates.ts";
import { type CaRole, type LeafInput, type LeafRole, leaves } from "./leaves.ts";

export type PkiLayout = {
  /** Files without their ending. Roles with the same file share a CA. */
  readonly cas: Readonly<Record<CaRole, { readonly file: string; readonly commonName: string }>>;
  /** Files without their ending; undefined where the layout has no such certificate. */
  readonly leaves: Readonly<Record<LeafRole, string | undefined>>;
  readonly serviceAccount: string;
  /** Tells the store's peers from its clients where one CA signs both. */
  readonly storePeerCommonName: string;
  /** The API server's identity towards the store. It may be a user in the store's authentication. */
  readonly storeClientCommonName: string;
  /** Default: the host's name. */
  readonly storeServerCommonName?: string;
};

const etcdCa = { file: "etcd/ca", commonName: "etcd-ca" };

export const kubeadmLayout: PkiLayout = {
  cas: {
    cluster: { file: "ca", commonName: "kubernetes" },
    store: etcdCa,
    "store-peer": etcdCa,
    "front-proxy": { file: "front-proxy-ca", commonName: "front-proxy-ca" },
    nats: { file: "nats/ca", commonName: "nats-ca" },
  },
  leaves: {
    apiserver: "apiserver",
    "kubelet-client": "apiserver-kubelet-client",
    "store-client": "apiserver-etcd-client",
    "store-server": "etcd/server",
    "store-peer": "etcd/peer",
    "store-healthcheck": "etcd/healthcheck-client",
    "front-proxy-client": "front-proxy-client",
    "nats-server": "nats/server",
    "kubelet-serving": "kubelet",
  },
  serviceAccount: "sa",
  storePeerCommonName: "etcd-peer",
  storeClientCommonName: "kube-apiserver-etcd-client",
};

export const dataDirLayout: PkiLayout = {
  cas: {
    cluster: { file: "cluster-ca", commonName: "keelson-cluster-ca" },
    store: { file: "store-ca", commonName: "keelson-store-ca" },
    "store-peer": { file: "store-peer-ca", commonName: "keelson-store-peer-ca" },
    nats: { file: "nats-ca", commonName: "keelson-nats-ca" },
    "front-proxy": { file: "front-proxy-ca", commonName: "keelson-front-proxy-ca" },
  },
  leaves: {
    apiserver: "apiserver",
    "kubelet-client": "apiserver-kubelet-client",
    "store-client": "store-client",
    "store-server": "store-server",
    "store-peer": "store-peer",
    "store-healthcheck": undefined,
    "front-proxy-client": "front-proxy-client",
    "nats-server": "nats-server",
    "kubelet-serving": undefined, // each node serves with its client certificate
  },
  serviceAccount: "service-account",
  storePeerCommonName: "keelson-store-peer",
  storeClientCommonName: "keelson-store-client",
  storeServerCommonName: "keelson-store",
};

/** The paths of a layout in one directory. */
export type PkiFiles = {
  readonly ca: (role: CaRole) => CaFiles;
  /** Each CA once. */
  readonly cas: readonly CaFiles[];
  readonly tls: (role: LeafRole) => { readonly certFile: string; readonly keyFile: string; readonly caFile: string };
  /** Every certificate that has files in this layout. */
  readonly certificates: (input: LeafInput) => readonly ManagedCertificate[];
  readonly serviceAccount: { readonly publicFile: string; readonly keyFile: string };
  /** Exists while a rotation on demand is under way. */
  readonly rotationFile: string;
  readonly steadyTimeFile: string;
};

/** `path` maps a name such as `etcd/ca.crt` to its file. */
export function pkiFiles(layout: PkiLayout, path: (name: string) => string): PkiFiles {
  const ca = (role: CaRole): CaFiles => {
    const { file, commonName } = layout.cas[role];
    return { name: nameOf(file), commonName, certificateFile: path(`${file}.crt`), keyFile: path(`${file}.key`) };
  };
  const all = (Object.keys(layout.cas) as CaRole[]).map(ca);
  return {
    ca,
    cas: [...new Map(all.map((one) => [one.name, one])).values()],
    tls: (role) => {
      const file = must(layout.leaves[role], "the layout has this certificate");
      const caFile = ca(leaves[role].ca).certificateFile;
      return { certFile: path(`${file}.crt`), keyFile: path(`${file}.key`), caFile };
    },
    certificates: (input) =>
      (Object.keys(leaves) as LeafRole[]).flatMap((role) => {
        const file = layout.leaves[role];
        if (file === undefined) return [];
        const subject = leaves[role].subject(input, layout);
        return certificateInFiles(path(file), { name: nameOf(file), subject, authority: ca(leaves[role].ca) });
      }),
    serviceAccount: { publicFile: path(`${layout.serviceAccount}.pub`), keyFile: path(`${layout.serviceAccount}.key`) },
    rotationFile: path("rotation.json"),
    steadyTimeFile: path("steady-time.json"),
  };
}

/** `etcd/ca` is called `etcd-ca`, as in kubeadm. */
function nameOf(file: string): string {
  return file.replace("/", "-");
}
