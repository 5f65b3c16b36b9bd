// Proves that etcd's flags, variables and configuration file are read as etcd reads them, and that everything
// wrong is named at once.
import { describe, expect, it } from "vitest";
import { withInitialMembers } from "./bootstrap/initial-members.ts";
import { parseStoreConfig, type StoreConfig } from "./config.ts";

function config(...argv: string[]): StoreConfig {
  const result = parseStoreConfig(argv, {});
  expect(result).toMatchObject({ ok: true });
  return (result as { config: StoreConfig }).config;
}

function problems(...argv: string[]): readonly string[] {
  const result = parseStoreConfig(argv, {});
  return result.ok ? [] : result.problems;
}

describe("defaults", () => {
  it("are a single member on etcd's ports", () => {
    const alone = config();
    expect(alone).toMatchObject({
      name: "default",
      dataDir: "default.etcd",
      advertiseClientUrls: ["http://localhost:2379"],
      advertisePeerUrls: ["http://localhost:2380"],
      initialCluster: [{ name: "default", peerUrls: ["http://localhost:2380"] }],
      token: "etcd-cluster",
      maxRequestBytes: 1_572_864,
      maxTxnOps: 128,
      snapshotCount: 10_000,
      quotaBytes: 2 * 1024 ** 3,
      autoCompaction: undefined,
    });
    expect(alone.listenClientUrls).toEqual([
      { text: "http://localhost:2379", secure: false, address: "localhost:2379" },
    ]);
  });
});

it("takes the usual cost for passwords in place of one out of range, and says so", () => {
  expect(config("--bcrypt-cost=12").bcryptCost).toBe(12);
  for (const cost of [0, 3, 32]) {
    expect(parseStoreConfig([`--bcrypt-cost=${cost}`], {})).toMatchObject({
      config: { bcryptCost: 10 },
      warnings: ["--bcrypt-cost must be from 4 to 16; using 10"],
    });
  }
});

describe("members", () => {
  const cluster = "a=http://127.0.0.1:1,b=http://127.0.0.1:2,b=http://127.0.0.1:3";

  it("come from --initial-cluster, and this one advertises what stands there", () => {
    const member = config("--name", "b", "--initial-cluster", cluster, "--listen-peer-urls=http://0.0.0.0:2");
    expect(member.initialCluster).toEqual([
      { name: "a", peerUrls: ["http://127.0.0.1:1"] },
      { name: "b", peerUrls: ["http://127.0.0.1:2", "http://127.0.0.1:3"] },
    ]);
    expect(member.advertisePeerUrls).toEqual(["http://127.0.0.1:2", "http://127.0.0.1:3"]);
  });

  it("must contain this one, with the URLs it advertises, and no URL twice, but only at the first start", async () => {
    const addresses = async (host: string) => [host === "localhost" ? "127.0.0.1" : host];
    const world = { names: { addresses } } as unknown as Parameters<typeof withInitialMembers>[0];
    const first = (...argv: string[]) => withInitialMembers(world, config(...argv));
    await expect(first("--name=c", "--initial-cluster", cluster)).rejects.toThrow(
      "--name c is not in --initial-cluster (a, b)",
    );
    const advertising = (url: string) =>
      first("--name=a", "--initial-cluster", cluster, "--initial-advertise-peer-urls", url);
    await expect(advertising("http://127.0.0.1:9")).rejects.toThrow(
      "--initial-cluster has a=http://127.0.0.1:1 but --initial-advertise-peer-urls is http://127.0.0.1:9",
    );
    expect((await advertising("http://localhost:1")).advertisePeerUrls).toEqual(["http://127.0.0.1:1"]);
    await expect(first("--name=a", "--initial-cluster", "a=http://h:1,b=http://h:1")).rejects.toThrow(
      "--initial-cluster: http://h:1 is given twice (a, b)",
    );
  });
});

