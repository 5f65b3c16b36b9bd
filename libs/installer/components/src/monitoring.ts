// Adds monitoring to a host's processes: its API servers publish the other components' metrics, and where VictoriaMetrics or
// Prometheus is installed, it scrapes this host's processes and every kubelet, and the API servers query it for charts.
// The database, and the metrics that name objects, need a password.
import { bcryptHashOfRandom } from "@keelson/adapters/bcrypt-hash";
import { monitoringUser } from "@keelson/process";
import { findProgram, type Layout, type ProcessKind, type ProcessSpec } from "@keelson/supervisor";
import type { TlsFiles } from "./instance.ts";
import { type MonitoringCredential, monitoringCredential } from "./monitoring-credential.ts";
import { environment, type Flags, render } from "./own-process.ts";

export type MetricsDatabase = { readonly engine: "victoria-metrics" | "prometheus"; readonly binary: string };

export type MonitoringOptions = {
  readonly layout: Pick<Layout, "controlSocket" | "data" | "dataDir" | "log">;
  /** Undefined if the cluster has no address that a pod could reach, and therefore no Services for scraping. */
  readonly published: { readonly proxyPort: number | undefined } | undefined;
  readonly database: MetricsDatabaseOptions | undefined;
};

export type MetricsDatabaseOptions = MetricsDatabase & {
  readonly host: string;
  readonly port: number;
  /** Where it asks for the kubelets' addresses. */
  readonly apiUrl: string;
  /** Accepted by the API server and by kubelets. */
  readonly tls: TlsFiles;
};

const retention = "7d";

/** The `job` label of each component that upstream also has. */
const jobs: Partial<Record<ProcessKind, string>> = {
  store: "etcd",
  scheduler: "kube-scheduler",
  "controller-manager": "kube-controller-manager",
  dns: "kube-dns",
  proxy: "kube-proxy",
};
const relayed: ReadonlySet<ProcessKind> = new Set(["scheduler", "controller-manager", "dns"]);
/** Their metrics name StatefulSets, webhooks and other objects. Upstream's need authentication too. */
const guarded: ReadonlySet<ProcessKind> = new Set(["apiserver", "scheduler", "controller-manager"]);

/** VictoriaMetrics is preferred, since it needs less memory. */
export function findMetricsDatabase(): MetricsDatabase | undefined {
  for (const engine of ["victoria-metrics", "prometheus"] as const) {
    const binary = findProgram(engine);
    if (binary !== undefined) return { engine, binary };
  }
  return undefined;
}

export function withMonitoring(specs: readonly ProcessSpec[], options: MonitoringOptions): readonly ProcessSpec[] {
  const { published, database } = options;
  const apiservers = specs.filter(({ kind }) => kind === "apiserver");
  if (apiservers.length === 0) return specs;
  const components = specs
    .filter(({ kind }) => relayed.has(kind))
    .map((spec) => `${jobs[spec.kind]}=${metricsAddress(spec)}`);
  const proxies = published?.proxyPort === undefined ? [] : [`kube-proxy=:${published.proxyPort}`];
  const credential = monitoringCredential(options.layout);
  const withFlags = specs.map((plain) => {
    const spec = guarded.has(plain.kind) ? withPassword(plain, credential) : plain;
    const index = apiservers.indexOf(plain);
    if (index < 0) return spec;
    // A port has one listener, so the API servers of a host share the components between them.
    const own = components.filter((_, i) => i % apiservers.length === index);
    const flags = {
      "component-metrics": published && [...own, ...proxies],
      "monitoring-password-file": credential.file,
      "supervisor-socket": options.layout.controlSocket,
      "metrics-database-url": database && `http://${database.host}:${database.port}`,
    };
    return { ...spec, args: [...spec.args, ...render(flags)] };
  });
  if (database === undefined) return withFlags;
  return [...withFlags, databaseSpec(specs, options.layout, { ...database, credential })];
}

function withPassword(spec: ProcessSpec, { file, authorization, configFiles }: MonitoringCredential): ProcessSpec {
  return {
    ...spec,
    args: [...spec.args, ...render({ "health-password-file": file })],
    configFiles: { ...spec.configFiles, ...configFiles },
    metricsAuthorization: authorization,
  };
}

type Database = MetricsDatabaseOptions & { readonly credential: MonitoringCredential };

