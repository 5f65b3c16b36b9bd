// Flags of keelson-kubelet, with upstream's names where they have the same meaning.
import { parseQuantity, quantityValue } from "@keelson/api";
import { nodeProxyAddressOf, nodeProxyFlags } from "@keelson/avoided-nodes";
import { messageOf } from "@keelson/base";
import {
  defaultThresholds,
  parseThresholds,
  sysctlPatternProblem,
  type CgroupDriver,
  type ShutdownPeriod,
  type Thresholds,
} from "@keelson/pods";
import { clientFlags, parseClientFlags } from "@keelson/control";
import { type ComponentDescription, flagsHelp, type FlagSpec, flagTexts, parseFlags } from "@keelson/process";
import { type ApiConfig, apiConfigOf, apiFlags } from "./api/flags.ts";
import { type ResourceConfig, resourceConfigOf, resourceFlags } from "./cgroups/flags.ts";
import { type ConfigFileResult, effectiveConfiguration, readKubeletConfiguration } from "./config-file.ts";
import {
  credentialProviderFlags,
  type CredentialProviderPaths,
  credentialProviderPathsOf,
  type ImageVerification,
  imageVerificationOf,
} from "./credential-providers/flags.ts";
import { type LogShippingConfig, logShippingFlags, logShippingOf } from "./logs/flags.ts";
import { shutdownFlags, shutdownPeriodsOf } from "./shutdown/flags.ts";
import { type UpkeepConfig, upkeepConfigOf, upkeepFlags } from "./upkeep/flags.ts";

