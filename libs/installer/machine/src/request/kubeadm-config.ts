// Translates a kubeadm configuration file (InitConfiguration, ClusterConfiguration and JoinConfiguration of
// kubeadm.k8s.io) into the equivalent flags. A field that is unknown, or that asks for something which Keelson would not
// do, is an error: many settings cannot be changed once the cluster exists.
import { AppError, isRecord, messageOf } from "@keelson/base";
import { parseYaml } from "@keelson/process/yaml";

type Fields = Readonly<Record<string, unknown>>;

export type KubeadmConfig = {
  /** By the names of the flags of `keelson init` and `keelson join`. */
  readonly flags: Readonly<Record<string, string>>;
  /** Documents for the other command, and paths of settings that need no counterpart here. */
  readonly ignored: readonly string[];
};

const kindsOf = { init: ["InitConfiguration", "ClusterConfiguration"], join: ["JoinConfiguration"] };

/** Returns the value of a flag, or undefined if the field has the wrong type or unknown fields. */
type Reader = (value: unknown) => string | undefined;

const text: Reader = (value) => (typeof value === "string" || typeof value === "number" ? String(value) : undefined);
const bool: Reader = (value) => (typeof value === "boolean" ? String(value) : undefined);
const list: Reader = (value) => listOf(value, text);
const taints: Reader = (value) => (Array.isArray(value) && value.length === 0 ? "none" : listOf(value, taint));

function taint(item: unknown): string | undefined {
  if (!isRecord(item)) return undefined;
  const { key, value = "", effect, ...unknown } = item;
  const parts = [key, value, effect].map(text);
  return parts.includes(undefined) || Object.keys(unknown).length > 0
    ? undefined
    : `${parts[0]}=${parts[1]}:${parts[2]}`;
}

/** Extra arguments of a component: a map up to v1beta3, and a list of names and values in later versions. */
function flagsOf(process: string): Reader {
  const flag: Reader = (item) => {
    if (!isRecord(item)) return undefined;
    const { name, value, ...unknown } = item;
    const given = text(value) ?? bool(value);
    const isValid = typeof name === "string" && given !== undefined && Object.keys(unknown).length === 0;
    return isValid ? `${process}.${name}=${given}` : undefined;
  };
  return (flags) =>
    listOf(isRecord(flags) ? Object.entries(flags).map(([name, value]) => ({ name, value })) : flags, flag);
}

function listOf(value: unknown, read: Reader): string | undefined {
  const items = Array.isArray(value) ? value.map(read) : undefined;
  return items === undefined || items.includes(undefined) ? undefined : items.join(",");
}

/** The flag that each path in a document maps to. */
const flagsByPath: Readonly<Record<string, Readonly<Record<string, readonly [flag: string, read: Reader]>>>> = {
  InitConfiguration: {
    "localAPIEndpoint.advertiseAddress": ["apiserver-advertise-address", text],
    "localAPIEndpoint.bindPort": ["apiserver-bind-port", text],
    "nodeRegistration.name": ["node-name", text],
    "nodeRegistration.criSocket": ["cri-socket", text],
    "nodeRegistration.taints": ["node-taints", taints],
    "nodeRegistration.kubeletExtraArgs": ["extra-args", flagsOf("kubelet")],
    "nodeRegistration.ignorePreflightErrors": ["ignore-preflight-errors", list],
    certificateKey: ["certificate-key", text],
    skipPhases: ["skip-phases", list],
    "bootstrapTokens.0.token": ["token", text],
    "bootstrapTokens.0.ttl": ["token-ttl", text],
  },
  ClusterConfiguration: {
    clusterName: ["cluster-name", text],
    controlPlaneEndpoint: ["control-plane-endpoint", text],
    "networking.podSubnet": ["pod-network-cidr", text],
    "networking.serviceSubnet": ["service-cidr", text],
    "networking.dnsDomain": ["service-dns-domain", text],
    "apiServer.certSANs": ["apiserver-cert-extra-sans", list],
    "apiServer.extraArgs": ["extra-args", flagsOf("apiserver")],
    "controllerManager.extraArgs": ["extra-args", flagsOf("controller-manager")],
    "scheduler.extraArgs": ["extra-args", flagsOf("scheduler")],
    "etcd.local.extraArgs": ["extra-args", flagsOf("store")],
  },
  JoinConfiguration: {
    "discovery.bootstrapToken.token": ["token", text],
    "discovery.bootstrapToken.apiServerEndpoint": ["endpoint", text],
    "discovery.bootstrapToken.caCertHashes": ["discovery-token-ca-cert-hash", list],
    "discovery.bootstrapToken.unsafeSkipCAVerification": ["discovery-token-unsafe-skip-ca-verification", bool],
    "discovery.tlsBootstrapToken": ["token", text],
    "controlPlane.certificateKey": ["certificate-key", text],
    "controlPlane.localAPIEndpoint.advertiseAddress": ["apiserver-advertise-address", text],
    "controlPlane.localAPIEndpoint.bindPort": ["apiserver-bind-port", text],
    "nodeRegistration.name": ["node-name", text],
    "nodeRegistration.criSocket": ["cri-socket", text],
    "nodeRegistration.taints": ["node-taints", taints],
    "nodeRegistration.kubeletExtraArgs": ["extra-args", flagsOf("kubelet")],
    "nodeRegistration.ignorePreflightErrors": ["ignore-preflight-errors", list],
    skipPhases: ["skip-phases", list],
  },
};

