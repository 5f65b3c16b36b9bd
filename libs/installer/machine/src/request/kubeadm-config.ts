// Translates a kubeadm configuration file (InitConfiguration, ClusterConfiguration and JoinConfiguration of
// kubeadm.k8s.io) into the equivalent flags. Settings that have no effect here are listed, so that none is ignored
// silently.
import { AppError } from "@keelson/base";
import { parseYaml } from "@keelson/process/yaml";

type Fields = Readonly<Record<string, unknown>>;

type Named = { readonly name: string; readonly value: string };

type Taint = { readonly key: string; readonly value?: string; readonly effect: string };

export type KubeadmConfig = {
  /** By the names of the flags of `keelson init` and `keelson join`. */
  readonly flags: Readonly<Record<string, string>>;
  /** Paths of settings that have no effect here. */
  readonly ignored: readonly string[];
};

type Reader = (value: unknown) => string | undefined;

const text: Reader = (value) => (typeof value === "string" || typeof value === "number" ? String(value) : undefined);
const list: Reader = (value) => (Array.isArray(value) ? value.map(String).join(",") : undefined);
const taints: Reader = (value) => {
  if (!Array.isArray(value)) return undefined;
  if (value.length === 0) return "none";
  return (value as Taint[]).map(({ key, value: own = "", effect }) => `${key}=${own}:${effect}`).join(",");
};

/** Extra arguments of a component: a map up to v1beta3, and a list of names and values in later versions. */
function flagsOf(process: string): Reader {
  return (value) => {
    if (typeof value !== "object" || value === null) return undefined;
    const pairs = Array.isArray(value)
      ? (value as Named[]).map(({ name, value: own }) => [name, own] as const)
      : Object.entries(value as Readonly<Record<string, string>>);
    return pairs.map(([name, own]) => `${process}.${name}=${own}`).join(",");
  };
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
    "discovery.bootstrapToken.unsafeSkipCAVerification": [
      "discovery-token-unsafe-skip-ca-verification",
      (v) => String(v),
    ],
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

/** Throws AppError `machine.bad-config` unless `source` is a kubeadm configuration. */
export function readKubeadmConfig(source: string): KubeadmConfig {
  const flags: Record<string, string> = {};
  const ignored: string[] = [];
  let known = 0;
  for (const part of source.replace(/^\uFEFF/, "").split(/^---[ \t]*(?:#.*)?\r?$/m)) {
    const document = parseDocument(part);
    if (document === undefined) continue;
    const [kind, apiVersion] = [text(document["kind"]) ?? "", text(document["apiVersion"]) ?? ""];
    const meaning = flagsByPath[kind];
    if (meaning === undefined || !apiVersion.startsWith("kubeadm.k8s.io/")) {
      ignored.push(`${kind || "a document without kind"} (${apiVersion || "no apiVersion"})`);
      continue;
    }
    known++;
    for (const [path, value] of leavesOf(document, "")) {
      if (path === "kind" || path === "apiVersion" || value === null || value === "") continue;
      const found = Object.entries(meaning).find(([at]) => path === at || path.startsWith(`${at}.`));
      const whole = found === undefined ? undefined : found[1][1](at(document, found[0]));
      if (found === undefined || whole === undefined) ignored.push(`${kind}.${path}`);
      else add(flags, found[1][0], whole);
    }
  }
  if (known === 0)
    throw new AppError(
      "machine.bad-config",
      "the file has no InitConfiguration, ClusterConfiguration or JoinConfiguration of kubeadm.k8s.io",
    );
  return { flags, ignored: [...new Set(ignored)] };
}

/** Several settings may map to the same flag; their values are accumulated. */
function add(flags: Record<string, string>, name: string, value: string): void {
  const before = flags[name];
  if (name !== "extra-args" || before === undefined) flags[name] = value;
  else if (!`,${before},`.includes(`,${value},`)) flags[name] = `${before},${value}`;
}

function parseDocument(source: string): Fields | undefined {
  let value: unknown;
  try {
    value = parseYaml(source);
  } catch (error) {
    throw new AppError("machine.bad-config", "the configuration file is not YAML", { cause: error });
  }
  if (value === null || value === undefined || value === "") return undefined;
  if (typeof value === "object" && !Array.isArray(value)) return value as Fields;
  throw new AppError("machine.bad-config", "a document of the configuration file is not a mapping");
}

function* leavesOf(value: unknown, path: string): Generator<readonly [string, unknown]> {
  if (typeof value !== "object" || value === null || Object.keys(value).length === 0) {
    yield [path, value];
    return;
  }
  for (const [key, inner] of Object.entries(value)) yield* leavesOf(inner, path === "" ? key : `${path}.${key}`);
}

function at(document: unknown, path: string): unknown {
  return path.split(".").reduce<unknown>((value, key) => (value as Fields | undefined)?.[key], document);
}