const spec = {
  ...clientFlags,
  "bootstrap-kubeconfig": {
    kind: "string",
    default: undefined,
    help: "kubeconfig used to request a client certificate if --kubeconfig is missing or its certificate has expired",
  },
  config: {
    kind: "string",
    default: undefined,
    help: "KubeletConfiguration file (YAML); flags override its values",
  },
  "cert-dir": {
    kind: "string",
    default: "/var/lib/kubelet/pki",
    help: "directory for the certificates that the kubelet requests",
  },
  "rotate-certificates": { kind: "bool", default: false, help: "rotate the client certificate before it expires" },
  "rotate-server-certificates": {
    kind: "bool",
    default: false,
    help: "request and rotate the serving certificate of the kubelet API",
  },
  "hostname-override": { kind: "string", default: undefined, help: "name of the Node (default: the hostname)" },
  "node-name": { kind: "string", default: undefined, help: "same as --hostname-override" },
  "node-ip": {
    kind: "list",
    default: [],
    help: "IP addresses of the node; pods have the family of the first as their primary one",
  },
  "node-labels": { kind: "list", default: [], help: "labels to register with, name=value" },
  "register-with-taints": { kind: "list", default: [], help: "taints to register with, key=value:effect" },
  "register-schedulable": { kind: "bool", default: true, help: "register the node as schedulable" },
  "cloud-provider": {
    kind: "string",
    default: "",
    oneOf: ["", "external"],
    help: "external: a cloud controller manager initializes the Node and sets its addresses",
  },
  "provider-id": { kind: "string", default: undefined, help: "spec.providerID of the node" },
  "container-runtime-endpoint": {
    kind: "string",
    default: "unix:///run/containerd/containerd.sock",
    help: "CRI socket",
  },
  "image-service-endpoint": {
    kind: "string",
    default: undefined,
    help: "CRI socket of the image service, if it differs from the runtime's",
    deprecated: "the runtime's endpoint serves images too",
  },
  "pod-cidr": {
    kind: "string",
    default: undefined,
    help: "pod CIDR of this node, or one of each family; used unless the Node has spec.podCIDR",
  },
  "max-pods": { kind: "int", default: 110, min: 0, max: 5_000, help: "maximum number of pods on this node" },
  capacity: { kind: "list", default: [], help: "capacity to report instead of the machine's, e.g. cpu=4,memory=8Gi" },
  "node-status-update-frequency": {
    kind: "duration",
    default: 10_000,
    help: "how often the kubelet computes the node's status",
  },
  "node-lease-duration-seconds": {
    kind: "int",
    default: 40,
    min: 1,
    max: 3_600,
    help: "duration of the node's Lease, which is renewed at a quarter of it",
  },
  ...nodeProxyFlags,
  "cluster-dns": { kind: "list", default: [], help: "cluster DNS servers for pods" },
  "cluster-domain": { kind: "string", default: "cluster.local", help: "DNS domain of the cluster" },
  "resolv-conf": {
    kind: "string",
    default: "/etc/resolv.conf",
    help: "resolv.conf for pods that use the node's DNS settings",
  },
  "pod-logs-dir": { kind: "string", default: "/var/log/pods", help: "where container logs are written" },
  "cgroup-root": {
    kind: "string",
    default: "/",
    help: "root cgroup for pods, named according to the runtime's cgroup driver",
  },
  "cgroup-driver": {
    kind: "string",
    default: "cgroupfs",
    oneOf: ["cgroupfs", "systemd"],
    help: "cgroup driver, used if the runtime does not report one",
  },
  "pod-manifest-path": {
    kind: "string",
    default: undefined,
    help: "directory of static pod manifests, one pod per file; they run even without an API server",
  },
  "host-processes-file": {
    kind: "string",
    default: undefined,
    help: "the supervisor's processes.json; this node's processes in it are shown as mirror pods in kube-system",
  },
  "show-shared-processes": {
    kind: "bool",
    default: true,
    help: "also show the processes of --host-processes-file that belong to no node, such as the control plane",
  },
  "allowed-unsafe-sysctls": {
    kind: "list",
    default: [],
    help: "unsafe sysctls that pods may set, as names or as prefixes followed by *",
  },
  "seccomp-default": {
    kind: "bool",
    default: false,
    help: "give the seccomp profile RuntimeDefault to containers that have none",
  },
  "eviction-hard": {
    kind: "list",
    default: defaultThresholds.split(","),
    help: "thresholds that trigger node-pressure eviction, one pod at a time",
  },
  "eviction-pressure-transition-period": {
    kind: "duration",
    default: 300_000,
    help: "how long a pressure condition persists after its threshold was last crossed",
  },
  "image-gc-high-threshold": {
    kind: "int",
    default: 85,
    min: 0,
    max: 100,
    help: "percent of image disk usage above which unused images are garbage collected",
  },
  "image-gc-low-threshold": {
    kind: "int",
    default: 80,
    min: 0,
    max: 100,
    help: "percent of image disk usage that garbage collection frees down to",
  },
  "container-log-max-size": { kind: "string", default: "10Mi", help: "size at which a container's log is rotated" },
  "container-log-max-files": {
    kind: "int",
    default: 5,
    min: 2,
    max: 1_000,
    help: "maximum number of log files per container, including the active one",
  },
  "event-qps": { kind: "int", default: 50, min: 0, help: "Events written per second; 0 for no limit" },
  "event-burst": { kind: "int", default: 100, min: 0, help: "Events that may be written at once, beyond --event-qps" },
  ...apiFlags,
  ...upkeepFlags,
  ...logShippingFlags,
  ...credentialProviderFlags,
  ...resourceFlags,
  ...shutdownFlags,
  "root-dir": {
    kind: "string",
    default: "/var/lib/kubelet",
    help: "directory for the kubelet's files, such as pod volumes",
  },
  port: { kind: "int", default: 0, min: 0, max: 65_535, help: "port of the kubelet API; 0 picks a free port" },
  "healthz-port": {
    kind: "int",
    default: 10_248,
    min: 0,
    max: 65_535,
    help: "port of the local healthz endpoint; 0 disables it",
  },
  "healthz-bind-address": { kind: "string", default: "127.0.0.1", help: "address of --healthz-port" },
  "read-only-port": {
    kind: "int",
    default: 0,
    min: 0,
    max: 65_535,
    help: "read-only port that serves pods and stats without authentication or TLS; 0 disables it",
  },
  address: {
    kind: "string",
    default: "",
    help: "address of the kubelet API (default: the node's first address)",
  },
  "tls-cert-file": {
    kind: "string",
    default: undefined,
    help: "serving certificate of the kubelet API (default: the kubeconfig's certificate)",
  },
  "tls-private-key-file": { kind: "string", default: undefined, help: "private key of --tls-cert-file" },
  "client-ca-file": {
    kind: "string",
    default: undefined,
    help: "CA that verifies client certificates on the kubelet API (default: the kubeconfig's CA)",
  },
} as const satisfies FlagSpec;

export type Taint = { readonly key: string; readonly value?: string; readonly effect: string };