describe("problems", () => {
  it("are all listed, and an unknown flag is named", () => {
    const all = problems("--nosuch=1", "--listen-client-urls=ftp://x", "--max-txn-ops=none");
    expect(all).toContain("unknown flag: --nosuch");
    const rest = problems(
      "--listen-client-urls=ftp://x",
      "--election-timeout=10",
      "--heartbeat-interval=50",
      "--initial-cluster-state=new",
      "--client-cert-auth",
    );
    expect(rest).toEqual([
      '--listen-client-urls: "ftp://x" is not a URL of the form http://host:port',
      '--advertise-client-urls: "ftp://x" is not a URL of the form http://host:port',
      "--client-cert-auth needs --trusted-ca-file",
      "--election-timeout (10ms) must be at least five times --heartbeat-interval (50ms)",
    ]);
  });

  it("include https without a certificate and a certificate without its key", () => {
    expect(problems("--listen-client-urls=https://h:1", "--cert-file=c")).toEqual([
      "--cert-file and --key-file must be given together",
      "--listen-client-urls: https://h:1 needs --cert-file and --key-file",
    ]);
  });
});

describe("defaults that depend", () => {
  it("make heartbeat and election fit when only one is given, and take an empty name for none", () => {
    expect(config("--heartbeat-interval=100")).toMatchObject({ heartbeatMs: 100, electionMs: 500 });
    expect(config("--election-timeout=100")).toMatchObject({ heartbeatMs: 20, electionMs: 100 });
    expect(config("--cert-file=", "--peer-crl-file=", "--wal-dir=")).toMatchObject({
      clientTls: undefined,
      walDir: "default.etcd/wal",
    });
  });
});

