// Builds the store's configuration from flags, ETCD_* variables and a configuration file. It is pure, and reports all
// problems at once.
import { parseDuration } from "@keelson/base";
import { bcryptCosts } from "@keelson/ports";
import { type EventLogAccess, eventLogAccessOf, flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import type { StoreUrl } from "@keelson/replication";
import { archiveSettings } from "./archive-config.ts";
import { type BootstrapConfig, bootstrapConfig } from "./bootstrap/bootstrap-config.ts";
import { configFileOf, type LoadFile, readConfigFile } from "./config-file.ts";
import { type Findings, storeFlags, type StoreFlagValues as Values } from "./flags.ts";
import { findIgnored, findRefusals, ignoredFlags, refusedFlags, withoutObsoleteFlags } from "./unsupported-flags.ts";
import type { WebRules } from "./gateway/web-guard.ts";
import type { ArchiveSettings } from "./member/archive/parts.ts";
import type { AutoCompactionPolicy } from "./member/auto-compaction.ts";
import { type TlsConfig, tlsConfig } from "./tls-config.ts";
import { reportUnknownVariables } from "./unknown-settings.ts";
import { parseUrls } from "./urls.ts";

export type AuthTokenConfig =
  | { readonly kind: "simple"; readonly ttlMs: number }
  | {
      readonly kind: "jwt";
      /** JOSE name. */
      readonly signMethod: string;
      readonly privateKeyFile: string | undefined;
      readonly publicKeyFile: string | undefined;
      readonly ttlMs: number;
    };

export type EventLogConfig = Omit<EventLogAccess, "seedFile"> & {
  readonly nkeySeedFile: string | undefined;
  /** False when the NATS servers keep no revisions for replay. */
  readonly isCaptured?: boolean;
};

export type StoreConfig = BootstrapConfig & TlsConfig & MemberConfig;

type MemberConfig = {
  readonly name: string;
  readonly dataDir: string;
  readonly walDir: string;
  readonly listenClientUrls: readonly StoreUrl[];
  /** Empty: the client URLs serve HTTP, too. */
  readonly listenHttpUrls: readonly StoreUrl[];
  readonly advertiseClientUrls: readonly string[];
  readonly listenPeerUrls: readonly StoreUrl[];
  /** True when the peer URLs were given explicitly, not derived from other flags. */
  readonly tellsPeerUrls: boolean;
  readonly peerAddressesFile: string | undefined;
  readonly initialClusterState: "new" | "existing";
  /** Start a single-member cluster from the existing data. */
  readonly forceNewCluster: boolean;
  /** This replica becomes the only member of a new store. */
  readonly takesOver?: boolean;
  /** A recovery accepts a clock that is behind the data. */
  readonly ignoresClock?: boolean;
  readonly strictReconfigCheck: boolean;
  readonly maxLearners: number;
  /** A learner requests its own promotion. */
  readonly autoPromote: boolean;
  readonly avoidsLeadership?: boolean;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly snapshotCount: number;
  readonly snapshotCatchupEntries: number;
  /** Undefined: no limit. */
  readonly quotaBytes: number | undefined;
  readonly autoCompaction: AutoCompactionPolicy | undefined;
  /** Undefined: compacted revisions are gone, as in etcd. */
  readonly archive?: ArchiveSettings | undefined;
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  /** The common name of a client certificate authenticates a user. */
  readonly certificateUsers: boolean;
  readonly authToken: AuthTokenConfig;
  readonly bcryptCost: number;
  /** With --unsafe-no-fsync. */
  readonly skipsSyncs: boolean;
  readonly metricsUrls: readonly StoreUrl[];
  readonly progressNotifyMs: number;
  readonly eventLog: EventLogConfig | undefined;
  /** JSON over HTTP on the client URLs. */
  readonly jsonGateway: boolean;
  /** The CORS origins and the host whitelist. */
  readonly web: WebRules;
  /** A unary request that takes longer is logged. */
  readonly slowRequestMs: number;
  /** Whether to record a latency histogram per RPC. */
  readonly extensiveMetrics: boolean;
};

export type StoreConfigResult =
  | {
      readonly ok: true;
      readonly config: StoreConfig;
      readonly warnings: readonly string[];
      readonly logLevel: string | undefined;
    }
  | { readonly ok: false; readonly problems: readonly string[] };

/** All programs share --log-level on the command line. The store also reads it from etcd's variable and file. */
const logLevelFlag = { kind: "string", default: undefined, help: "" } as const;
const allFlags = { ...refusedFlags, ...ignoredFlags, ...storeFlags, "log-level": logLevelFlag } as const;

const defaultQuotaBytes = 2 * 1024 ** 3;
const progressNotifyMinMs = 100;

export const storeHelp = `keelson-store: a member of a replicated etcd v3 API store.

Every flag can also be given as an environment variable: --data-dir as ETCD_DATA_DIR.

${flagsHelp(storeFlags)}`;

export function parseStoreConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
  loadFile: LoadFile = () => ({}),
): StoreConfigResult {
  const findings: Findings = { problems: [], warnings: [] };
  const { problems, warnings } = findings;
  // As in etcd, an empty variable counts as unset.
  const variables = Object.fromEntries(Object.entries(env).filter(([, value]) => value !== ""));
  const path = configFileOf(argv, variables);
  const file = path === undefined ? {} : readConfigFile(path, loadFile, { flags: allFlags, ...findings });
  reportUnknownVariables(variables, { flags: allFlags, ...findings });
  const sources = { argv: withoutObsoleteFlags(argv, warnings), env: variables, envPrefix: "ETCD", file };
  const parsed = parseFlags(allFlags, sources);
  if (!parsed.ok) return { ok: false, problems: [...problems, ...parsed.problems] };
  problems.push(...findRefusals(parsed.values));
  if (parsed.positional.length > 0) problems.push(`unexpected argument: ${parsed.positional.join(" ")}`);
  warnings.push(...parsed.warnings, ...findIgnored(parsed.given));
  const config = build(effectiveValues(parsed.values, parsed.given), parsed.given, findings);
  if (problems.length > 0) return { ok: false, problems };
  return { ok: true, config, warnings, logLevel: parsed.values["log-level"] };
}

