// The flags of `keelson-store`: etcd's names and defaults, plus those of the event log. The etcd flags that this store
// ignores or rejects are in unsupported-flags.ts.
import { txnOpsMaxDefault } from "@keelson/etcd";
import { bcryptCosts } from "@keelson/ports";
import { eventLogFlags, type Flag, type FlagSpec, type FlagValues } from "@keelson/process";

const text = (help: string, value: string) => ({ kind: "string", default: value, help }) as const;
const optional = (help: string) => ({ kind: "string", default: undefined, help }) as const;
const list = (help: string, ...values: readonly string[]) => ({ kind: "list", default: values, help }) as const;
const toggle = (help: string, value = false) => ({ kind: "bool", default: value, help }) as const;
const duration = (help: string, ms: number) => ({ kind: "duration", default: ms, help }) as const;
const count = (help: string, value: number, bounds: { min?: number; max?: number } = {}) =>
  ({ kind: "int", default: value, min: 0, clamp: true, help, ...bounds }) as const;

/** Declares a flag that etcd once had with the prefix `experimental-`, under both names. The code reads only `name`. */
export function graduated<Name extends string, F extends Flag>(
  name: Name,
  flag: F,
  olderHelp?: string,
): Record<Name, F> {
  const older = { ...flag, help: olderHelp ?? `older name of --${name}` };
  return { [name]: flag, [`experimental-${name}`]: older } as Record<Name, F>;
}

const dayMs = 24 * 3_600_000;