export type KubeletConfig = {
  readonly kubeconfigFile: string;
  readonly certificates: {
    readonly bootstrapKubeconfig: string | undefined;
    /** Without a trailing slash. */
    readonly folder: string;
    readonly renewsClient: boolean;
    readonly renewsServing: boolean;
  };
  /** Undefined: the host's name. */
  readonly nodeName: string | undefined;
  readonly nodeIps: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly unschedulable: boolean;
  readonly providerId: string | undefined;
  readonly hasCloudProvider: boolean;
  /** `unix:/path`. */
  readonly runtimeEndpoint: string;
  readonly podCidr: string | undefined;
  readonly podsMax: number;
  readonly capacity: Readonly<Record<string, string>>;
  readonly statusFrequencyMs: number;
  readonly leaseDurationSeconds: number;
  readonly nodeProxyAddress?: string | undefined;
  readonly clusterDns: readonly string[];
  readonly clusterDomain: string;
  readonly resolvConf: string;
  readonly podLogsDir: string;
  readonly rootDir: string;
  readonly allowedUnsafeSysctls: readonly string[];
  readonly thresholds: Thresholds;
  readonly pressureTransitionPeriodMs: number;
  /** Shares of the disk from 0 to 1. */
  readonly imageDisk: { readonly high: number; readonly low: number };
  readonly containerLogs: { readonly sizeBytesMax: number; readonly filesMax: number };
  readonly upkeep?: UpkeepConfig;
  readonly logShipping: LogShippingConfig;
  readonly credentialProviders?: CredentialProviderPaths | undefined;
  readonly imageVerification?: ImageVerification;
  readonly eventRate?: { readonly perSecond: number; readonly burst: number };
  readonly api: ApiConfig;
  readonly hasSeccompDefault: boolean;
  readonly resources?: ResourceConfig;
  /** Empty: no graceful node shutdown. */
  readonly shutdownPeriods?: readonly ShutdownPeriod[];
  readonly shutdownFile?: string | undefined;
  readonly manifestFolder: string | undefined;
  readonly hostProcessesFile?: string | undefined;
  readonly showsSharedProcesses?: boolean;
  /** Without a trailing slash; empty for the root cgroup. */
  readonly cgroupRoot: string;
  readonly cgroupDriver: CgroupDriver;
  /** Empty: the node's first address. */
  readonly address: string;
  readonly port: number;
  /** `host:port`; undefined: none. */
  readonly healthAddress: string | undefined;
  /** 0: none. */
  readonly readOnlyPort: number;
  readonly tls: {
    readonly certificateFile: string | undefined;
    readonly keyFile: string | undefined;
    readonly clientCaFile: string | undefined;
  };
};

export const kubeletHelp = `keelson-kubelet: runs the pods of one node through a container runtime (CRI v1).

${flagsHelp(spec)}`;

export type KubeletConfigResult =
  | {
      readonly ok: true;
      readonly config: KubeletConfig;
      readonly warnings: readonly string[];
      readonly description: ComponentDescription;
    }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses flags, environment variables and the --config file, and reports all problems together. */
