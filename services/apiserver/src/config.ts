// Flags of keelson-apiserver: upstream's names where the meaning is the same, plus the event log's. flags/unsupported.ts
// has the rest of upstream's, and unknown flags are errors.
import { ipFamily } from "@keelson/api";
import { nodeProxyAddressOf, nodeProxyFlags } from "@keelson/avoided-nodes";
import type { ClientTls, TlsMaterial } from "@keelson/ports";
import {
  type ComponentDescription,
  type EventLogAccess,
  eventLogAccessOf,
  eventLogFlags,
  flagsHelp,
  type FlagSpec,
  flagTexts,
  parseFlags,
} from "@keelson/process";
import {
  type AdmissionConfig,
  admissionConfigOf,
  admissionFlags,
  defaultTolerationFlags,
  defaultTolerationsOf,
} from "./admission/flags.ts";
import type { DefaultTolerations } from "./admission/pod-defaults.ts";
import { type AggregationConfig, aggregationConfigOf, aggregationFlags } from "./aggregation/flags.ts";
import { kubernetesIp, type ServiceRanges, parseServiceRanges } from "./allocation/ip-range.ts";
import { type AuditConfig, auditConfigOf, auditFlags } from "./audit/flags.ts";
import type { AuthorizationMode } from "./auth/authorization-config.ts";
import { type AuthConfig, authConfigOf, authFlags } from "./auth/flags.ts";
import { parseRuntimeConfig, type RuntimeConfig, withoutResources } from "./catalog/runtime-config.ts";
import type { EncryptionFlags } from "./encryption/reloading-transformer.ts";
import { type FairnessConfig, fairnessConfigOf, fairnessFlags } from "./fairness/flags.ts";
import { parseFeatureGates, resourcesBehind } from "./flags/feature-gates.ts";
import { fromPflag } from "./flags/pflag.ts";
import { parsePorts } from "./flags/port-range.ts";
import { checkServiceAccountFlags, serviceAccountFlags } from "./flags/service-accounts.ts";
import { type ServingConfig, servingConfigOf, servingFlags } from "./flags/serving.ts";
import { reportUnsupported, unsupportedFlags } from "./flags/unsupported.ts";
import { historyFlags } from "./history/flags.ts";
import { eventTtlSeconds, tokenSecondsMax } from "./limits.ts";
import { type LogStoreConfig, logStoreFlags, logStoreOf } from "./logs/flags.ts";
import { type MonitoringConfig, monitoringConfigOf, monitoringFlags } from "./monitoring/flags.ts";
import { requestFlags, type RequestSettings, requestSettingsOf } from "./request/settings.ts";
import type { TlsFiles } from "./tls-files.ts";

const modes: readonly string[] = ["AlwaysAllow", "AlwaysDeny", "Node", "RBAC", "Webhook"];