/** The flags that have an effect. */
export const storeFlags = {
  name: text("name of this member, unique in the cluster", "default"),
  "data-dir": optional("directory of this member's data (default <name>.etcd)"),
  "wal-dir": optional("directory of the write-ahead log (default <data-dir>/wal)"),
  "listen-client-urls": list("URLs to serve clients on", "http://localhost:2379"),
  "listen-client-http-urls": list(
    "URLs to serve HTTP on (JSON, health, metrics); the client URLs then serve gRPC only",
  ),
  "advertise-client-urls": list("client URLs to advertise to the cluster (default: --listen-client-urls)"),
  "listen-peer-urls": list("URLs to listen on for peer traffic", "http://localhost:2380"),
  "initial-advertise-peer-urls": list(
    "peer URLs to advertise to the cluster (default: this member's in --initial-cluster, else --listen-peer-urls)",
  ),
  "peer-addresses-file": optional(
    "file with the members' current addresses after an IP change, in /etc/hosts format: ADDRESS NAME",
  ),
  "initial-cluster": list("initial members as name=peerURL,..."),
  "discovery-srv": optional("DNS domain whose SRV records (_etcd-server-ssl._tcp) list the initial members"),
  "discovery-srv-name": text("suffix of the SRV service name: _etcd-server-ssl-NAME._tcp", ""),
  "discovery-endpoints": list("gRPC endpoints of a store that serves as discovery service"),
  "discovery-token": optional("name of this cluster in the discovery service"),
  "discovery-request-timeout": duration("timeout of a discovery request", 5_000),
  "discovery-insecure-transport": toggle(
    "connect to the discovery service without TLS, unless its URL or a certificate flag asks for TLS",
    true,
  ),
  "discovery-insecure-skip-tls-verify": toggle("do not verify the discovery service's certificate"),
  "discovery-cacert": optional("CA of the discovery service (PEM)"),
  "discovery-cert": optional("client certificate for the discovery service (PEM)"),
  "discovery-key": optional("private key of --discovery-cert"),
  "discovery-user": optional("user name for the discovery service"),
  "discovery-password": optional("password of --discovery-user"),
  "initial-cluster-state": {
    kind: "string",
    default: "new",
    oneOf: ["new", "existing"],
    help: "new to bootstrap a cluster, existing to join one",
  },
  "force-new-cluster": toggle(
    "start a single-member cluster from this member's data, after the other members are permanently lost",
  ),
  "take-over": toggle("make this replica the only member of a new store, after the voters are lost"),
  "ignore-clock": toggle("go on with --force-new-cluster or --take-over although the clock is behind the data"),
  "strict-reconfig-check": toggle("reject membership changes that would cause quorum loss", true),
  ...graduated("max-learners", count("maximum number of learners that this member allows as leader", 1)),
  "auto-promote": toggle("promote this learner as soon as it has caught up, without `member promote`"),
  "avoid-leadership": toggle("vote and win elections, but hand leadership to an up-to-date member without this flag"),
  "initial-cluster-token": text("token that distinguishes clusters with the same peer URLs", "etcd-cluster"),
  "heartbeat-interval": { kind: "duration", default: 50, unit: "ms", help: "leader's heartbeat" },
  "election-timeout": {
    kind: "duration",
    default: 300,
    unit: "ms",
    help: "lower bound of the randomised election timeout; extended while disks or the network are slow",
  },
  "snapshot-count": count("applied entries between two log compactions", 10_000),
  ...graduated(
    "snapshot-catchup-entries",
    count("entries kept after a log compaction, up to 16 MiB, so that a slow follower needs no snapshot", 5_000),
  ),
  "unsafe-no-fsync": toggle(
    "for tests: do not wait for the disk, so that a crash of the machine may lose or damage the data",
  ),
  "quota-backend-bytes": {
    kind: "int",
    default: 0,
    clamp: true,
    help: "database size quota in bytes, history included; 0: 2 GiB, negative: no quota",
  },
  "auto-compaction-mode": {
    kind: "string",
    default: "periodic",
    oneOf: ["periodic", "revision"],
    help: "whether --auto-compaction-retention is a time or a number of revisions",
  },
  "auto-compaction-retention": text("history kept: hours or a duration (periodic), or revisions; 0 turns it off", "0"),
  "auto-compaction-bytes": {
    kind: "int",
    default: 0,
    min: 0,
    help: "history size in bytes above which the oldest revisions are compacted early (periodic mode); 0: no limit",
  },
  archive: toggle("keep compacted revisions in <data-dir>/archive, where the History service reads them"),
  "archive-retention": duration("history that the archive keeps; 0: no limit", 30 * dayMs),
  "archive-bytes": count("archive size above which the oldest history is dropped early; 0: no limit", 2 * 1024 ** 3),
  "archive-secret-prefixes": list(
    "prefixes of the keys whose replaced values the archive erases after --archive-secret-retention",
    "/registry/secrets/",
  ),
  "archive-secret-retention": duration(
    "how long the archive keeps a secret's value after it was overwritten or deleted; 0: no limit",
    dayMs,
  ),
  "archive-heartbeat-prefixes": list(
    "prefixes of the keys whose updates are thinned in old history if they change only timestamps",
    "/registry/leases/",
  ),
  "archive-heartbeat-retention": duration("how long the archive keeps every heartbeat; 0: no limit", dayMs),
  "max-request-bytes": count("maximum request size in bytes, at most 64 MiB", 1_572_864, {
    min: 1024,
    max: 64 * 1024 * 1024,
  }),
  "max-txn-ops": count("maximum number of operations in a transaction", txnOpsMaxDefault),
  "cert-file": optional("server certificate for clients (PEM)"),
  "key-file": optional("private key of --cert-file"),
  "auto-tls": toggle("serve clients with a generated self-signed certificate when there is no --cert-file"),
  "self-signed-cert-validity": count("validity of generated certificates, in years", 1, { min: 1, max: 100 }),
  "client-cert-auth": toggle("require client certificates"),
  "trusted-ca-file": optional("CA that client certificates are verified against"),
  "client-crl-file": optional("certificate revocation list for clients (DER or PEM)"),
  "client-cert-allowed-cn": optional("common names, separated by commas; a client's certificate must have one"),
  "client-cert-allowed-hostname": optional(
    "host names or addresses, separated by commas; a client's certificate must be valid for one",
  ),
  "peer-cert-file": optional("certificate for peer traffic (PEM), server and client"),
  "peer-key-file": optional("private key of --peer-cert-file"),
  "peer-auto-tls": toggle("use a generated self-signed certificate for peer traffic; peers are then not verified"),
  "peer-client-cert-file": optional("separate client certificate for outbound peer connections (PEM)"),
  "peer-client-key-file": optional("private key of --peer-client-cert-file"),
  "peer-client-cert-auth": toggle("require client certificates from peers"),
  "peer-trusted-ca-file": optional("CA that peers are verified against"),
  "peer-crl-file": optional("certificate revocation list for peers (DER or PEM)"),
  "peer-cert-allowed-cn": optional("common names, separated by commas; a peer's certificate must have one"),
  "peer-cert-allowed-hostname": optional(
    "host names or addresses, separated by commas; a peer's certificate must be valid for one",
  ),
  "listen-metrics-urls": list("additional URLs that serve /metrics and the health endpoints"),
  metrics: text("basic or extensive, which adds a latency histogram per RPC (grpc_server_handling_seconds)", "basic"),
  "enable-grpc-gateway": toggle("serve the JSON gateway under /v3/", true),
  cors: list("origins allowed to make cross-origin (CORS) requests; *: all (default none)"),
  "host-whitelist": list("Host header values accepted without TLS (default any)"),
  "cipher-suites": list("cipher suites of TLS 1.2 by their Go names (default: Node's)"),
  "tls-min-version": { kind: "string", default: "TLS1.2", oneOf: ["", "TLS1.2", "TLS1.3"], help: "lowest TLS version" },
  "tls-max-version": { kind: "string", default: "", oneOf: ["", "TLS1.2", "TLS1.3"], help: "highest TLS version" },
  "bcrypt-cost": {
    kind: "int",
    default: bcryptCosts.usual,
    clamp: true,
    help: `bcrypt cost for new passwords, from ${bcryptCosts.min} to ${bcryptCosts.max}`,
  },
  "auth-token-ttl": count("seconds after which an unused simple token expires", 300, { max: 31_536_000 }),
  "auth-token": text("auth token type: simple, or jwt,sign-method=...,priv-key=...,pub-key=...,ttl=...", "simple"),
  ...graduated("watch-progress-notify-interval", duration("interval of watch progress notifications", 600_000)),
  ...graduated("warning-unary-request-duration", duration("log unary requests that take longer than this", 300)),
  "config-file": optional(
    "YAML file with settings by flag name; the command line and ETCD_* variables take precedence",
  ),
  ...eventLogFlags("NATS servers that revisions are published to"),
  "event-log-capture": toggle(
    "keep recent revisions in NATS JetStream for replay; if false, consumers fetch missed ones from the store",
    true,
  ),
} as const satisfies FlagSpec;

export type StoreFlagValues = FlagValues<typeof storeFlags>;

/** What is wrong with the flags: a problem prevents the start, and a warning is logged. */
export type Findings = { readonly problems: string[]; readonly warnings: string[] };
