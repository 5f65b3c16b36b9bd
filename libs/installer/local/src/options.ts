// The options of `keelson up`, and their defaults. They are stored in the data directory on the first start, and reused
// on later starts.
import { resolve } from "node:path";
import { disableFlag, disableProblems } from "@keelson/components/disable";
import { historyFlags, historyOf, historyProblems, type HistorySettings } from "@keelson/components/history";
import type { ExtraArgs } from "@keelson/lifecycle";
import { flagsHelp, parseFlags, type FlagSpec } from "@keelson/process";
import { usualDataDir } from "@keelson/supervisor";
import { extraArgsOf } from "./extra-args.ts";
import type { IpFamilyName } from "./machines/machine-network.ts";
import { kubeletsMax } from "./node-processes.ts";

/** For data directories that have no stored value. */
const earliestHistoryMs = 86_400_000;

export const upFlags = {
  detach: { kind: "bool", default: false, help: "run in the background, and return when every component is ready" },
  "data-dir": { kind: "string", default: usualDataDir, help: "directory for all of the cluster's files" },
  "port-base": {
    kind: "int",
    default: 7400,
    min: 1024,
    max: 65_336,
    help: "first port to use; all ports are in the range N … N+199",
  },
  small: {
    kind: "bool",
    default: false,
    help: "one node and one of each component, without redundancy; a number that is given takes precedence",
  },
  "store-members": { kind: "int", default: 3, min: 1, max: 7, help: "number of store members" },
  "nats-servers": {
    kind: "int",
    default: 3,
    min: 0,
    max: 5,
    help: "number of NATS servers for the event log; 0 disables it",
  },
  apiservers: { kind: "int", default: 2, min: 1, max: 5, help: "number of API servers" },
  schedulers: { kind: "int", default: 2, min: 1, max: 5, help: "number of schedulers; one is the leader" },
  "scheduler-config": {
    kind: "string",
    default: undefined,
    help: "KubeSchedulerConfiguration file, read again at every start; empty returns to the default",
  },
  "extra-args": {
    kind: "list",
    default: [],
    help: "extra flags for components, as PROCESS.FLAG=VALUE, such as kubelet.max-pods=250; they are added to the stored ones",
  },
  "remove-extra-args": { kind: "list", default: [], help: "stored extra flags to remove, as PROCESS.FLAG" },
  "descheduler-interval": {
    kind: "duration",
    default: 0,
    help: "how often to evict pods that would be placed better; 0 turns the descheduler off",
  },
  "controller-managers": {
    kind: "int",
    default: 2,
    min: 1,
    max: 5,
    help: "number of controller managers; one is the leader",
  },
  nodes: {
    kind: "int",
    default: 3,
    min: 0,
    max: 10_000,
    help: `number of nodes; above ${kubeletsMax} they are simulated without kubelets, so there are no pod logs or exec`,
  },
  runtime: {
    kind: "string",
    default: undefined,
    env: "KEELSON_RUNTIME",
    oneOf: ["auto", "hollow", "containerd"],
    help: "container runtime of the nodes; hollow simulates containers, and so does auto where containerd cannot run. Without the flag, up asks before it simulates",
  },
  "install-packages": {
    kind: "bool",
    default: false,
    help: "as root, install missing programs with apt-get without asking",
  },
  "ip-families": {
    kind: "string",
    default: "IPv4",
    oneOf: ["IPv4", "IPv4,IPv6", "IPv6,IPv4"],
    help: "IP families of pods and Services, the primary one first; dual stack needs containerd",
  },
  "registry-mirror": {
    kind: "string",
    default: undefined,
    help: "URL of a registry mirror for all image pulls (containerd only); it is kept for later starts, and empty removes it",
  },
  "share-path": {
    kind: "list",
    default: [],
    help: "files or directories of this host that hostPath volumes on all nodes may read and write; they are added to the stored ones",
  },
  "unshare-path": { kind: "list", default: [], help: "stored shared paths to remove" },
  "cloud-provider": {
    kind: "string",
    default: "none",
    oneOf: ["none", "local", "external"],
    help: "local: run a cloud controller manager for this cluster's nodes; external: you run one",
  },
  disable: { ...disableFlag, help: `replaces the ${disableFlag.help}; empty turns all on again` },
  ...historyFlags,
  "insecure-store": { kind: "bool", default: false, help: "serve the store without TLS (for etcdctl experiments)" },
  "otlp-endpoint": {
    kind: "string",
    default: undefined,
    env: "OTEL_EXPORTER_OTLP_ENDPOINT",
    help: "export traces, metrics and logs to this OTLP/HTTP base URL",
  },
  json: { kind: "bool", default: false, help: "print one JSON object instead of text" },
} as const satisfies FlagSpec;