const spec = {
  "etcd-servers": {
    kind: "list",
    default: [],
    help: "store endpoints as http(s)://host:port; a host name may resolve to several addresses, and srv://domain uses SRV records",
  },
  "etcd-cafile": { kind: "string", default: undefined, help: "CA that verifies the store's certificates" },
  "etcd-certfile": { kind: "string", default: undefined, help: "client certificate for the store" },
  "etcd-keyfile": { kind: "string", default: undefined, help: "private key of the client certificate for the store" },
  "etcd-prefix": {
    kind: "string",
    default: "/registry",
    oneOf: ["/registry"],
    help: "key prefix of all objects in the store",
  },
  "etcd-auto-sync-interval": {
    kind: "duration",
    default: 0,
    help: "interval for adding the client URLs of the store's members to --etcd-servers; 0 disables it",
  },
  "etcd-compaction-interval": {
    kind: "duration",
    default: 300_000,
    help: "interval between compactions of the store; 0 leaves compaction to the store (keelson-store --auto-compaction-retention)",
  },
  ...historyFlags,
  "bind-address": { kind: "string", default: "0.0.0.0", help: "address to listen on" },
  "extra-bind-addresses": {
    kind: "list",
    default: [],
    help: "additional addresses to listen on, with the same port",
  },
  "advertise-address": {
    kind: "string",
    default: undefined,
    help: "address advertised to clients in the cluster; defaults to the bind address",
  },
  "secondary-advertise-address": {
    kind: "string",
    default: undefined,
    help: "IPv4 address of a server whose --advertise-address is IPv6; machines learn it from an annotation of the endpoints",
  },
  "secure-port": { kind: "int", default: 6443, min: 0, max: 65_535, help: "HTTPS port" },
  "tls-cert-file": { kind: "string", default: undefined, help: "serving certificate" },
  "tls-private-key-file": { kind: "string", default: undefined, help: "private key of the serving certificate" },
  "cert-dir": {
    kind: "string",
    default: undefined,
    help: "without --tls-cert-file: directory with apiserver.crt and apiserver.key, which are self-signed if both are missing",
  },
  "client-ca-file": { kind: "string", default: undefined, help: "CA that client certificates are verified against" },
  "token-auth-file": {
    kind: "string",
    default: undefined,
    help: 'static bearer tokens: token,user,uid,"group1,group2"',
  },
  ...serviceAccountFlags,
  "authorization-mode": {
    kind: "list",
    default: ["AlwaysAllow"],
    help: `ordered list of authorizers, from: ${modes.join(", ")}`,
  },
  ...admissionFlags,
  "encryption-provider-config": {
    kind: "string",
    default: undefined,
    help: "EncryptionConfiguration file for encryption at rest",
  },
  "encryption-provider-config-automatic-reload": {
    kind: "bool",
    default: false,
    help: "reload --encryption-provider-config when the file changes",
  },
  "default-encryption-config": {
    kind: "string",
    default: undefined,
    help: "EncryptionConfiguration file for Secrets that only decrypts if --encryption-provider-config covers them; it may appear or change at any time",
  },
  "egress-selector-config-file": {
    kind: "string",
    default: undefined,
    help: "EgressSelectorConfiguration file with HTTP CONNECT proxies for the cluster and the control plane",
  },
  "service-cluster-ip-range": {
    kind: "string",
    default: "10.96.0.0/16",
    help: "CIDR from which Service cluster IPs are allocated; for dual stack one of each family, the primary one first",
  },
  "service-node-port-range": {
    kind: "string",
    default: "30000-32767",
    help: "port range from which Service node ports are allocated",
  },
  "kubelet-certificate-authority": {
    kind: "string",
    default: undefined,
    help: "CA that verifies kubelet serving certificates; if unset, they are not verified",
  },
  "kubelet-client-certificate": { kind: "string", default: undefined, help: "client certificate for kubelets" },
  "kubelet-client-key": {
    kind: "string",
    default: undefined,
    help: "private key of the client certificate for kubelets",
  },
  ...eventLogFlags("NATS servers of the event log; if unset, changes are read from the store's watch"),
  ...logStoreFlags,
  ...nodeProxyFlags,
  ...defaultTolerationFlags,
  "allow-privileged": { kind: "bool", default: true, help: "allow privileged containers in pods and pod templates" },
  "anonymous-auth": {
    kind: "bool",
    default: true,
    help: "treat requests without credentials as system:anonymous; if false, reject them with 401",
  },
  "event-ttl": {
    kind: "duration",
    default: eventTtlSeconds * 1000,
    help: "how long Events are kept; 0 keeps them for ever",
  },
  ...requestFlags,
  ...servingFlags,
  ...unsupportedFlags,
  ...aggregationFlags,
  ...auditFlags,
  ...authFlags,
  ...fairnessFlags,
  ...monitoringFlags,
  "image-archive-dir": {
    kind: "string",
    default: undefined,
    help: "directory whose files DIGEST.tar are served at /image-archives/DIGEST",
  },
  "storage-backend": { kind: "string", default: "etcd3", oneOf: ["etcd3"], help: "accepted for compatibility" },
  "feature-gates": {
    kind: "list",
    default: [],
    help: "NAME=true|false; a setting without an effect is logged as a warning",
  },
  "local-path-storage-class": {
    kind: "bool",
    default: true,
    help: "create the default StorageClass local-path in a new cluster; false deletes it",
  },
  "runtime-config": {
    kind: "list",
    default: [],
    help: "built-in APIs to turn off or on, such as batch/v1=false, apps/v1/daemonsets=false or api/beta=false",
  },
} as const satisfies FlagSpec;