export function parseKubeletConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
  readFile: (path: string) => string = () => "",
): KubeletConfigResult {
  const given = parseFlags(spec, { argv, env });
  if (!given.ok) return given;
  const file = fileSettings(given.values.config, readFile);
  if (file.problems.length > 0) return { ok: false, problems: file.problems };
  const flags = parseClientFlags(spec, { argv, env, file: file.settings });
  if (!flags.ok) return flags;
  const { values, kubeconfigFile, problems } = flags;
  const endpoint = values["container-runtime-endpoint"];
  if (!endpoint.startsWith("unix:") && !endpoint.startsWith("/"))
    problems.push(`--container-runtime-endpoint must be unix:///path, not "${endpoint}"`);
  const labels = pairs("node-labels", values["node-labels"], problems);
  const capacity = pairs("capacity", values.capacity, problems);
  const taints = values["register-with-taints"].map((text) => parseTaint(text, problems));
  if ((values["tls-cert-file"] === undefined) !== (values["tls-private-key-file"] === undefined))
    problems.push("--tls-cert-file and --tls-private-key-file must be set together");
  const thresholds = parseThresholds(values["eviction-hard"]);
  if (!thresholds.ok) problems.push(...thresholds.problems.map((problem) => `--eviction-hard: ${problem}`));
  for (const problem of values["allowed-unsafe-sysctls"].flatMap((pattern) => sysctlPatternProblem(pattern) ?? []))
    problems.push(`--allowed-unsafe-sysctls: ${problem}`);
  const upkeep = upkeepConfigOf(values, problems);
  const logShipping = logShippingOf(values, problems);
  const credentialProviders = credentialProviderPathsOf(values, problems);
  const imageVerification = imageVerificationOf(values, problems);
  const api = apiConfigOf(values, problems);
  const resources = resourceConfigOf(values, problems);
  const shutdownPeriods = shutdownPeriodsOf(values, problems);
  const nodeProxyAddress = nodeProxyAddressOf(values, problems);
  const logSize = parseQuantity(values["container-log-max-size"]);
  if (logSize === undefined) problems.push("--container-log-max-size must be a size such as 10Mi");
  if (values["image-gc-low-threshold"] >= values["image-gc-high-threshold"])
    problems.push("--image-gc-low-threshold must be below --image-gc-high-threshold");
  if (problems.length > 0 || kubeconfigFile === undefined || !thresholds.ok || logSize === undefined)
    return { ok: false, problems };
  const texts = flagTexts(spec, values);
  return {
    ok: true,
    description: {
      component: "kubelet",
      flags: texts,
      configz: { kubeletconfig: effectiveConfiguration(values, texts) },
    },
    warnings: [...flags.warnings, ...file.warnings],
    config: {
      kubeconfigFile,
      certificates: {
        bootstrapKubeconfig: values["bootstrap-kubeconfig"],
        folder: values["cert-dir"].replace(/(?<=.)\/+$/, ""),
        renewsClient: values["rotate-certificates"],
        renewsServing: values["rotate-server-certificates"],
      },
      nodeName: (values["node-name"] ?? values["hostname-override"])?.toLowerCase(),
      nodeIps: values["node-ip"],
      labels,
      taints,
      unschedulable: !values["register-schedulable"],
      hasCloudProvider: values["cloud-provider"] === "external",
      providerId: values["provider-id"],
      runtimeEndpoint: endpoint.startsWith("/") ? `unix:${endpoint}` : endpoint.replace(/^unix:\/\/(?=\/)/, "unix:"),
      podCidr: values["pod-cidr"],
      podsMax: values["max-pods"],
      capacity,
      statusFrequencyMs: values["node-status-update-frequency"],
      leaseDurationSeconds: values["node-lease-duration-seconds"],
      nodeProxyAddress,
      clusterDns: values["cluster-dns"],
      clusterDomain: values["cluster-domain"],
      resolvConf: values["resolv-conf"],
      podLogsDir: values["pod-logs-dir"],
      hostProcessesFile: values["host-processes-file"],
      showsSharedProcesses: values["show-shared-processes"],
      manifestFolder: values["pod-manifest-path"]?.replace(/(?<=.)\/+$/, ""),
      allowedUnsafeSysctls: values["allowed-unsafe-sysctls"],
      thresholds: thresholds.thresholds,
      pressureTransitionPeriodMs: values["eviction-pressure-transition-period"],
      imageDisk: { high: values["image-gc-high-threshold"] / 100, low: values["image-gc-low-threshold"] / 100 },
      containerLogs: { sizeBytesMax: quantityValue(logSize), filesMax: values["container-log-max-files"] },
      upkeep,
      // The log store would serve what the kubelet is told not to.
      logShipping: { ...logShipping, toStore: logShipping.toStore && api.isEnabled && api.hasDebuggingHandlers },
      credentialProviders,
      imageVerification,
      eventRate: { perSecond: values["event-qps"], burst: values["event-burst"] },
      api,
      hasSeccompDefault: values["seccomp-default"],
      resources,
      shutdownPeriods,
      shutdownFile: values["shutdown-file"],
      rootDir: values["root-dir"].replace(/(?<=.)\/+$/, ""),
      cgroupDriver: values["cgroup-driver"] as CgroupDriver,
      cgroupRoot: values["cgroup-root"].replace(/\/+$/, ""),
      address: values.address,
      port: values.port,
      healthAddress:
        values["healthz-port"] === 0 ? undefined : `${values["healthz-bind-address"]}:${values["healthz-port"]}`,
      readOnlyPort: values["read-only-port"],
      tls: {
        certificateFile: values["tls-cert-file"],
        keyFile: values["tls-private-key-file"],
        clientCaFile: values["client-ca-file"],
      },
    },
  };
}

function fileSettings(path: string | undefined, readFile: (path: string) => string): ConfigFileResult {
  if (path === undefined) return { settings: {}, warnings: [], problems: [] };
  try {
    const read = readKubeletConfiguration(readFile(path));
    return { ...read, problems: read.problems.map((problem) => `--config ${path}: ${problem}`) };
  } catch (error) {
    return { settings: {}, warnings: [], problems: [`--config: ${messageOf(error)}`] };
  }
}

function pairs(flag: string, items: readonly string[], problems: string[]): Readonly<Record<string, string>> {
  const out: Record<string, string> = {};
  for (const item of items) {
    const equals = item.indexOf("=");
    if (equals <= 0) problems.push(`--${flag} must be name=value, not "${item}"`);
    else out[item.slice(0, equals)] = item.slice(equals + 1);
  }
  return out;
}

function parseTaint(text: string, problems: string[]): Taint {
  const match = /^([^=:]+)(?:=([^:]*))?:(NoSchedule|PreferNoSchedule|NoExecute)$/.exec(text);
  if (match === null) {
    problems.push(`--register-with-taints must be key=value:effect, not "${text}"`);
    return { key: text, effect: "NoSchedule" };
  }
  const [, key = "", value, effect = ""] = match;
  return value === undefined || value === "" ? { key, effect } : { key, value, effect };
}
