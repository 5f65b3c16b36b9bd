// etcd's flags that have no effect here. Harmless ones are accepted with a warning, so that existing units and
// manifests start. Those whose absence would surprise the operator are rejected with a reason.
import type { FlagSpec } from "@keelson/process";

const ignored = (why: string) => ({ kind: "string", default: undefined, help: why }) as const;
const ignoredSwitch = (why: string) => ({ kind: "bool", default: false, help: why }) as const;

const logs = "logs are JSON lines on stderr";
const online = "compaction runs online and freed space is reused";
const hashes = "members always compare their state hashes";
const files = "only --snapshot-count controls log compaction";
const pings = "keepalive pings use etcd's default intervals";
const proxy = "there is no v2 proxy";
const noDiscovery = "there is no v2 discovery";
const polling = "discovery polls, and --discovery-request-timeout limits each request";
const defrag = "run etcdctl defrag, which does not interrupt service";
const tracing = "use --otlp-endpoint and the OTEL_ variables";

/** Accepted, without effect. */
export const ignoredFlags = {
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
  "backend-batch-interval": ignored("the database's commit interval is not configurable"),
  "backend-batch-limit": ignored("the database's commit interval is not configurable"),
  "backend-bbolt-freelist-type": ignored(online),
  "experimental-backend-bbolt-freelist-type": ignored(online),
  "bootstrap-defrag-threshold-megabytes": ignored(defrag),
  "experimental-bootstrap-defrag-threshold-megabytes": ignored(defrag),
  "compaction-batch-limit": ignored(online),
  "experimental-compaction-batch-limit": ignored(online),
  "compaction-sleep-interval": ignored(online),
  "experimental-compaction-sleep-interval": ignored(online),
  "experimental-stop-grpc-service-on-defrag": ignoredSwitch("defragmentation does not interrupt service"),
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
  "discovery-dial-timeout": ignored(polling),
  "discovery-keepalive-time": ignored(polling),
  "discovery-keepalive-timeout": ignored(polling),
  "proxy-failure-wait": ignored(proxy),
  "proxy-refresh-interval": ignored(proxy),
  "proxy-dial-timeout": ignored(proxy),
  "proxy-write-timeout": ignored(proxy),
  "proxy-read-timeout": ignored(proxy),
} as const satisfies FlagSpec;

/** Flags of etcd 0.4, which etcd itself accepts and ignores, with or without `=VALUE`. */
const obsoleteFlag =
  /^--?(cluster-(?:active-size|remove-delay|sync-interval)|config|force|max-(?:result-buffer|retry-attempts)|peer-(?:heartbeat-interval|election-timeout)|retry-interval|snapshot|vv?|test\.(?:coverprofile|outputdir))(?:=|$)/;

/** The arguments without the obsolete flags, each of which gets a warning. */
export function withoutObsoleteFlags(argv: readonly string[], warnings: string[]): string[] {
  return argv.filter((argument) => {
    const name = obsoleteFlag.exec(argument)?.[1];
    if (name !== undefined) warnings.push(`--${name} has no effect: it is obsolete in etcd too`);
    return name === undefined;
  });
}

/** One warning for each flag without effect that is set. */
export function findIgnored(given: ReadonlySet<string>): string[] {
  return Object.entries(ignoredFlags)
    .filter(([name]) => given.has(name))
    .map(([name, { help }]) => `--${name} has no effect: ${help}`);
}

type Refused = { readonly harmless: readonly string[]; readonly why: string };

const discovery: Refused = {
  harmless: [""],
  why: "there is no v2 discovery: use --initial-cluster, --discovery-srv or --discovery-endpoints",
};

/** The rejected flags, each with its reason and its harmless values. */
export const refusals: Readonly<Record<string, Refused>> = {
  discovery,
  "discovery-proxy": discovery,
  proxy: { harmless: ["off", ""], why: proxy },
  "experimental-enable-v2v3": { harmless: [""], why: "there is no v2 API" },
};

/** Declares the rejected flags to the parser. */
export const refusedFlags: FlagSpec = Object.fromEntries(
  Object.entries(refusals).map(([name, { why }]) => [name, ignored(why)]),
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