export type ApiserverConfig = {
  readonly store: {
    readonly endpoints: readonly string[];
    readonly tls: TlsFiles;
    /** 0: the store compacts itself. */
    readonly compactionIntervalMs: number;
    /** 0: only `endpoints` are used. */
    readonly autoSyncIntervalMs: number;
  };
  /** `host:port`. */
  readonly listenAddress: string;
  /** Additional listen addresses, also `host:port`. */
  readonly extraListenAddresses: readonly string[];
  /** The advertised `host:port`. */
  readonly advertiseAddress: string;
  readonly secondaryAdvertiseAddress?: string | undefined;
  readonly serving: TlsFiles;
  /** Set if `serving` is in --cert-dir: the addresses and names of a certificate that is generated there. */
  readonly selfSignedHosts?: readonly string[] | undefined;
  readonly tokenAuthFile: string | undefined;
  readonly anonymousAuth: boolean;
  readonly issuers: readonly string[];
  readonly issuerKeyFiles: readonly string[];
  readonly signingKeyFile: string | undefined;
  readonly signingEndpoint?: string | undefined;
  readonly egressFile?: string | undefined;
  readonly jwksUri: string | undefined;
  readonly apiAudiences: readonly string[];
  readonly authorizationModes: readonly AuthorizationMode[];
  readonly admission: AdmissionConfig;
  readonly requests: RequestSettings;
  readonly protocols: ServingConfig;
  /** 0: Events do not expire. */
  readonly eventTtlSeconds: number;
  readonly tokenSecondsMax: number;
  readonly allowPrivileged: boolean;
  readonly runtimeConfig: RuntimeConfig;
  readonly historyIndexBytes: number;
  readonly hasLocalPathClass: boolean;
  /** Neither creates nor deletes that class. No flag sets it. */
  readonly leavesStorageClasses?: boolean;
  /** A pod that is deleted at once first gets its deletionTimestamp in a write of its own, as upstream. No flag sets it. */
  readonly marksPodsFirst?: boolean;
  /** Builds the OpenAPI documents for their first request, and not at the start. No flag sets it. */
  readonly defersOpenApi?: boolean;
  /** The feature gate APIServerIdentity. */
  readonly holdsLease?: boolean;
  readonly auth: AuthConfig;
  readonly audit: AuditConfig;
  readonly encryption: EncryptionFlags;
  readonly fairness: FairnessConfig;
  readonly serviceIpRanges: ServiceRanges;
  readonly nodePorts: { readonly from: number; readonly to: number };
  readonly aggregation: AggregationConfig;
  /** Read from the files in `aggregation` by the entry point. Its `ca` is the front-proxy CA. */
  readonly frontProxyTls: Partial<TlsMaterial> | undefined;
  readonly imageArchiveDir: string | undefined;
  readonly monitoring: MonitoringConfig;
  readonly kubeletTlsFiles: TlsFiles;
  /** Read from `kubeletTlsFiles` by the entry point. */
  readonly kubeletTls: ClientTls | undefined;
  readonly defaultTolerations: DefaultTolerations;
  readonly logStore: LogStoreConfig;
  readonly nodeProxyAddress?: string | undefined;
  readonly eventLog: EventLogAccess;
};

export const apiserverHelp = `keelson-apiserver: the Kubernetes API over an etcd v3 store.

${flagsHelp(spec)}`;

export type ApiserverConfigResult =
  | {
      readonly ok: true;
      readonly config: ApiserverConfig;
      readonly warnings: readonly string[];
      readonly description: ComponentDescription;
    }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses the command line and reports all problems together. */
