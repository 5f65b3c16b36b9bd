// The settings that `npm run parity -- flags` tries. Flags and their types come from the etcd binary, so a flag that a
// later etcd adds is tried too.
import { spawnSync } from "node:child_process";

/** Arguments that belong together. `@NAME` stands for a file of the run, and `file` is the content of `@config`. */
export type Setting = { readonly args: readonly string[]; readonly file?: string };

const valuesByType = {
  bool: ["true", "false", "1", "F"],
  integer: ["0", "1", "2", "-1", "+70", "0x400", "10_000", "4294967295", "9223372036854775807", "18446744073709551615"],
  duration: ["0", "500ms", "1.5s", "1h30m", "+10m", "-1s", "2562047h"],
  text: [""],
} as const;

/** Flags that etcd parses, but that its help leaves out or that make it exit by design. */
const unlisted = [
  "client-cert-file",
  "client-key-file",
  "peer-client-cert-file",
  "peer-client-key-file",
  "discovery-fallback",
  "v2-deprecation",
];
const notSettings: ReadonlySet<string> = new Set(["version", "help"]);

export function flagsOf(etcd: string): string[] {
  const { stdout, stderr } = spawnSync(etcd, ["--help"], { encoding: "utf8" });
  const listed = [...`${stdout}${stderr}`.matchAll(/^ {2}--([a-z0-9-]+)/gm)].map(([, name = ""]) => name);
  return [...new Set([...listed, ...unlisted])].filter((name) => !notSettings.has(name));
}

/** Found by which values etcd's parser takes. With --version it exits after parsing. */
function typeOf(etcd: string, flag: string): keyof typeof valuesByType {
  const takes = (value: string): boolean => spawnSync(etcd, [`--${flag}=${value}`, "--version"]).status === 0;
  if (takes("7s")) return takes("word") ? "text" : "duration";
  return takes("7") ? "integer" : takes("true") ? "bool" : "text";
}

/** Batches of settings with at most one value per flag, so that one start can try a whole batch. */
export function typedBatches(etcd: string, flags: readonly string[]): Setting[][] {
  const batches = new Map<string, Setting[]>();
  for (const flag of flags) {
    const type = typeOf(etcd, flag);
    for (const value of valuesByType[type])
      batches.set(`${type} ${value}`, [...(batches.get(`${type} ${value}`) ?? []), { args: [`--${flag}=${value}`] }]);
  }
  return [...batches.values()];
}

const each = (flag: string, values: readonly string[], ...more: readonly string[]): Setting[] =>
  values.map((value) => ({ args: [...more, `--${flag}=${value}`] }));
const together = (...args: readonly string[]): Setting => ({ args });
const file = (text: string): Setting => ({ args: ["--config-file=@config"], file: text });

const https = ["--listen-client-urls=https://127.0.0.1:2379", "--advertise-client-urls=https://127.0.0.1:2379"];
const peerHttps = [
  "--listen-peer-urls=https://127.0.0.1:2380",
  "--initial-advertise-peer-urls=https://127.0.0.1:2380",
  "--name=secure",
];
const clientTls = [...https, "--cert-file=@cert", "--key-file=@key"];
const peerTls = [...peerHttps, "--peer-cert-file=@cert", "--peer-key-file=@key"];
const clientCa = [...clientTls, "--trusted-ca-file=@ca"];
const peerCa = [...peerTls, "--peer-trusted-ca-file=@ca"];
const modernSuite = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
const allSuites = [
  ...["AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305_SHA256"],
  ...["RSA", "ECDHE_RSA", "ECDHE_ECDSA"].flatMap((exchange) =>
    [
      "RC4_128_SHA",
      "AES_128_CBC_SHA",
      "AES_256_CBC_SHA",
      "AES_128_CBC_SHA256",
      "AES_128_GCM_SHA256",
      "AES_256_GCM_SHA384",
    ].map((cipher) => `${exchange}_WITH_${cipher}`),
  ),
  ...["RSA", "ECDHE_RSA"].map((exchange) => `${exchange}_WITH_3DES_EDE_CBC_SHA`),
  ...["RSA", "ECDSA"].flatMap((key) => ["", "_SHA256"].map((hash) => `ECDHE_${key}_WITH_CHACHA20_POLY1305${hash}`)),
].map((name) => `TLS_${name}`);
const jwt = "jwt,pub-key=@cert,priv-key=@key,sign-method=ES256";

