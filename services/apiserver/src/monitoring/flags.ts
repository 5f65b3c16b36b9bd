// The flags for monitoring: the components whose metrics this server publishes, and the metrics database.
import type { FlagSpec, FlagValues } from "@keelson/process";

export const monitoringFlags = {
  "component-metrics": {
    kind: "list",
    default: [],
    help: "NAME=HOST:PORT of the health endpoint of a kube-scheduler, kube-controller-manager or kube-dns on this host, whose metrics are then served on that port of the advertised address and published as a Service in kube-system; kube-proxy=:PORT publishes that port of every node",
  },
  "metrics-database-url": {
    kind: "string",
    default: undefined,
    help: "base URL of a Prometheus query API with the kubelets' metrics, for usage over time; without it, the last 15 minutes are served",
  },
  "monitoring-password-file": {
    kind: "string",
    default: undefined,
    help: "file with the password of the user keelson, for --metrics-database-url and the health endpoints of --component-metrics",
  },
  "supervisor-socket": {
    kind: "string",
    default: undefined,
    help: "control socket of the supervisor that tracks the cluster's problems, which this server then serves in its API and its metrics",
  },
} as const satisfies FlagSpec;

const componentNames = ["kube-scheduler", "kube-controller-manager", "kube-dns", "kube-proxy"] as const;

export type ComponentName = (typeof componentNames)[number];

/** `host` is empty for the proxy, which runs on every node. */
export type ComponentMetrics = { readonly name: ComponentName; readonly host: string; readonly port: number };

export type MonitoringConfig = {
  readonly components: readonly ComponentMetrics[];
  readonly databaseUrl: string | undefined;
  readonly passwordFile?: string | undefined;
  readonly supervisorSocket?: string | undefined;
};

/** Appends what is wrong to `problems`. */
export function monitoringConfigOf(values: FlagValues<typeof monitoringFlags>, problems: string[]): MonitoringConfig {
  const components = values["component-metrics"].flatMap((item) => {
    const [, word, host = "", digits] = /^([^=]+)=(.*):(\d{1,5})$/.exec(item) ?? [];
    const [name, port] = [componentNames.find((known) => known === word), Number(digits)];
    if (name !== undefined && port > 0 && port < 65_536 && (host === "") === (name === "kube-proxy"))
      return { name, host, port };
    problems.push(
      `--component-metrics: ${JSON.stringify(item)} is neither NAME=HOST:PORT of a known component nor kube-proxy=:PORT`,
    );
    return [];
  });
  const databaseUrl = values["metrics-database-url"]?.replace(/\/$/, "") || undefined;
  if (databaseUrl !== undefined && !/^https?:\/\/[^/@?]+(\/[^?]*)?$/.test(databaseUrl))
    problems.push("--metrics-database-url must be an http or https URL without credentials or a query");
  return {
    components,
    databaseUrl,
    passwordFile: values["monitoring-password-file"],
    supervisorSocket: values["supervisor-socket"],
  };
}