export function parseApiserverConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
): ApiserverConfigResult {
  const parsed = parseFlags(spec, { argv: fromPflag(spec, argv), env });
  if (!parsed.ok) return parsed;
  const { values } = parsed;
  const problems: string[] = parsed.positional.map((word) => `unexpected argument: ${word}`);
  if (values["etcd-servers"].length === 0) problems.push("--etcd-servers must be specified");
  if ((values["tls-cert-file"] === undefined) !== (values["tls-private-key-file"] === undefined)) {
    problems.push("--tls-cert-file and --tls-private-key-file must be specified together");
  }
  if (values["tls-cert-file"] === undefined && !values["cert-dir"])
    problems.push("--tls-cert-file and --tls-private-key-file must be specified, or --cert-dir");
  for (const mode of values["authorization-mode"]) {
    if (!modes.includes(mode))
      problems.push(`--authorization-mode: unknown mode ${JSON.stringify(mode)}; valid modes are ${modes.join(", ")}`);
  }
  const range = parseServiceRanges(values["service-cluster-ip-range"]);
  if (range === undefined)
    problems.push(
      `--service-cluster-ip-range must be an IPv4 range of prefix length 8 to 29, an IPv6 range of 48 to 125, or one of each, not "${values["service-cluster-ip-range"]}"`,
    );
  else checkAdvertised(values, range, problems);
  aggregationConfigOf(values, problems);
  monitoringConfigOf(values, problems);
  const ports = parsePorts(values["service-node-port-range"]);
  if (ports === undefined)
    problems.push(`--service-node-port-range must be FROM-TO, not "${values["service-node-port-range"]}"`);
  const audit = auditConfigOf(values, problems);
  logStoreOf(values, problems);
  nodeProxyAddressOf(values, problems);
  const given = { modes: values["authorization-mode"], isModeGiven: parsed.given.has("authorization-mode") };
  const auth = authConfigOf(values, given, problems);
  const findings = { problems, warnings: [...parsed.warnings] };
  reportUnsupported(parsed, findings);
  const disabledGates = parseFeatureGates(values["feature-gates"], findings);
  const checked = {
    audit,
    auth,
    runtimeConfig: withoutResources(
      parseRuntimeConfig(values["runtime-config"], findings),
      resourcesBehind(disabledGates),
    ),
    admission: admissionConfigOf(values, disabledGates, findings),
    requests: requestSettingsOf(values, disabledGates, problems),
    protocols: servingConfigOf(values, findings),
    holdsLease: !disabledGates.has("APIServerIdentity"),
  };
  if (parsed.given.has("anonymous-auth") && values["anonymous-auth"] && allowsAll(values))
    findings.warnings.push("--anonymous-auth has no effect with AlwaysAllow, which would give everyone full access");
  checkServiceAccountFlags(values, problems);
  if (problems.length > 0 || range === undefined || ports === undefined) return { ok: false, problems };
  const description = { component: "apiserver", flags: flagTexts(spec, values) };
  return {
    ok: true,
    config: { ...configOf(values, range, ports), ...checked },
    warnings: findings.warnings,
    description,
  };
}

type Values = Extract<ReturnType<typeof parseFlags<typeof spec>>, { ok: true }>["values"];

