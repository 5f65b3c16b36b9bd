// etcd's flags that have no effect here. Harmless ones are accepted with a warning, so that existing units and
// manifests start. Those whose absence would surprise the operator are rejected with a reason.
import type { FlagSpec } from "@keelson/process";

type Ignored = {
  readonly kind: "string";
  readonly default: undefined;
  readonly help: string;
  readonly deprecated: string;
};
type IgnoredSwitch = {
  readonly kind: "bool";
  readonly default: false;
  readonly help: string;
  readonly deprecated: string;
};

const ignored = (why: string): Ignored => ({
  kind: "string",
  default: undefined,
  help: why,
  deprecated: `it has no effect here: ${why}`,
});
const ignoredSwitch = (why: string): IgnoredSwitch => ({
  kind: "bool",
  default: false,
  help: why,
  deprecated: `it has no effect here: ${why}`,
});

const logs = "logs are JSON lines on stderr";
const online = "compaction runs online and freed space is reused";
const hashes = "members always compare their state hashes";
const files = "only --snapshot-count controls log compaction";
const pings = "keepalive pings use etcd's default intervals";
const proxy = "there is no v2 proxy";
const noDiscovery = "there is no discovery service";
const tracing = "use --otlp-endpoint and the OTEL_ variables";

/** Accepted, without effect. */
export const ignoredFlags = {
  "log-level": { kind: "string", default: "info", help: "debug, info, warn or error" },
  logger: ignored(logs),
  "log-outputs": ignored(logs),
  "log-format": ignored(logs),
  "log-package-levels": ignored(logs),
  "enable-log-rotation": ignoredSwitch(logs),
  "log-rotation-config-json": ignored(logs),
  debug: ignoredSwitch("use --log-level=debug"),
  "enable-pprof": ignoredSwitch("there is no profiling endpoint"),
  "max-snapshots": ignored(files),
  "max-wals": ignored(files),
  "pre-vote": ignoredSwitch("it is always on"),
  "initial-election-tick-advance": ignoredSwitch("the first election is not delayed"),
  "enable-v2": ignoredSwitch("there is no v2 API"),
  "v2-deprecation": ignored("there is no v2 API"),
  "max-concurrent-streams": ignored("streams are not limited per client; heavy clients are queued fairly"),
  "max-learners": ignored("one learner at a time"),
  "experimental-max-learners": ignored("one learner at a time"),
  "backend-batch-interval": ignored("the database's commit interval is not configurable"),
  "backend-batch-limit": ignored("the database's commit interval is not configurable"),
  "backend-bbolt-freelist-type": ignored(online),
  "experimental-backend-bbolt-freelist-type": ignored(online),
  "bootstrap-defrag-threshold-megabytes": ignored(online),
  "experimental-bootstrap-defrag-threshold-megabytes": ignored(online),
  "compaction-batch-limit": ignored(online),
  "experimental-compaction-batch-limit": ignored(online),
  "compaction-sleep-interval": ignored(online),
  "experimental-compaction-sleep-interval": ignored(online),
  "experimental-stop-grpc-service-on-defrag": ignoredSwitch(online),
  "experimental-initial-corrupt-check": ignoredSwitch(hashes),
  "experimental-corrupt-check-time": ignored(hashes),
  "corrupt-check-time": ignored(hashes),
  "experimental-compact-hash-check-enabled": ignoredSwitch(hashes),
  "experimental-compact-hash-check-time": ignored(hashes),
  "compact-hash-check-time": ignored(hashes),
  "experimental-enable-lease-checkpoint": ignoredSwitch("lease deadlines are always replicated"),
  "experimental-enable-lease-checkpoint-persist": ignoredSwitch("lease deadlines are always replicated"),
  "experimental-memory-mlock": ignoredSwitch("memory is not locked"),
  "memory-mlock": ignoredSwitch("memory is not locked"),
  "experimental-txn-mode-write-with-shared-buffer": ignoredSwitch("transactions do not copy a read buffer"),
  "experimental-downgrade-check-time": ignored("a downgrade has no effect"),
  "downgrade-check-time": ignored("a downgrade has no effect"),
  "experimental-warning-apply-duration": ignored("use --warning-unary-request-duration"),
  "warning-apply-duration": ignored("use --warning-unary-request-duration"),
  "experimental-peer-skip-client-san-verification": ignoredSwitch("addresses in peer certificates are not checked"),
  "peer-skip-client-san-verification": ignoredSwitch("addresses in peer certificates are not checked"),
  "experimental-enable-distributed-tracing": ignoredSwitch("use --otlp-endpoint"),
  "enable-distributed-tracing": ignoredSwitch("use --otlp-endpoint"),
  "experimental-wait-cluster-ready-timeout": ignored("clients are served after at most 5s"),
  "raft-read-timeout": ignored("peers detect dead connections themselves"),
  "raft-write-timeout": ignored("peers detect dead connections themselves"),
  "socket-reuse-port": ignoredSwitch("a member does not share its ports"),
  "socket-reuse-address": ignoredSwitch("addresses are always reusable"),
  "feature-gates": ignored("there are no feature gates"),
  "grpc-keepalive-min-time": ignored(pings),
  "grpc-keepalive-interval": ignored(pings),
  "grpc-keepalive-timeout": ignored(pings),
  "client-cert-file": ignored("a member does not connect to itself"),
  "client-key-file": ignored("a member does not connect to itself"),
  "distributed-tracing-address": ignored(tracing),
  "distributed-tracing-service-name": ignored(tracing),
  "distributed-tracing-instance-id": ignored(tracing),
  "distributed-tracing-sampling-rate": ignored(tracing),
  "discovery-fallback": ignored(noDiscovery),
  "discovery-dial-timeout": ignored(noDiscovery),
  "discovery-request-timeout": ignored(noDiscovery),
  "discovery-keepalive-time": ignored(noDiscovery),
  "discovery-keepalive-timeout": ignored(noDiscovery),
  "discovery-insecure-transport": ignoredSwitch(noDiscovery),
  "discovery-insecure-skip-tls-verify": ignoredSwitch(noDiscovery),
  "discovery-cert": ignored(noDiscovery),
  "discovery-key": ignored(noDiscovery),
  "discovery-cacert": ignored(noDiscovery),
  "discovery-user": ignored(noDiscovery),
  "discovery-password": ignored(noDiscovery),
  "proxy-failure-wait": ignored(proxy),
  "proxy-refresh-interval": ignored(proxy),
  "proxy-dial-timeout": ignored(proxy),
  "proxy-write-timeout": ignored(proxy),
  "proxy-read-timeout": ignored(proxy),
} as const satisfies FlagSpec;