/** What makes an engine ask for the password. */
function authenticationOf(
  { engine, credential: { password } }: Database,
  layout: MonitoringOptions["layout"],
): { readonly flags: Flags; readonly env?: Record<string, string>; readonly configFiles?: Record<string, string> } {
  if (engine === "prometheus") {
    const file = layout.data("metrics-database-web.yaml");
    const config = { basic_auth_users: { [monitoringUser]: bcryptHashOfRandom(password) } };
    return { flags: { "web.config.file": file }, configFiles: { [file]: `${JSON.stringify(config)}\n` } };
  }
  // Older releases serve the last three paths without basic authentication.
  const secretFlags = ["httpAuth_password", "metricsAuthKey", "flagsAuthKey", "pprofAuthKey"];
  return {
    flags: { "envflag.enable": true, "envflag.prefix": "VM_", "httpAuth.username": monitoringUser },
    env: Object.fromEntries(secretFlags.map((flag) => [`VM_${flag}`, password])),
  };
}

function databaseSpec(
  specs: readonly ProcessSpec[],
  layout: MonitoringOptions["layout"],
  options: Database,
): ProcessSpec {
  const { credential, engine, host, port } = options;
  const authentication = authenticationOf(options, layout);
  const [name, address] = ["metrics-database", `${host}:${port}`];
  const [configFile, directory] = [layout.data(`${name}.yaml`), layout.data(engine)];
  const flags =
    engine === "prometheus"
      ? {
          "config.file": configFile,
          "web.listen-address": address,
          "storage.tsdb.path": directory,
          "storage.tsdb.retention.time": retention,
          "storage.tsdb.retention.size": "2GB",
        }
      : {
          "promscrape.config": configFile,
          "promscrape.httpSDCheckInterval": "15s",
          httpListenAddr: address,
          storageDataPath: directory,
          retentionPeriod: retention,
          // The store may share the disk.
          "storage.minFreeDiskSpaceBytes": "1GB",
          "memory.allowedBytes": "128MB",
          "search.latencyOffset": "1s",
        };
  return {
    name,
    kind: "metrics-database",
    stage: 3,
    command: options.binary,
    args: render({ ...flags, ...authentication.flags }),
    env: { ...environment({ layout }), ...authentication.env },
    configFiles: {
      ...credential.configFiles,
      ...authentication.configFiles,
      [configFile]: `${JSON.stringify(scrapeConfig(specs, options), undefined, 2)}\n`,
    },
    address: `http://${address}`,
    logFile: layout.log(name),
    probe: { kind: "http", host, port, path: "/-/ready", authorization: credential.authorization },
    metricsPort: undefined,
  };
}

/** Both engines read Prometheus' format. Debian's Prometheus is built without Kubernetes service discovery. */
function scrapeConfig(specs: readonly ProcessSpec[], { apiUrl, credential, engine, tls }: Database): object {
  const tlsConfig = { ca_file: tls.caFile, cert_file: tls.certFile, key_file: tls.keyFile };
  const discovery = { url: `${apiUrl}/apis/history.keelson.io/v1/scrapetargets`, tls_config: tlsConfig };
  const kubelets = ["/metrics", "/metrics/cadvisor", "/metrics/probes"].map((path) => ({
    job_name: `kubelet${path}`,
    scheme: "https",
    metrics_path: path,
    honor_labels: true,
    tls_config: tlsConfig,
    http_sd_configs: [engine === "prometheus" ? { ...discovery, refresh_interval: "15s" } : discovery],
    relabel_configs: [
      { target_label: "job", replacement: "kubelet" },
      { target_label: "metrics_path", replacement: path },
    ],
  }));
  const targets = (isGuarded: boolean): readonly object[] =>
    specs
      .filter(({ kind, metricsPort }) => kind !== "node" && metricsPort !== undefined)
      .filter(({ kind }) => guarded.has(kind) === isGuarded)
      .map((spec) => ({
        targets: [metricsAddress(spec)],
        labels: { job: jobs[spec.kind] ?? spec.kind, process: spec.name },
      }));
  const basicAuth = { username: monitoringUser, password_file: credential.file };
  return {
    global: { scrape_interval: "15s" },
    scrape_configs: [
      ...kubelets,
      { job_name: "keelson", static_configs: targets(false) },
      { job_name: "keelson-control-plane", basic_auth: basicAuth, static_configs: targets(true) },
    ],
  };
}

function metricsAddress({ host = "127.0.0.1", metricsPort }: ProcessSpec): string {
  return `${host}:${metricsPort}`;
}