describe("sources", () => {
  const load = () => ({
    name: "from-file",
    "snapshot-count": 7,
    "client-transport-security": { "cert-file": "c", "key-file": "k" },
  });

  it("rank the command line above the environment above the file", () => {
    const result = parseStoreConfig(
      ["--config-file=f", "--max-txn-ops=5"],
      { ETCD_NAME: "from-env", ETCD_MAX_TXN_OPS: "6" },
      load,
    );
    expect(result).toMatchObject({
      ok: true,
      config: {
        name: "from-env",
        maxTxnOps: 5,
        snapshotCount: 7,
        clientTls: { certFile: "c", keyFile: "k", requireClientCertificate: false },
      },
    });
  });

  it("take etcd's flags that mean nothing here with a warning", () => {
    const result = parseStoreConfig(["--logger=zap", "--enable-v2"], {});
    expect(result).toMatchObject({ ok: true });
    expect(result.ok && result.warnings).toEqual([
      "--logger has no effect: logs are JSON lines on stderr",
      "--enable-v2 has no effect: there is no v2 API",
    ]);
  });

  it("refuse with a sentence what would surprise, and take the same flags with values that ask for nothing", () => {
    expect(problems("--proxy=on", "--discovery=https://d.test/x")).toEqual([
      "--discovery is not supported: there is no v2 discovery: use --initial-cluster, --discovery-srv or --discovery-endpoints",
      "--proxy is not supported: there is no v2 proxy",
    ]);
    expect(problems("--proxy=off", "--unsafe-no-fsync=false", "--discovery=")).toEqual([]);
  });

  it("let the command line replace a list from the environment, and skip empty variables", () => {
    const env = { ETCD_LISTEN_CLIENT_URLS: "http://0.0.0.0:1", ETCD_MAX_TXN_OPS: "", ETCD_LOG_LEVEL: "debug" };
    expect(parseStoreConfig(["--listen-client-urls=http://127.0.0.1:2"], env)).toMatchObject({
      config: { listenClientUrls: [{ address: "127.0.0.1:2" }], maxTxnOps: 128 },
      logLevel: "debug",
    });
  });

  it("read zero as etcd does, Go's integers, and durations in a file as nanoseconds", () => {
    expect(config("--watch-progress-notify-interval=0", "--snapshot-count=0", "--max-txn-ops=0x1_0")).toMatchObject({
      progressNotifyMs: 600_000,
      snapshotCount: 10_000,
      maxTxnOps: 16,
    });
    const file = { "watch-progress-notify-interval": 5e9, "auto-promote": "yes", typo: 1 };
    expect(parseStoreConfig(["--config-file=f"], {}, () => file)).toMatchObject({
      config: { progressNotifyMs: 5_000, autoPromote: true },
      warnings: ["typo in the configuration file has no effect: there is no such setting"],
    });
  });

  it("reject a mistyped key of the file", () => {
    expect(parseStoreConfig(["--config-file=f"], {}, () => ({ data_dir: "/data" }))).toEqual({
      ok: false,
      problems: ["unknown setting in the configuration file: data_dir (did you mean data-dir?)"],
    });
  });

  it.each([
    ["--listen-client-urls=https://10.0.0.1:2379,http://10.0.0.1:4001", "--trusted-ca-file=ca", false],
    ["--listen-client-http-urls=http://0.0.0.0:4001", "--trusted-ca-file=ca", false],
    ["--listen-peer-urls=http://10.0.0.1:2380", "--peer-trusted-ca-file=ca", false],
    ["--listen-client-urls=https://10.0.0.1:2379,http://127.0.0.1:2379", "--trusted-ca-file=ca", true],
    ["--listen-metrics-urls=http://0.0.0.0:2381", "--trusted-ca-file=ca", true],
    ["--listen-peer-urls=http://10.0.0.1:2380", "--trusted-ca-file=ca", true],
  ])("serve no data to the network without the certificate that they ask for: %s %s", (urls, ca, isAccepted) => {
    const parsed = parseStoreConfig([urls, ca, "--cert-file=c", "--key-file=k"], {});
    const problems = parsed.ok ? [] : parsed.problems;
    expect(problems).toEqual(isAccepted ? [] : [expect.stringContaining("would admit anyone on the network")]);
  });

  it("take a setting by its older name, too", () => {
    expect(config("--experimental-snapshot-catchup-entries=70").snapshotCatchupEntries).toBe(70);
    expect(config("--snapshot-catchup-entries=80").snapshotCatchupEntries).toBe(80);
    expect(config("--max-learners=2", "--experimental-max-learners=3").maxLearners).toBe(2);
    expect(config("--experimental-snapshot-catchup-entries=0").snapshotCatchupEntries).toBe(5_000);
  });

  it("know the names that later releases of etcd brought", () => {
    const strings = [
      ...[
        "client-cert-file",
        "client-key-file",
        "discovery-cacert",
        "discovery-cert",
        "discovery-key",
        "discovery-user",
      ],
      ...["discovery-dial-timeout", "discovery-keepalive-time", "discovery-keepalive-timeout", "discovery-password"],
      ...["discovery-request-timeout", "distributed-tracing-address", "distributed-tracing-instance-id"],
      ...["distributed-tracing-sampling-rate", "distributed-tracing-service-name"],
    ];
    const switches = ["discovery-insecure-transport", "discovery-insecure-skip-tls-verify"];
    expect(
      problems(
        ...strings.map((name) => `--${name}=${name.endsWith("timeout") ? "1s" : 1}`),
        ...switches.map((name) => `--${name}`),
      ),
    ).toEqual([]);
  });

  it("call other members with a certificate of its own, if there is one", () => {
    const peer = ["--peer-cert-file=server.crt", "--peer-key-file=server.key"];
    const own = ["--peer-client-cert-file=client.crt", "--peer-client-key-file=client.key"];
    expect(config(...peer).peerClientTls?.certFile).toBe("server.crt");
    expect(config(...peer, ...own)).toMatchObject({
      peerTls: { certFile: "server.crt" },
      peerClientTls: { certFile: "client.crt", keyFile: "client.key" },
    });
    expect(problems(...peer, own[0] ?? "")).toHaveLength(1);
  });

  it("read the sample file that comes with etcd", () => {
    const sample = {
      name: "default",
      "data-dir": null,
      "wal-dir": null,
      "snapshot-count": 10000,
      "heartbeat-interval": 100,
      "election-timeout": 1000,
      "quota-backend-bytes": 0,
      "listen-peer-urls": "http://localhost:2380",
      "listen-client-urls": "http://localhost:2379",
      "max-snapshots": 5,
      "max-wals": 5,
      cors: null,
      "initial-advertise-peer-urls": "http://localhost:2380",
      "advertise-client-urls": "http://localhost:2379",
      discovery: null,
      "discovery-fallback": "proxy",
      "discovery-proxy": null,
      "discovery-srv": null,
      "initial-cluster": null,
      "initial-cluster-token": "etcd-cluster",
      "initial-cluster-state": "new",
      "strict-reconfig-check": false,
      "enable-v2": true,
      "enable-pprof": true,
      proxy: "off",
      "proxy-failure-wait": 5000,
      "client-transport-security": {
        "cert-file": null,
        "key-file": null,
        "client-cert-auth": false,
        "trusted-ca-file": null,
        "auto-tls": false,
      },
      "peer-transport-security": {
        "cert-file": "p",
        "key-file": "k",
        "trusted-ca-file": "ca",
        "allowed-cn": "peer",
        "auto-tls": false,
      },
      debug: false,
      "log-package-levels": null,
      "log-outputs": ["stderr"],
      "force-new-cluster": false,
      "auto-compaction-mode": "periodic",
      "auto-compaction-retention": "1",
    };
    expect(parseStoreConfig(["--config-file=f"], {}, () => sample)).toMatchObject({
      ok: true,
      config: {
        heartbeatMs: 100,
        clientTls: undefined,
        peerTls: { allowedCommonNames: ["peer"], requireClientCertificate: true },
        autoCompaction: { mode: "periodic", retentionMs: 3_600_000 },
      },
    });
  });
});