type Refused = { readonly kind: "string" | "bool"; readonly harmless: readonly string[]; readonly why: string };

const discovery: Refused = {
  kind: "string",
  harmless: [""],
  why: "there is no discovery service: list the members with --initial-cluster or --discovery-srv",
};

/** The rejected flags, each with its reason and its harmless values. */
export const refusals: Readonly<Record<string, Refused>> = {
  discovery,
  "discovery-proxy": discovery,
  "discovery-token": discovery,
  "discovery-endpoints": discovery,
  proxy: { kind: "string", harmless: ["off", ""], why: proxy },
  "experimental-enable-v2v3": { kind: "string", harmless: [""], why: "there is no v2 API" },
  "unsafe-no-fsync": { kind: "bool", harmless: ["false"], why: "acknowledged writes are always synced to disk" },
};

/** Declares the rejected flags to the parser, so that it knows their names and which ones take no value. */
export const refusedFlags: FlagSpec = Object.fromEntries(
  Object.entries(refusals).map(([name, { kind, why }]) => [
    name,
    kind === "bool" ? { kind, default: false, help: why } : { kind, default: undefined, help: why },
  ]),
);

/** One problem for each rejected flag that is set to a value other than a harmless one. */
export function findRefusals(
  values: Readonly<Record<string, string | boolean | undefined>>,
  given: ReadonlySet<string>,
): string[] {
  return Object.entries(refusals)
    .filter(([name, { harmless }]) => given.has(name) && !harmless.includes(String(values[name] ?? "")))
    .map(([name, { why }]) => `--${name} is not supported: ${why}`);
}