/** The images of kubeadm's static pods, and how long kubeadm waits. Keelson has no such pods. */
const needlessPaths: Readonly<Record<string, readonly string[]>> = {
  InitConfiguration: ["nodeRegistration.imagePullPolicy", "nodeRegistration.imagePullSerial", "timeouts"],
  ClusterConfiguration: [
    "kubernetesVersion",
    "imageRepository",
    "dns.imageRepository",
    "dns.imageTag",
    "etcd.local.imageRepository",
    "etcd.local.imageTag",
    "apiServer.timeoutForControlPlane",
  ],
  JoinConfiguration: [
    "nodeRegistration.imagePullPolicy",
    "nodeRegistration.imagePullSerial",
    "timeouts",
    "discovery.timeout",
  ],
};

/** Settings that cannot be chosen. They are accepted with the values that `kubeadm config print` writes into every file. */
const kubeadmDefaults: Readonly<Record<string, string>> = {
  "InitConfiguration.bootstrapTokens.0.groups": "system:bootstrappers:kubeadm:default-node-token",
  "InitConfiguration.bootstrapTokens.0.usages": "signing,authentication",
  "ClusterConfiguration.caCertificateValidityPeriod": "87600h0m0s",
  "ClusterConfiguration.certificateValidityPeriod": "8760h0m0s",
  "ClusterConfiguration.certificatesDir": "/etc/kubernetes/pki",
  "ClusterConfiguration.encryptionAlgorithm": "RSA-2048",
  "ClusterConfiguration.etcd.local.dataDir": "/var/lib/etcd",
  "JoinConfiguration.caCertPath": "/etc/kubernetes/pki/ca.crt",
};

const remedies: Readonly<Record<string, string>> = {
  "ClusterConfiguration.etcd.external": "the control planes run the store; keelson store import copies an etcd's data",
  "ClusterConfiguration.dns.disabled": "use --disable dns",
  "ClusterConfiguration.proxy.disabled": "use --disable proxy",
  KubeletConfiguration: "save it as a file of its own, and pass --extra-args kubelet.config=FILE",
  KubeProxyConfiguration: "save it as a file of its own, and pass --extra-args kube-proxy.config=FILE",
};

type Reading = { readonly flags: Record<string, string>; readonly ignored: string[]; readonly problems: string[] };

