// Converts a KubeletConfiguration file, such as kubeadm writes, into flag values, and back. Ignored fields are reported
// in a warning.
import { childAt, isJsonObject, type JsonObject, type JsonValue, parseYaml } from "@keelson/api";

export type ConfigFileResult = {
  readonly settings: Readonly<Record<string, string>>;
  readonly warnings: readonly string[];
  readonly problems: readonly string[];
};

/** Fields whose value is that of a flag. */
const flagOf: Readonly<Record<string, string>> = {
  address: "address",
  allowedUnsafeSysctls: "allowed-unsafe-sysctls",
  cgroupDriver: "cgroup-driver",
  cgroupRoot: "cgroup-root",
  clusterDNS: "cluster-dns",
  clusterDomain: "cluster-domain",
  containerLogMaxFiles: "container-log-max-files",
  containerLogMaxSize: "container-log-max-size",
  containerLogMonitorInterval: "container-log-monitor-interval",
  containerRuntimeEndpoint: "container-runtime-endpoint",
  cpuManagerPolicy: "cpu-manager-policy",
  cpuManagerReconcilePeriod: "cpu-manager-reconcile-period",
  enableDebuggingHandlers: "enable-debugging-handlers",
  enableServer: "enable-server",
  enableSystemLogHandler: "enable-system-log-handler",
  enableSystemLogQuery: "enable-system-log-query",
  enforceNodeAllocatable: "enforce-node-allocatable",
  eventBurst: "event-burst",
  eventRecordQPS: "event-qps",
  evictionMaxPodGracePeriod: "eviction-max-pod-grace-period",
  evictionPressureTransitionPeriod: "eviction-pressure-transition-period",
  failCgroupV1: "fail-cgroupv1",
  failSwapOn: "fail-swap-on",
  healthzBindAddress: "healthz-bind-address",
  healthzPort: "healthz-port",
  imageGCHighThresholdPercent: "image-gc-high-threshold",
  imageGCLowThresholdPercent: "image-gc-low-threshold",
  imageMaximumGCAge: "image-maximum-gc-age",
  imagePullCredentialsVerificationPolicy: "image-pull-credentials-verification-policy",
  kubeReservedCgroup: "kube-reserved-cgroup",
  maxPods: "max-pods",
  memoryReservationPolicy: "memory-reservation-policy",
  memoryThrottlingFactor: "memory-throttling-factor",
  nodeLeaseDurationSeconds: "node-lease-duration-seconds",
  nodeStatusUpdateFrequency: "node-status-update-frequency",
  oomScoreAdj: "oom-score-adj",
  podCIDR: "pod-cidr",
  podLogsDir: "pod-logs-dir",
  podPidsLimit: "pod-max-pids",
  port: "port",
  preloadedImagesVerificationAllowlist: "preloaded-images-verification-allowlist",
  protectKernelDefaults: "protect-kernel-defaults",
  providerID: "provider-id",
  readOnlyPort: "read-only-port",
  reservedSystemCPUs: "reserved-cpus",
  resolvConf: "resolv-conf",
  rotateCertificates: "rotate-certificates",
  seccompDefault: "seccomp-default",
  serverTLSBootstrap: "rotate-server-certificates",
  shutdownGracePeriod: "shutdown-grace-period",
  shutdownGracePeriodCriticalPods: "shutdown-grace-period-critical-pods",
  singleProcessOOMKill: "single-process-oom-kill",
  staticPodPath: "pod-manifest-path",
  systemReservedCgroup: "system-reserved-cgroup",
  tlsCertFile: "tls-cert-file",
  tlsCipherSuites: "tls-cipher-suites",
  tlsMinVersion: "tls-min-version",
  tlsPrivateKeyFile: "tls-private-key-file",
};

/** For these fields zero is a real value; for the others it means "use the default". */
const mayBeZero = [
  "eventRecordQPS",
  "memoryThrottlingFactor",
  "healthzPort",
  "imageGCHighThresholdPercent",
  "imageGCLowThresholdPercent",
  "oomScoreAdj",
];

/** Fields that are not implemented, with the values for which ignoring them would run, or evict, pods that upstream does not. */
const isUnsupported: Readonly<Record<string, (value: JsonValue) => boolean>> = {
  localStorageCapacityIsolation: (value) => value === false,
  podsPerCore: () => true,
  registerNode: (value) => value === false,
  staticPodURL: () => true,
  topologyManagerPolicy: (value) => value === "restricted" || value === "single-numa-node",
};

