// etcd's flags that have no effect here. Harmless ones are accepted with a warning, so that existing units and
// manifests start. Those whose absence would surprise the operator are rejected with a reason.
import type { Flag, FlagSpec } from "@keelson/process";
import { graduated } from "./flags.ts";

const ignored = (why: string) => ({ kind: "string", default: undefined, help: why }) as const;
const ignoredSwitch = (why: string) => ({ kind: "bool", default: false, help: why }) as const;
const alsoExperimental = (name: string, flag: Flag): FlagSpec => graduated(name, flag, flag.help);

const logs = "logs are JSON lines on stderr";
const online = "compaction runs online and freed space is reused";
const hashes = "members always compare their state hashes";
const files = "only --snapshot-count controls log compaction";
const pings = "keepalive pings use etcd's default intervals";
const proxy = "there is no v2 proxy";
const polling = "discovery polls, and --discovery-request-timeout limits each request";
const discovery = "there is no v2 discovery: use --initial-cluster, --discovery-srv or --discovery-endpoints";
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
  ...alsoExperimental("backend-bbolt-freelist-type", ignored(online)),
  ...alsoExperimental(
    "bootstrap-defrag-threshold-megabytes",
    ignored("run etcdctl defrag, which does not interrupt service"),
  ),
  ...alsoExperimental("compaction-batch-limit", ignored(online)),
  ...alsoExperimental("compaction-sleep-interval", ignored(online)),
  "experimental-stop-grpc-service-on-defrag": ignoredSwitch("defragmentation does not interrupt service"),
  "experimental-initial-corrupt-check": ignoredSwitch(hashes),
  ...alsoExperimental("corrupt-check-time", ignored(hashes)),
  "experimental-compact-hash-check-enabled": ignoredSwitch(hashes),
  ...alsoExperimental("compact-hash-check-time", ignored(hashes)),
  "experimental-enable-lease-checkpoint": ignoredSwitch("lease deadlines are always replicated"),
  "experimental-enable-lease-checkpoint-persist": ignoredSwitch("lease deadlines are always replicated"),
  ...alsoExperimental("memory-mlock", ignoredSwitch("memory is not locked")),
  "experimental-txn-mode-write-with-shared-buffer": ignoredSwitch("transactions do not copy a read buffer"),
  ...alsoExperimental("downgrade-check-time", ignored("a downgrade has no effect")),
  ...alsoExperimental("warning-apply-duration", ignored("use --warning-unary-request-duration")),
  ...alsoExperimental(
    "peer-skip-client-san-verification",
    ignoredSwitch("addresses in peer certificates are not checked"),
  ),
  ...alsoExperimental("enable-distributed-tracing", ignoredSwitch("use --otlp-endpoint")),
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
  "discovery-fallback": ignored("there is no v2 discovery"),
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

/** Rejected, unless their value asks for nothing. */
export const refusedFlags = {
  discovery: ignored(discovery),
  "discovery-proxy": ignored(discovery),
  proxy: ignored(proxy),
  "experimental-enable-v2v3": ignored("there is no v2 API"),
} as const satisfies FlagSpec;

/** One problem for each rejected flag that has a value. `--proxy=off` is etcd's default. */
export function findRefusals(values: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(refusedFlags)
    .filter(([name]) => Boolean(values[name]) && !(name === "proxy" && values[name] === "off"))
    .map(([name, { help }]) => `--${name} is not supported: ${help}`);
}