/** Throws AppError `machine.bad-config`, which names every field that is wrong. */
export function readKubeadmConfig(source: string, command: keyof typeof kindsOf): KubeadmConfig {
  const reading: Reading = { flags: {}, ignored: [], problems: [] };
  const { flags, ignored, problems } = reading;
  const seen = new Set<string>();
  for (const { kind: given, apiVersion, ...fields } of documentsOf(source)) {
    const kind = text(given) ?? "a document without kind";
    if (seen.has(kind)) problems.push(`there is more than one ${kind}`);
    seen.add(kind);
    if (!Object.hasOwn(flagsByPath, kind)) problems.push(unsupported(kind));
    else if (text(apiVersion)?.startsWith("kubeadm.k8s.io/") !== true)
      problems.push(`the apiVersion of ${kind} is not of kubeadm.k8s.io`);
    // As with kubeadm, one file can serve both commands.
    else if (!kindsOf[command].includes(kind)) ignored.push(kind);
    else for (const [path, value] of Object.entries(fields)) readField({ kind, path, value }, reading);
  }
  if (!kindsOf[command].some((kind) => seen.has(kind)))
    throw badConfig(`the file has no ${kindsOf[command].join(" or ")} of kubeadm.k8s.io`);
  if (problems.length > 0) throw badConfig(problems.join("; "));
  return { flags, ignored };
}

type Field = { readonly kind: string; readonly path: string; readonly value: unknown };

function readField({ kind, path, value }: Field, reading: Reading): void {
  const name = `${kind}.${path}`;
  const mapping = Object.entries(flagsByPath[kind] ?? {});
  const needless = needlessPaths[kind] ?? [];
  const [flag, read] = mapping.find(([at]) => at === path)?.[1] ?? [];
  const usual = kubeadmDefaults[name];
  const isUnset = value === null || value === "";
  const known = [
    ...[...mapping.map(([at]) => at), ...needless].map((at) => `${kind}.${at}`),
    ...Object.keys({ ...kubeadmDefaults, ...remedies }),
  ];
  if (flag !== undefined) {
    const given = isUnset ? "" : read?.(value);
    if (given === undefined) reading.problems.push(`${name} has the wrong type, or an unknown field`);
    else if (given !== "") add(reading.flags, flag, given);
  } else if (needless.includes(path)) reading.ignored.push(name);
  else if (usual !== undefined) {
    if (isUnset || (text(value) ?? list(value)) === usual) reading.ignored.push(name);
    else reading.problems.push(`${name} cannot be chosen: remove it`);
  } else if (known.some((other) => other.startsWith(`${name}.`))) {
    if (!isUnset && typeof value !== "object") reading.problems.push(`${name} has the wrong type`);
    else
      for (const [key, inner] of Object.entries(value ?? {}))
        readField({ kind, path: `${path}.${key}`, value: inner }, reading);
    // Without this, a control plane that lacks its certificate key would join as a worker.
    if (name === "JoinConfiguration.controlPlane" && !isUnset) add(reading.flags, "control-plane", "true");
  } else reading.problems.push(unsupported(name));
}

function unsupported(name: string): string {
  return Object.hasOwn(remedies, name)
    ? `${name} is not supported: ${remedies[name]}`
    : `${name} is unknown or not supported`;
}

/** Several settings may map to `extra-args`; their values are accumulated. */
function add(flags: Record<string, string>, name: string, value: string): void {
  const before = flags[name];
  flags[name] = name === "extra-args" && before !== undefined ? `${before},${value}` : value;
}

function* documentsOf(source: string): Generator<Fields> {
  let earlierLines = "";
  for (const part of source.replace(/^\uFEFF/, "").split(/^---[ \t]*(?:#.*)?\r?$/m)) {
    // With the lines before it, a message counts from the start of the file.
    const value = parseDocument(earlierLines + part);
    earlierLines += part.replace(/[^\n]/g, "");
    if (isRecord(value)) yield value;
    else if (value !== null && value !== "") throw badConfig("a document of the configuration file is not a mapping");
  }
}

function parseDocument(source: string): unknown {
  try {
    return parseYaml(source);
  } catch (error) {
    // The further lines of the message quote the file, which may hold a token.
    const [reason = ""] = messageOf(error).split("\n");
    throw badConfig(`the configuration file is not YAML: ${reason.replace(/:$/, "")}`);
  }
}

function badConfig(message: string): AppError {
  return new AppError("machine.bad-config", message);
}