describe("auto-compaction", () => {
  it("reads hours, durations and revisions", () => {
    expect(config("--auto-compaction-retention=2").autoCompaction).toEqual({
      mode: "periodic",
      retentionMs: 7_200_000,
    });
    expect(config("--auto-compaction-retention=30m").autoCompaction).toEqual({
      mode: "periodic",
      retentionMs: 1_800_000,
    });
    expect(config("--auto-compaction-mode=revision", "--auto-compaction-retention=1000").autoCompaction).toEqual({
      mode: "revision",
      revisions: 1000,
    });
    expect(config("--auto-compaction-mode=revision", "--auto-compaction-retention=1h").autoCompaction).toBeUndefined();
  });
});

describe("TLS", () => {
  const files = ["--cert-file=c", "--key-file=k", "--trusted-ca-file=ca"];

  it("takes suites by Go's names, versions, revocations and names", () => {
    const suites = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256";
    const flags = [
      `--cipher-suites=${suites}`,
      "--tls-min-version=TLS1.3",
      "--client-crl-file=crl",
      "--client-cert-allowed-hostname=h,i",
    ];
    expect(config(...files, ...flags).clientTls).toEqual({
      certFile: "c",
      keyFile: "k",
      caFile: "ca",
      requireClientCertificate: true,
      revocationFile: "crl",
      allowedCommonNames: undefined,
      allowedHostnames: ["h", "i"],
      ciphers: "ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-CHACHA20-POLY1305",
      minVersion: "TLSv1.3",
      maxVersion: "TLSv1.3",
    });
  });

  it("refuses unknown suites, crossed versions, and names without a CA", () => {
    expect(problems("--cipher-suites=AES128-SHA", ...files)).toEqual([
      "--cipher-suites: AES128-SHA is not the Go name of a cipher suite",
    ]);
    expect(problems("--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2", ...files)).toEqual([
      "--tls-min-version must not be above --tls-max-version",
    ]);
    expect(problems("--peer-cert-allowed-cn=a", "--peer-cert-allowed-hostname=b")).toEqual([
      "certificate name and revocation checks (b) need --peer-trusted-ca-file",
      "--peer-cert-allowed-cn and --peer-cert-allowed-hostname cannot be given together",
    ]);
  });
});