/** Flags for which etcd reads 0 or an empty string as the default. */
const zeroMeansDefault =
  /^(name|snapshot-count|snapshot-catchup-entries|auth-token|auth-token-ttl|auto-compaction-retention|watch-progress-notify-interval|warning-unary-request-duration)$/;

/**
 * Takes a flag's value from its older name, unless the current one was given. Then it replaces the values that stand for
 * "unset", which includes the empty value of every flag without a default.
 */
function effectiveValues(parsed: Readonly<Record<string, unknown>>, given: ReadonlySet<string>): Values {
  const entries = Object.entries(storeFlags as FlagSpec).map(([name, { default: fallback }]) => {
    const value = parsed[!given.has(name) && given.has(`experimental-${name}`) ? `experimental-${name}` : name];
    const isZero = value === "" || (typeof value === "number" && value <= 0);
    return [name, isZero && (fallback === undefined || zeroMeansDefault.test(name)) ? fallback : value];
  });
  return Object.fromEntries(entries) as Values;
}

function build(values: Values, given: ReadonlySet<string>, findings: Findings): StoreConfig {
  const { problems, warnings } = findings;
  const urlsOf = (flag: `listen-${string}-urls` & keyof Values): StoreUrl[] => parseUrls(flag, values[flag], problems);
  const listen = {
    client: urlsOf("listen-client-urls"),
    "client-http": urlsOf("listen-client-http-urls"),
    metrics: urlsOf("listen-metrics-urls"),
    peer: urlsOf("listen-peer-urls"),
  };
  const advertiseClientUrls =
    values["advertise-client-urls"].length > 0 ? values["advertise-client-urls"] : values["listen-client-urls"];
  parseUrls("advertise-client-urls", advertiseClientUrls, problems);
  const bootstrap = bootstrapConfig(values, problems);
  const dataDir = values["data-dir"] ?? `${values.name}.etcd`;
  const tls = tlsConfig(values, { listen, dataDir }, findings);
  const { heartbeatMs, electionMs } = raftTiming(values, given);
  if (heartbeatMs < 1) problems.push("--heartbeat-interval must be at least 1ms");
  if (electionMs < heartbeatsPerElection * heartbeatMs)
    problems.push(
      `--election-timeout (${electionMs}ms) must be at least five times --heartbeat-interval (${heartbeatMs}ms)`,
    );
  if (electionMs > 50_000) problems.push("--election-timeout must be at most 50s");
  if (values["take-over"] && values["force-new-cluster"])
    problems.push("--take-over and --force-new-cluster exclude each other");
  const quota = values["quota-backend-bytes"];
  if (!["basic", "extensive"].includes(values.metrics))
    warnings.push(`--metrics must be basic or extensive, not "${values.metrics}"; using basic`);
  return {
    name: values.name,
    dataDir,
    walDir: values["wal-dir"] ?? `${dataDir}/wal`,
    listenClientUrls: listen.client,
    listenHttpUrls: listen["client-http"],
    advertiseClientUrls,
    listenPeerUrls: listen.peer,
    ...bootstrap,
    ...tls,
    tellsPeerUrls: values["initial-advertise-peer-urls"].length > 0 && bootstrap.discovery === undefined,
    peerAddressesFile: values["peer-addresses-file"],
    initialClusterState: values["initial-cluster-state"] === "existing" ? "existing" : "new",
    forceNewCluster: values["force-new-cluster"],
    takesOver: values["take-over"],
    ignoresClock: values["ignore-clock"],
    strictReconfigCheck: values["strict-reconfig-check"],
    autoPromote: values["auto-promote"],
    avoidsLeadership: values["avoid-leadership"],
    maxLearners: values["max-learners"],
    heartbeatMs,
    electionMs,
    snapshotCount: values["snapshot-count"],
    snapshotCatchupEntries: values["snapshot-catchup-entries"],
    quotaBytes: quota < 0 ? undefined : quota === 0 ? defaultQuotaBytes : quota,
    autoCompaction: autoCompaction(values, findings),
    archive: archiveSettings(values, { dataDir, given, ...findings }),
    maxRequestBytes: values["max-request-bytes"],
    maxTxnOps: values["max-txn-ops"],
    certificateUsers: values["client-cert-auth"],
    authToken: authToken(values, findings),
    skipsSyncs: values["unsafe-no-fsync"],
    bcryptCost: bcryptCost(values["bcrypt-cost"], warnings),
    metricsUrls: listen.metrics,
    progressNotifyMs: Math.max(progressNotifyMinMs, values["watch-progress-notify-interval"]),
    eventLog: eventLog(values),
    jsonGateway: values["enable-grpc-gateway"],
    web: { origins: values.cors, hosts: values["host-whitelist"] },
    slowRequestMs: values["warning-unary-request-duration"],
    extensiveMetrics: values.metrics === "extensive",
  };
}