/** `hollow`: simulated containers. */
export type NodeRuntime = "hollow" | "containerd";

/** The options that define a cluster; stored in its data directory. */
export type ClusterOptions = {
  readonly portBase: number;
  readonly storeMembers: number;
  readonly natsServers: number;
  readonly apiservers: number;
  readonly schedulers: number;
  /** Absolute path of a KubeSchedulerConfiguration. */
  readonly schedulerConfig?: string | undefined;
  readonly extraArgs?: ExtraArgs | undefined;
  /** The registry for all image pulls, whichever registry the image name has. It is empty once it has been removed. */
  readonly registryMirror?: string | undefined;
  readonly deschedulerIntervalMs?: number | undefined;
  readonly controllerManagers: number;
  readonly nodes: number;
  readonly runtime: NodeRuntime;
  /** Number of this cluster's network on the machine; only with real containers. */
  readonly network?: number;
  /** The primary one first. Absent for IPv4 alone. */
  readonly ipFamilies?: readonly IpFamilyName[];
  /** How long old revisions are kept, in ms; 0 keeps all. Absent in directories of earlier versions. */
  readonly historyMs?: number | undefined;
  /** The size of each member's archive, and how long it keeps the earlier values of Secrets. 0 sets no limit. */
  readonly historyBytes?: number | undefined;
  readonly historySecretsMs?: number | undefined;
  /** Absolute paths of the host that are mounted on every node. Absent in directories of 0.8 and earlier. */
  readonly sharedPaths?: readonly string[] | undefined;
  /** For a cluster of 0.8 or earlier, whose volumes may have data anywhere on the host: nodes see all of it, copied on write. */
  readonly showsHostFiles?: boolean;
  /** The parts that `--disable` named. */
  readonly disabled?: readonly string[];
  /** Absent: none. */
  readonly cloudProvider?: "local" | "external";
  readonly insecureStore: boolean;
  /** True for a cluster made by `keelson fork`. */
  readonly isFork?: boolean;
  /** True for `keelson store up`: nothing but the store. */
  readonly storeOnly: boolean;
};

export function historySettingsOf(options: ClusterOptions): HistorySettings {
  const { historyMs = earliestHistoryMs, historyBytes, historySecretsMs } = options;
  return { historyMs, historyBytes, historySecretsMs };
}

export type UpRequest = {
  readonly cluster: ClusterOptions;
  readonly dataDir: string;
  readonly detach: boolean;
  readonly json: boolean;
  readonly otlpEndpoint: string | undefined;
  /** Whether real containers are wanted; `auto`: where the machine can. */
  readonly runtime?: "auto" | NodeRuntime | undefined;
  /** The stored flags to remove; their values do not count. */
  readonly removedExtraArgs?: ExtraArgs | undefined;
  readonly unsharedPaths?: readonly string[];
  /** The user has agreed to the installation of missing programs. */
  readonly installsPackages?: boolean;
  /** Names of the flags that were given. For an existing data directory they must match the stored values. */
  readonly given: ReadonlySet<string>;
};

export type UpParse =
  | { readonly ok: true; readonly request: UpRequest }
  | { readonly ok: false; readonly problems: readonly string[] };

export const upHelp = `keelson up: start a cluster on this machine

${flagsHelp(upFlags)}`;

/** The flags that `--small` sets to 1. */
const countFlags = [
  "store-members",
  "nats-servers",
  "apiservers",
  "schedulers",
  "controller-managers",
  "nodes",
] as const;

