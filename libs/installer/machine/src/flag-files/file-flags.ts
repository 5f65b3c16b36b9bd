// The flags whose values are files that a process reads, and the fields in those files that name further ones. To have
// the file of a new flag carried by `join`, `reconfigure` and backups, add it here.
import type { ExtraArgs, MachineRole } from "../settings/machine-settings.ts";

/** How a flag, or a field of a file, names a file. */
export type FileRule = {
  /** The file identifies one machine, or describes it. It is copied only to a machine that has none, and never compared. */
  readonly mayDiffer?: true;
  /** The fields of the file that name further files, as paths through its YAML. A list stands for each of its items. */
  readonly fields?: Readonly<Record<string, FileRule>>;
  /** Finds the paths in a value that is more than one path. */
  readonly pathsIn?: (value: string) => readonly string[];
};

export const encryptionFlag = "apiserver.encryption-provider-config";

const shared: FileRule = {};
const perMachine: FileRule = { mayDiffer: true };
const kubeconfig: FileRule = {
  fields: {
    "clusters.cluster.certificate-authority": shared,
    "users.user.client-certificate": perMachine,
    "users.user.client-key": perMachine,
    "users.user.tokenFile": perMachine,
  },
};
const ownKubeconfig: FileRule = { ...kubeconfig, mayDiffer: true };

function each(rule: FileRule, ...flags: readonly string[]): Readonly<Record<string, FileRule>> {
  return Object.fromEntries(flags.map((flag) => [flag, rule]));
}

const proxyTls = "egressSelections.connection.transport.tcp.tlsConfig";
const signers = ["", "kube-apiserver-client-", "kubelet-client-", "kubelet-serving-", "legacy-unknown-"];
const ofEventLog = {
  ...each(shared, "event-log-ca-file", "event-log-nkey-seed-file", "event-log-creds-file"),
  ...each(perMachine, "event-log-cert-file", "event-log-key-file"),
};

/** The rules by process and flag. */
export const fileFlags: Readonly<Record<string, Readonly<Record<string, FileRule>>>> = {
  apiserver: {
    ...ofEventLog,
    ...each(shared, "encryption-provider-config", "audit-policy-file", "authentication-config", "token-auth-file"),
    ...each(shared, "oidc-ca-file", "client-ca-file", "requestheader-client-ca-file", "kubelet-certificate-authority"),
    ...each(shared, "etcd-cafile", "log-store-ca-file", "log-store-nkey-seed-file", "service-account-signing-key-file"),
    ...each(perMachine, "tls-cert-file", "tls-private-key-file", "etcd-certfile", "etcd-keyfile"),
    ...each(perMachine, "kubelet-client-certificate", "kubelet-client-key"),
    ...each(perMachine, "proxy-client-cert-file", "proxy-client-key-file"),
    ...each(kubeconfig, "audit-webhook-config-file", "authentication-token-webhook-config-file"),
    "authorization-webhook-config-file": kubeconfig,
    "authorization-config": { fields: { "authorizers.webhook.connectionInfo.kubeConfigFile": kubeconfig } },
    "admission-control-config-file": { fields: { "plugins.path": shared } },
    "egress-selector-config-file": {
      fields: {
        [`${proxyTls}.caBundle`]: shared,
        ...each(perMachine, `${proxyTls}.clientCert`, `${proxyTls}.clientKey`),
      },
    },
    "service-account-key-file": { pathsIn: (value) => value.split(",") },
  },
  "controller-manager": {
    ...ofEventLog,
    ...each(shared, ...signers.flatMap((one) => [`cluster-signing-${one}cert-file`, `cluster-signing-${one}key-file`])),
    "root-ca-file": shared,
    kubeconfig: ownKubeconfig,
  },
  scheduler: {
    ...ofEventLog,
    config: {
      fields: {
        "clientConnection.kubeconfig": ownKubeconfig,
        "extenders.tlsConfig.caFile": shared,
        ...each(perMachine, "extenders.tlsConfig.certFile", "extenders.tlsConfig.keyFile"),
      },
    },
    kubeconfig: ownKubeconfig,
  },
  ingress: { ...each(perMachine, "default-tls-cert-file", "default-tls-private-key-file"), kubeconfig: ownKubeconfig },
  store: {
    ...ofEventLog,
    ...each(shared, "trusted-ca-file", "peer-trusted-ca-file", "client-crl-file", "peer-crl-file"),
    ...each(perMachine, "cert-file", "key-file", "peer-cert-file", "peer-key-file", "config-file"),
    ...each(perMachine, "peer-client-cert-file", "peer-client-key-file"),
    "auth-token": { pathsIn: (value) => value.match(/(?<=(?:priv|pub)-key=)[^,]+/g) ?? [] },
  },
  // The flags of these are set for each machine, so only `keelson reconfigure --all` carries their files. Their keys stay.
  kubelet: each(perMachine, "config", "image-credential-provider-config"),
  "kube-proxy": { config: perMachine },
};

const processesByRole: Readonly<Record<MachineRole, readonly string[]>> = {
  "control-plane": Object.keys(fileFlags),
  store: ["store"],
  worker: ["kubelet", "kube-proxy"],
};

/** `flag` is such as `apiserver.oidc-ca-file`. */
export function valueOfFlag(extraArgs: ExtraArgs | undefined, flag: string): string | undefined {
  const [process = "", name = ""] = flag.split(".");
  return extraArgs?.[process]?.[name];
}

/** Tells whether a machine runs the process of a flag such as `apiserver.oidc-ca-file`. No other machine gets its files. */
export function isFlagOfRole(flag: string, role: MachineRole): boolean {
  return processesByRole[role].some((process) => flag.startsWith(`${process}.`));
}
