// Adds monitoring to a host's processes: its API servers publish the other components' metrics, and where VictoriaMetrics or
// Prometheus is installed, it scrapes this host's processes and every kubelet, and the API servers query it for charts.
import { findProgram, type Layout, type ProcessKind, type ProcessSpec } from "@keelson/supervisor";
import type { TlsFiles } from "./instance.ts";
import { environment, render } from "./own-process.ts";

export type MetricsDatabase = { readonly engine: "victoria-metrics" | "prometheus"; readonly binary: string };

export type MonitoringOptions = {
  readonly layout: Pick<Layout, "data" | "dataDir" | "log">;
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
  const withFlags = specs.map((spec) => {
    const index = apiservers.indexOf(spec);
    if (index < 0) return spec;
    // A port has one listener, so the API servers of a host share the components between them.
    const own = components.filter((_, i) => i % apiservers.length === index);
    const flags = {
      "component-metrics": published && [...own, ...proxies],
      "metrics-database-url": database && `http://${database.host}:${database.port}`,
    };
    return { ...spec, args: [...spec.args, ...render(flags)] };
  });
  return database === undefined ? withFlags : [...withFlags, databaseSpec(specs, options.layout, database)];
}

function databaseSpec(
  specs: readonly ProcessSpec[],
  layout: MonitoringOptions["layout"],
  options: MetricsDatabaseOptions,
): ProcessSpec {
  const { engine, host, port } = options;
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
    args: render(flags),
    env: environment({ layout }),
    configFiles: { [configFile]: `${JSON.stringify(scrapeConfig(specs, options), undefined, 2)}\n` },
    address: `http://${address}`,
    logFile: layout.log(name),
    probe: { kind: "http", host, port, path: "/-/ready" },
    metricsPort: undefined,
  };
}

/** Both engines read Prometheus' format. Debian's Prometheus is built without Kubernetes service discovery. */
function scrapeConfig(specs: readonly ProcessSpec[], { apiUrl, engine, tls }: MetricsDatabaseOptions): object {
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
  const own = specs
    .filter(({ kind, metricsPort }) => kind !== "node" && metricsPort !== undefined)
    .map((spec) => ({
      targets: [metricsAddress(spec)],
      labels: { job: jobs[spec.kind] ?? spec.kind, process: spec.name },
    }));
  return {
    global: { scrape_interval: "15s" },
    scrape_configs: [...kubelets, { job_name: "keelson", static_configs: own }],
  };
}

function metricsAddress({ host = "127.0.0.1", metricsPort }: ProcessSpec): string {
  return `${host}:${metricsPort}`;
}