export function parseUp(argv: readonly string[], env: Readonly<Record<string, string | undefined>>): UpParse {
  const parsed = parseFlags(upFlags, { argv, env });
  if (!parsed.ok) return parsed;
  const implied = parsed.values.small ? countFlags.filter((flag) => !parsed.given.has(flag)) : [];
  const values = { ...parsed.values };
  for (const flag of implied) values[flag] = 1;
  const problems: string[] = parsed.positional.map((word) => `unexpected argument: ${word}`);
  const registryMirror = values["registry-mirror"];
  if (registryMirror && !/^https?:\/\/[^/\s"]+(\/[^\s"]*)?$/.test(registryMirror))
    problems.push(`--registry-mirror must be an http or https URL, not "${registryMirror}"`);
  const cloudProvider = values["cloud-provider"] as "none" | "local" | "external";
  if (cloudProvider !== "none" && values.nodes > kubeletsMax)
    problems.push(`--cloud-provider needs nodes with kubelets, of which there can be at most ${kubeletsMax}`);
  problems.push(...disableProblems(values.disable), ...historyProblems(values));
  const extraArgs = extraArgsOf(values["extra-args"], problems);
  if (parsed.given.has("extra-args") && values["extra-args"].length === 0)
    problems.push("--extra-args is empty; to remove a stored flag, use --remove-extra-args");
  const removed = values["remove-extra-args"].map((name) => `${name}=`);
  const removedExtraArgs = extraArgsOf(removed, problems);
  if (problems.length > 0) return { ok: false, problems };
  return {
    ok: true,
    request: {
      cluster: {
        portBase: values["port-base"],
        storeMembers: values["store-members"],
        natsServers: values["nats-servers"],
        apiservers: values.apiservers,
        schedulers: values.schedulers,
        extraArgs,
        sharedPaths: values["share-path"].map((path) => resolve(path)),
        registryMirror,
        deschedulerIntervalMs: values["descheduler-interval"],
        schedulerConfig: values["scheduler-config"] ? resolve(values["scheduler-config"]) : undefined,
        controllerManagers: values["controller-managers"],
        nodes: values.nodes,
        runtime: "hollow",
        ...(values["ip-families"] !== "IPv4" && { ipFamilies: values["ip-families"].split(",") as IpFamilyName[] }),
        ...historyOf(values),
        disabled: values.disable,
        ...(cloudProvider !== "none" && { cloudProvider }),
        insecureStore: values["insecure-store"],
        storeOnly: false,
      },
      dataDir: values["data-dir"],
      detach: values.detach,
      json: values.json,
      otlpEndpoint: values["otlp-endpoint"],
      runtime: (values.runtime ?? "auto") as UpRequest["runtime"],
      removedExtraArgs,
      unsharedPaths: values["unshare-path"].map((path) => resolve(path)),
      installsPackages: values["install-packages"],
      given: new Set([...parsed.given, ...implied]),
    },
  };
}

export const storeUpFlags = {
  members: { kind: "int", default: 3, min: 1, max: 7, help: "number of members" },
  "port-base": {
    kind: "int",
    default: 7400,
    min: 1024,
    max: 65_336,
    help: "first port to use; all ports are in the range N … N+199",
  },
  "data-dir": { kind: "string", default: usualDataDir, help: "directory for all of the store's files" },
  insecure: { kind: "bool", default: false, help: "serve without TLS" },
  detach: { kind: "bool", default: false, help: "run in the background, and return when every member is ready" },
  json: { kind: "bool", default: false, help: "print one JSON object instead of text" },
} as const satisfies FlagSpec;

export const storeUpHelp = `keelson store up: start only the store

${flagsHelp(storeUpFlags)}`;

export function parseStoreUp(argv: readonly string[], env: Readonly<Record<string, string | undefined>>): UpParse {
  const parsed = parseFlags(storeUpFlags, { argv, env });
  if (!parsed.ok) return parsed;
  const { values } = parsed;
  if (parsed.positional.length > 0)
    return { ok: false, problems: parsed.positional.map((word) => `unexpected argument: ${word}`) };
  return {
    ok: true,
    request: {
      cluster: {
        portBase: values["port-base"],
        storeMembers: values.members,
        natsServers: 0,
        apiservers: 0,
        schedulers: 0,
        controllerManagers: 0,
        nodes: 0,
        runtime: "hollow",
        insecureStore: values.insecure,
        storeOnly: true,
      },
      dataDir: values["data-dir"],
      detach: values.detach,
      json: values.json,
      otlpEndpoint: undefined,
      given: parsed.given,
    },
  };
}