/** Structured fields of which only some parts map to flags. */
const partOf: Readonly<Record<string, (value: JsonValue) => Readonly<Record<string, string>>>> = {
  authentication: (value) => {
    const fields = isJsonObject(value) ? value : {};
    const file = textOf(childAt(fields, "x509")?.["clientCAFile"]);
    const webhook = textOf(childAt(fields, "webhook")?.["enabled"]);
    return {
      ...(file !== "" && { "client-ca-file": file }),
      ...(webhook !== "" && { "authentication-token-webhook": webhook }),
    };
  },
  evictionHard: (value) => {
    const limits = isJsonObject(value) ? Object.entries(value) : [];
    return { "eviction-hard": limits.map(([signal, limit]) => `${signal}<${textOf(limit)}`).join(",") };
  },
  evictionSoft: (value) => ({ "eviction-soft": pairsOf(value, "<") }),
  evictionSoftGracePeriod: (value) => ({ "eviction-soft-grace-period": pairsOf(value) }),
  cpuManagerPolicyOptions: (value) => ({ "cpu-manager-policy-options": pairsOf(value) }),
  crashLoopBackOff: (value) => {
    const period = textOf(isJsonObject(value) ? value["maxContainerRestartPeriod"] : value);
    return period === "" ? {} : { "max-container-restart-period": period };
  },
  kubeReserved: (value) => ({ "kube-reserved": pairsOf(value) }),
  systemReserved: (value) => ({ "system-reserved": pairsOf(value) }),
  memorySwap: (value) => {
    const behavior = textOf(isJsonObject(value) ? value["swapBehavior"] : value);
    return behavior === "" ? {} : { "swap-behavior": behavior };
  },
  shutdownGracePeriodByPodPriority: (value) => {
    const periods = (Array.isArray(value) ? value : [value]).map((period) =>
      isJsonObject(period)
        ? `${textOf(period["priority"] ?? 0)}=${textOf(period["shutdownGracePeriodSeconds"] ?? 0)}s`
        : textOf(period),
    );
    return { "shutdown-grace-period-by-pod-priority": periods.join(",") };
  },
  userNamespaces: (value) => {
    const ids = textOf(isJsonObject(value) ? value["idsPerPod"] : value);
    return ids === "" ? {} : { "user-namespace-ids-per-pod": ids };
  },
  registerWithTaints: (value) => {
    const taints = Array.isArray(value) ? value.filter(isJsonObject) : [];
    const text = taints.map((taint) => `${textOf(taint["key"])}=${textOf(taint["value"])}:${textOf(taint["effect"])}`);
    return { "register-with-taints": text.join(",") };
  },
};

export function readKubeletConfiguration(text: string): ConfigFileResult {
  const refuse = (problem: string): ConfigFileResult => ({ settings: {}, warnings: [], problems: [problem] });
  const parsed = parseYaml(text);
  if (!parsed.ok) return refuse(parsed.message);
  if (!isJsonObject(parsed.value)) return refuse("it must contain a YAML mapping");
  const { apiVersion, kind, ...fields } = parsed.value;
  if (apiVersion !== "kubelet.config.k8s.io/v1beta1" || kind !== "KubeletConfiguration")
    return refuse("it must be a KubeletConfiguration of kubelet.config.k8s.io/v1beta1");
  const settings: Record<string, string> = {};
  const ignored: string[] = [];
  const problems: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined || isUnset(name, value)) continue;
    const flag = flagOf[name];
    const part = partOf[name];
    if (flag !== undefined) settings[flag] = Array.isArray(value) ? value.map(textOf).join(",") : textOf(value);
    else if (part !== undefined) Object.assign(settings, part(value));
    else if (isUnsupported[name]?.(value) === true)
      problems.push(`this value of ${name} is not supported; remove the field`);
    else ignored.push(name);
  }
  const warnings = ignored.length === 0 ? [] : [`--config: ignoring unsupported fields: ${ignored.join(", ")}`];
  return { settings, warnings, problems };
}

/** The flags as a KubeletConfiguration, for /configz. `texts` has the same values as `values`, as they would be typed. */
export function effectiveConfiguration(
  values: Readonly<Record<string, JsonValue | undefined>>,
  texts: Readonly<Record<string, string>>,
): JsonObject {
  const mapping = (flag: string, sign = "="): JsonObject => {
    const items = texts[flag]?.replace(/^\[|\]$/g, "").split(",") ?? [];
    return Object.fromEntries(items.filter((item) => item.includes(sign)).map((item) => item.split(sign)));
  };
  // Durations are numbers in `values`.
  const valueOf = (flag: string): JsonValue | undefined =>
    typeof values[flag] === "number" && texts[flag] !== String(values[flag]) ? texts[flag] : values[flag];
  return {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    ...Object.fromEntries(Object.entries(flagOf).map(([field, flag]) => [field, valueOf(flag)])),
    memoryThrottlingFactor: Number(values["memory-throttling-factor"]) || undefined,
    cpuManagerPolicyOptions: mapping("cpu-manager-policy-options"),
    crashLoopBackOff: { maxContainerRestartPeriod: valueOf("max-container-restart-period") },
    evictionHard: mapping("eviction-hard", "<"),
    evictionSoft: mapping("eviction-soft", "<"),
    evictionSoftGracePeriod: mapping("eviction-soft-grace-period"),
    kubeReserved: mapping("kube-reserved"),
    systemReserved: mapping("system-reserved"),
    memorySwap: { swapBehavior: valueOf("swap-behavior") },
    userNamespaces: { idsPerPod: valueOf("user-namespace-ids-per-pod") },
  };
}

/** A mapping as `name=value,…`. Anything else is passed on, for the flag to reject. */
function pairsOf(value: JsonValue, sign = "="): string {
  if (!isJsonObject(value)) return textOf(value);
  return Object.entries(value)
    .map(([name, amount]) => `${name}${sign}${textOf(amount)}`)
    .join(",");
}

function isUnset(name: string, value: JsonValue): boolean {
  return value === null || value === "" || value === "0s" || (value === 0 && !mayBeZero.includes(name));
}

function textOf(value: JsonValue | undefined): string {
  return typeof value === "string" ? value : JSON.stringify(value ?? "").replaceAll('"', "");
}