/** Values of the flags that take text, and settings of several flags. Each is tried alone. */
export const writtenSettings: readonly Setting[] = [
  ...each("name", ["infra-1.example", "näme with spaces"]),
  ...each("wal-dir", ["wal/elsewhere"]),
  ...each("listen-client-urls", [
    "http://0.0.0.0:2379",
    "http://:2379",
    "http://[::]:2379",
    "HTTP://localhost:2379",
    "http://127.0.0.1:0",
    "http://127.0.0.1:2379,http://127.0.0.1:2379",
    "http://127.0.0.1:2379, http://127.0.0.2:2379",
    "unix://localhost:2379",
    "unix:client.sock",
  ]),
  ...each("listen-peer-urls", ["http://:2380", "unix://localhost:2380", "http://127.0.0.1:2380,http://127.0.0.2:2380"]),
  ...each("listen-client-http-urls", ["http://127.0.0.1:2382"]),
  ...each("advertise-client-urls", [
    "http://a.test:1,https://b.test:2",
    "unix:/run/etcd.sock",
    "http://[fe80::1%25lo]:2379",
  ]),
  ...each("initial-advertise-peer-urls", ["http://127.0.0.1:1,http://127.0.0.2:2"], "--name=other"),
  ...each(
    "initial-cluster",
    ["default=http://localhost:2380", "default=http://127.0.0.1:2380"],
    "--initial-advertise-peer-urls=http://localhost:2380",
  ),
  together("--name=other", "--initial-cluster=default=http://localhost:2380"),
  ...each("initial-cluster-state", ["new"]),
  ...each("initial-cluster-token", ["a token"]),
  ...each("discovery-srv-name", ["blue"]),
  ...each("discovery-fallback", ["exit", "proxy"]),
  ...each("v2-deprecation", ["write-only", "write-only-skip-check", "write-only-drop-data", "gone"]),
  ...each("backend-bbolt-freelist-type", ["array", "map"]),
  ...each("auto-compaction-retention", ["1", "+2", "90m", "-1h", "0s"]),
  ...each("auto-compaction-retention", ["1000", "1h"], "--auto-compaction-mode=revision"),
  together("--heartbeat-interval=500", "--election-timeout=2500"),
  ...each("metrics", ["basic", "extensive", "other"]),
  ...each("cors", ["*", "http://a.test:80,https://b.test:443"]),
  ...each("host-whitelist", ["*", "a.test,b.test"]),
  ...each("log-level", ["debug", "warn", "error", "panic", "fatal"]),
  together("--logger=zap", "--log-format=console", "--log-outputs=stdout,etcd.log"),
  together("--log-outputs=etcd.log", "--enable-log-rotation", '--log-rotation-config-json={"maxsize":1}'),
  together(
    "--enable-distributed-tracing",
    "--distributed-tracing-address=127.0.0.1:4317",
    "--distributed-tracing-service-name=s",
    "--distributed-tracing-instance-id=i",
  ),
  ...each("feature-gates", ["InitialCorruptCheck=true,LeaseCheckpoint=true", "AllAlpha=true"]),
  ...each("auth-token", [
    "simple",
    "simple,a=b",
    jwt,
    `${jwt},ttl=1h`,
    `${jwt},other=1`,
    "jwt,pub-key=@cert,sign-method=ES256",
    "jwt,priv-key=@key,sign-method=HS256",
  ]),
  ...each(
    "cipher-suites",
    [allSuites.join(), modernSuite, `${modernSuite},TLS_AES_128_GCM_SHA256`, "TLS_AES_128_GCM_SHA256"],
    ...clientTls,
    ...peerTls,
  ),
  ...each("tls-min-version", ["TLS1.2", "TLS1.3"], ...clientTls),
  ...each("tls-max-version", ["TLS1.2", "TLS1.3"], ...clientTls),
  together(...https, "--auto-tls", ...peerHttps, "--peer-auto-tls", "--self-signed-cert-validity=200"),
  together(
    ...clientCa,
    "--client-cert-auth",
    "--client-crl-file=later.crl",
    "--client-cert-file=@cert",
    "--client-key-file=@key",
  ),
  together(
    ...peerCa,
    "--peer-client-cert-auth",
    "--peer-crl-file=later.crl",
    "--peer-client-cert-file=@cert",
    "--peer-client-key-file=@key",
  ),
  ...each("client-cert-allowed-hostname", ["a.test,127.0.0.1"], ...clientCa),
  ...each("peer-cert-allowed-hostname", ["a.test,127.0.0.1"], ...peerCa),
  ...each("peer-cert-allowed-cn", ["a,b"], ...peerCa),
  together(...clientTls, "--client-cert-auth"),
  together("--cert-file=@cert", "--key-file=@key", "--trusted-ca-file=@ca"),
  together("-v", "--vv=3", "--snapshot", "--cluster-active-size=9", "--peer-election-timeout=1", "--force"),
  file(""),
  file("watch-progress-notify-interval: 5000000000\nstrict-reconfig-check: no\nquota-backend-bytes: 8589934592"),
  file("enable-v2: false\nunknown-key: [1]\nlog-outputs: [stderr]\nlog-level: warn\ncipher-suites: []"),
  file(
    "socket-options: {reuse-port: true}\ndiscovery-config: {dial-timeout: 2000000000, secure: {insecure-transport: true}, auth: {username: u}}",
  ),
  file("client-transport-security: {cert-file: '@cert', key-file: '@key', trusted-ca-file: '@ca', allowed-cn: [a, b]}"),
  file("peer-transport-security: {auto-tls: true, skip-client-san-verification: true}"),
];
