// The flags of `keelson-store`: etcd's names and defaults, plus those of the event log. The etcd flags that this store
// ignores or rejects are in unsupported-flags.ts.
import { txnOpsMaxDefault } from "@keelson/etcd";
import { bcryptCosts } from "@keelson/ports";
import type { Flag, FlagSpec } from "@keelson/process";
import { eventLogFlags } from "@keelson/process/internal";

const text = (help: string, value: string): Flag & { kind: "string"; default: string } => ({
  kind: "string",
  default: value,
  help,
});
const path = (help: string): { kind: "string"; default: string | undefined; help: string } => ({
  kind: "string",
  default: undefined,
  help,
});
const count = (help: string, value: number, bounds: { min?: number; max?: number } = {}) =>
  ({ kind: "int", default: value, min: 0, clamp: true, help, ...bounds }) as const;
const yes = (help: string): Flag & { kind: "bool" } => ({ kind: "bool", default: false, help });

const dayMs = 24 * 3_600_000;

/** The flags that have an effect. */
export const storeFlags = {
  name: text("name of this member, unique in the cluster", "default"),
  "data-dir": path("directory of this member's data (default <name>.etcd)"),
  "wal-dir": path("directory of the write-ahead log (default <data-dir>/wal)"),
  "listen-client-urls": { kind: "list", default: ["http://localhost:2379"], help: "URLs to serve clients on" },
  "listen-client-http-urls": {
    kind: "list",
    default: [],
    help: "URLs to serve HTTP on (JSON, health, metrics); the client URLs then serve gRPC only",
  },
  "advertise-client-urls": {
    kind: "list",
    default: [],
    help: "client URLs to advertise to the cluster (default: --listen-client-urls)",
  },
  "listen-peer-urls": { kind: "list", default: ["http://localhost:2380"], help: "URLs to listen on for peer traffic" },
  "initial-advertise-peer-urls": {
    kind: "list",
    default: [],
    help: "peer URLs to advertise to the cluster (default: this member's in --initial-cluster, else --listen-peer-urls)",
  },
  "peer-addresses-file": path(
    "file with the members' current addresses after an IP change, in /etc/hosts format: ADDRESS NAME",
  ),
  "initial-cluster": { kind: "list", default: [], help: "initial members as name=peerURL,..." },
  "discovery-srv": path("DNS domain whose SRV records (_etcd-server-ssl._tcp) list the initial members"),
  "discovery-srv-name": text("suffix of the SRV service name: _etcd-server-ssl-NAME._tcp", ""),
  "discovery-endpoints": {
    kind: "list",
    default: [],
    help: "gRPC endpoints of a store that serves as discovery service",
  },
  "discovery-token": path("name of this cluster in the discovery service"),
  "discovery-request-timeout": { kind: "duration", default: 5_000, help: "timeout of a discovery request" },
  "discovery-insecure-transport": {
    kind: "bool",
    default: true,
    help: "connect to the discovery service without TLS, unless its URL or a certificate flag asks for TLS",
  },
  "discovery-insecure-skip-tls-verify": yes("do not verify the discovery service's certificate"),
  "discovery-cacert": path("CA of the discovery service (PEM)"),
  "discovery-cert": path("client certificate for the discovery service (PEM)"),
  "discovery-key": path("private key of --discovery-cert"),
  "discovery-user": path("user name for the discovery service"),
  "discovery-password": path("password of --discovery-user"),
  "initial-cluster-state": {
    kind: "string",
    default: "new",
    oneOf: ["new", "existing"],
    help: "new to bootstrap a cluster, existing to join one",
  },
  "force-new-cluster": yes(
    "start a single-member cluster from this member's data, after the other members are permanently lost",
  ),
  "take-over": yes("make this replica the only member of a new store, after the voters are lost"),
  "strict-reconfig-check": {
    kind: "bool",
    default: true,
    help: "reject membership changes that would cause quorum loss",
  },
  "max-learners": count("maximum number of learners that this member allows as leader", 1),
  "experimental-max-learners": count("older name of --max-learners", 1),
  "auto-promote": yes("promote this learner as soon as it has caught up, without `member promote`"),
  "avoid-leadership": yes("vote and win elections, but hand leadership to an up-to-date member without this flag"),
  "initial-cluster-token": text("token that distinguishes clusters with the same peer URLs", "etcd-cluster"),
  "heartbeat-interval": { kind: "duration", default: 50, unit: "ms", help: "leader's heartbeat" },
  "election-timeout": {
    kind: "duration",
    default: 300,
    unit: "ms",
    help: "lower bound of the randomised election timeout; extended while disks or the network are slow",
  },
  "history-index": {
    kind: "string",
    default: "keep",
    oneOf: ["keep", "sparse", "full"],
    help: "sparse writes faster; full is --data-format=1; keep uses the existing index (sparse if new)",
  },
  "data-format": {
    kind: "string",
    default: "keep",
    oneOf: ["keep", "1", "2", "3", "4"],
    help: "convert the data directory at startup: 4 takes the least space, 3 can also be read by 0.5 and 0.6, and 2 by 0.1 to 0.4; keep uses the existing format (4 if new)",
  },
  "snapshot-count": count("applied entries between two log compactions", 10_000),
  "snapshot-catchup-entries": count(
    "entries kept after a log compaction, up to 16 MiB, so that a slow follower needs no snapshot",
    5_000,
  ),
  "experimental-snapshot-catchup-entries": count("older name of --snapshot-catchup-entries", 5_000),
  "unsafe-no-fsync": {
    kind: "bool",
    default: false,
    help: "for tests: do not wait for the disk, so that a crash of the machine may lose or damage the data",
  },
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
  archive: yes("keep compacted revisions in <data-dir>/archive, where the History service reads them"),
  "archive-retention": { kind: "duration", default: 30 * dayMs, help: "history that the archive keeps; 0: no limit" },
  "archive-bytes": count("archive size above which the oldest history is dropped early; 0: no limit", 2 * 1024 ** 3),
  "archive-secret-prefixes": {
    kind: "list",
    default: ["/registry/secrets/"],
    help: "prefixes of the keys whose replaced values the archive erases after --archive-secret-retention",
  },
  "archive-secret-retention": {
    kind: "duration",
    default: dayMs,
    help: "how long the archive keeps a secret's value after it was overwritten or deleted; 0: no limit",
  },
  "archive-heartbeat-prefixes": {
    kind: "list",
    default: ["/registry/leases/"],
    help: "prefixes of the keys whose updates are thinned in old history if they change only timestamps",
  },
  "archive-heartbeat-retention": {
    kind: "duration",
    default: dayMs,
    help: "how long the archive keeps every heartbeat; 0: no limit",
  },
  "max-request-bytes": count("maximum request size in bytes, at most 64 MiB", 1_572_864, {
    min: 1024,
    max: 64 * 1024 * 1024,
  }),
  "max-txn-ops": count("maximum number of operations in a transaction", txnOpsMaxDefault),
  "cert-file": path("server certificate for clients (PEM)"),
  "key-file": path("private key of --cert-file"),
  "auto-tls": yes("serve clients with a generated self-signed certificate when there is no --cert-file"),
  "self-signed-cert-validity": count("validity of generated certificates, in years", 1, { min: 1, max: 100 }),
  "client-cert-auth": yes("require client certificates"),
  "trusted-ca-file": path("CA that client certificates are verified against"),
  "client-crl-file": path("certificate revocation list for clients (DER or PEM)"),
  "client-cert-allowed-cn": path("common names, separated by commas; a client's certificate must have one"),
  "client-cert-allowed-hostname": path(
    "host names or addresses, separated by commas; a client's certificate must be valid for one",
  ),
  "peer-cert-file": path("certificate for peer traffic (PEM), server and client"),
  "peer-key-file": path("private key of --peer-cert-file"),
  "peer-auto-tls": yes("use a generated self-signed certificate for peer traffic; peers are then not verified"),
  "peer-client-cert-file": path("separate client certificate for outbound peer connections (PEM)"),
  "peer-client-key-file": path("private key of --peer-client-cert-file"),
  "peer-client-cert-auth": yes("require client certificates from peers"),
  "peer-trusted-ca-file": path("CA that peers are verified against"),
  "peer-crl-file": path("certificate revocation list for peers (DER or PEM)"),
  "peer-cert-allowed-cn": path("common names, separated by commas; a peer's certificate must have one"),
  "peer-cert-allowed-hostname": path(
    "host names or addresses, separated by commas; a peer's certificate must be valid for one",
  ),
  "listen-metrics-urls": {
    kind: "list",
    default: [],
    help: "additional URLs that serve /metrics and the health endpoints",
  },
  metrics: {
    kind: "string",
    default: "basic",
    help: "basic or extensive, which adds a latency histogram per RPC (grpc_server_handling_seconds)",
  },
  "enable-grpc-gateway": { kind: "bool", default: true, help: "serve the JSON gateway under /v3/" },
  cors: {
    kind: "list",
    default: [],
    help: "origins allowed to make cross-origin (CORS) requests; *: all (default none)",
  },
  "host-whitelist": { kind: "list", default: [], help: "Host header values accepted without TLS (default any)" },
  "cipher-suites": { kind: "list", default: [], help: "cipher suites of TLS 1.2 by their Go names (default: Node's)" },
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
  "watch-progress-notify-interval": {
    kind: "duration",
    default: 600_000,
    help: "interval of watch progress notifications",
  },
  "experimental-watch-progress-notify-interval": {
    kind: "duration",
    default: 600_000,
    help: "older name of --watch-progress-notify-interval",
  },
  "warning-unary-request-duration": {
    kind: "duration",
    default: 300,
    help: "log unary requests that take longer than this",
  },
  "experimental-warning-unary-request-duration": {
    kind: "duration",
    default: 300,
    help: "older name of --warning-unary-request-duration",
  },
  "config-file": path("YAML file with settings by flag name; the command line and ETCD_* variables take precedence"),
  ...eventLogFlags("NATS servers that revisions are published to"),
  "event-log-capture": {
    kind: "bool",
    default: true,
    help: "keep recent revisions in NATS JetStream for replay; if false, consumers fetch missed ones from the store",
  },
} as const satisfies FlagSpec;