function configOf(
  values: Values,
  ranges: ServiceRanges,
  nodePorts: { from: number; to: number },
): Omit<ApiserverConfig, "admission" | "audit" | "auth" | "protocols" | "requests" | "runtimeConfig"> {
  const port = values["secure-port"];
  const host = values["bind-address"];
  const secondary = values["secondary-advertise-address"];
  return {
    store: {
      endpoints: values["etcd-servers"],
      tls: { certificate: values["etcd-certfile"], key: values["etcd-keyfile"], ca: values["etcd-cafile"] },
      compactionIntervalMs: values["etcd-compaction-interval"],
      autoSyncIntervalMs: values["etcd-auto-sync-interval"],
    },
    historyIndexBytes: values["history-index-bytes"],
    hasLocalPathClass: values["local-path-storage-class"],
    listenAddress: withPort(host, port),
    extraListenAddresses: values["extra-bind-addresses"].map((address) => withPort(address, port)),
    advertiseAddress: withPort(advertisedHost(values, ranges), port),
    secondaryAdvertiseAddress: secondary === undefined ? undefined : withPort(secondary, port),
    serving: {
      certificate: values["tls-cert-file"] ?? `${values["cert-dir"]}/apiserver.crt`,
      key: values["tls-private-key-file"] ?? `${values["cert-dir"]}/apiserver.key`,
      ca: values["client-ca-file"],
    },
    selfSignedHosts: values["tls-cert-file"] === undefined ? ownHosts(values, ranges) : undefined,
    fairness: fairnessConfigOf(values),
    encryption: {
      configFile: values["encryption-provider-config"],
      reload: values["encryption-provider-config-automatic-reload"],
      defaultConfigFile: values["default-encryption-config"],
    },
    tokenAuthFile: values["token-auth-file"],
    anonymousAuth: values["anonymous-auth"] && !allowsAll(values),
    issuers: values["service-account-issuer"],
    issuerKeyFiles: values["service-account-key-file"],
    signingKeyFile: values["service-account-signing-key-file"],
    signingEndpoint: values["service-account-signing-endpoint"] || undefined,
    egressFile: values["egress-selector-config-file"] || undefined,
    jwksUri: values["service-account-jwks-uri"],
    // Defaults to all issuers, so that tokens of a previous issuer stay valid until they expire.
    apiAudiences: values["api-audiences"].length > 0 ? values["api-audiences"] : values["service-account-issuer"],
    authorizationModes: values["authorization-mode"] as readonly string[] as readonly AuthorizationMode[],
    eventTtlSeconds: Math.ceil(values["event-ttl"] / 1000),
    tokenSecondsMax: Math.floor(values["service-account-max-token-expiration"] / 1000) || tokenSecondsMax,
    allowPrivileged: values["allow-privileged"],
    serviceIpRanges: ranges,
    nodePorts,
    aggregation: aggregationConfigOf(values, []),
    frontProxyTls: undefined,
    imageArchiveDir: values["image-archive-dir"],
    monitoring: monitoringConfigOf(values, []),
    kubeletTlsFiles: {
      certificate: values["kubelet-client-certificate"],
      key: values["kubelet-client-key"],
      ca: values["kubelet-certificate-authority"],
    },
    kubeletTls: undefined,
    defaultTolerations: defaultTolerationsOf(values),
    logStore: logStoreOf(values, []),
    nodeProxyAddress: values["node-proxy-address"],
    eventLog: eventLogAccessOf(values),
  };
}

function allowsAll(values: Values): boolean {
  return values["authorization-config"] === undefined && values["authorization-mode"].includes("AlwaysAllow");
}

function advertisedHost(values: Values, [primary]: ServiceRanges): string {
  const host = values["bind-address"];
  const loopback = primary.family === 4 ? "127.0.0.1" : "::1";
  return values["advertise-address"] ?? (host === "0.0.0.0" || host === "::" ? loopback : host);
}

function ownHosts(values: Values, ranges: ServiceRanges): readonly string[] {
  const bound = [values["bind-address"], ...values["extra-bind-addresses"]].filter(
    (host) => !/^(0\.0\.0\.0|::)$/.test(host),
  );
  const names = ["localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc"];
  return [...new Set([advertisedHost(values, ranges), ...bound, "127.0.0.1", kubernetesIp(ranges), ...names])];
}

/** The endpoints of the Service `kubernetes` must be of its family. */
function checkAdvertised(values: Values, ranges: ServiceRanges, problems: string[]): void {
  const [host, { family }] = [advertisedHost(values, ranges), ranges[0]];
  if (host.includes(":") !== (family === 6) && (family === 6 || ranges.length > 1))
    problems.push(`--advertise-address must be IPv${family}, like the first --service-cluster-ip-range, not "${host}"`);
  const secondary = values["secondary-advertise-address"];
  if (secondary !== undefined && (family !== 6 || ipFamily(secondary) !== 4))
    problems.push("--secondary-advertise-address must be IPv4, and needs an IPv6 --advertise-address");
}

function withPort(host: string, port: number): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}