const heartbeatsPerElection = 5;

/** When only one of the two is set, the other is adjusted to keep the minimum ratio. */
function raftTiming(values: Values, given: ReadonlySet<string>): Pick<StoreConfig, "heartbeatMs" | "electionMs"> {
  const [heartbeatMs, electionMs] = [values["heartbeat-interval"], values["election-timeout"]];
  if (!given.has("election-timeout"))
    return { heartbeatMs, electionMs: Math.max(electionMs, heartbeatsPerElection * heartbeatMs) };
  if (!given.has("heartbeat-interval"))
    return { heartbeatMs: Math.min(heartbeatMs, Math.floor(electionMs / heartbeatsPerElection)), electionMs };
  return { heartbeatMs, electionMs };
}

const jwtTtlMs = 5 * 60_000;
const jwtOptions: ReadonlySet<string> = new Set(["sign-method", "priv-key", "pub-key", "ttl"]);

/** The highest cost that the algorithm defines. */
const bcryptCostLimit = 31;

/** etcd also starts with an invalid cost, and then uses the default. */
function bcryptCost(asked: number, warnings: string[]): number {
  const { min, max, usual } = bcryptCosts;
  const cost = asked < min || asked > bcryptCostLimit ? usual : Math.min(asked, max);
  if (cost !== asked) warnings.push(`--bcrypt-cost must be from ${min} to ${max}; using ${cost}`);
  return cost;
}

/** `simple`, or `jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m`. */
function authToken(values: Values, { problems, warnings }: Findings): AuthTokenConfig {
  const text = values["auth-token"];
  const [kind, ...pairs] = text.split(",");
  const options = new Map<string, string>();
  for (const pair of pairs) {
    const [name = "", value, ...rest] = pair.split("=");
    if (value === undefined || rest.length > 0 || options.has(name))
      problems.push(`--auth-token: "${pair}" is not an option with one value`);
    else if (kind !== "jwt" || !jwtOptions.has(name)) warnings.push(`--auth-token: the option ${name} has no effect`);
    options.set(name, value ?? "");
  }
  if (kind === "simple") return { kind, ttlMs: values["auth-token-ttl"] * 1000 };
  const signMethod = options.get("sign-method");
  const ttl = options.get("ttl");
  const ttlMs = ttl === undefined ? jwtTtlMs : parseDuration(ttl);
  if (kind !== "jwt") problems.push(`--auth-token must be simple or jwt,..., not "${text}"`);
  else if (signMethod === undefined) problems.push("--auth-token: jwt needs sign-method");
  if (ttlMs === undefined || ttlMs <= 0) problems.push(`--auth-token: "${ttl}" is not a duration`);
  const privateKeyFile = options.get("priv-key");
  const publicKeyFile = options.get("pub-key");
  return { kind: "jwt", signMethod: signMethod ?? "", privateKeyFile, publicKeyFile, ttlMs: ttlMs ?? jwtTtlMs };
}

function autoCompaction(values: Values, { problems, warnings }: Findings): AutoCompactionPolicy | undefined {
  const text = values["auto-compaction-retention"];
  const count = /^\+?\d+$/.test(text) ? Number(text) : undefined;
  const retentionMs = count === undefined ? parseDuration(text) : count * 3_600_000;
  if (retentionMs === undefined)
    problems.push(`--auto-compaction-retention must be a number or a duration such as 30m, not "${text}"`);
  if (retentionMs === undefined || retentionMs <= 0) return undefined;
  if (values["auto-compaction-mode"] === "revision") {
    if (count !== undefined) return { mode: "revision", revisions: count };
    // etcd keeps one revision per nanosecond of the duration, which is never reached.
    warnings.push(`--auto-compaction-retention=${text} has no effect: revision mode needs a number of revisions`);
    return undefined;
  }
  const historyBytes = values["auto-compaction-bytes"];
  return { mode: "periodic", retentionMs, historyBytesMax: historyBytes === 0 ? undefined : historyBytes };
}

function eventLog(values: Values): EventLogConfig | undefined {
  const { seedFile, ...access } = eventLogAccessOf(values);
  if (access.servers.length === 0) return undefined;
  return { ...access, nkeySeedFile: seedFile, isCaptured: values["event-log-capture"] };
}
