// clusterloader2 reads request latencies from the Prometheus behind the Service monitoring/prometheus-k8s. Simulated nodes run no
// programs, so a Prometheus on the host takes the address of a pod that is never scheduled, and is an endpoint of this Service.
import { spawn } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type LocalCluster, type Ran, temporaryDirectory } from "../../e2e/local-cluster.ts";
import type { OfflineMachine } from "../../e2e/offline-machine.ts";
import { endProcess } from "../../harness/end-process.ts";

export type Prometheus = { readonly pid: number; readonly stop: () => Promise<void> };

const address = "192.0.2.9";
const port = 9090;
const stopMs = 10_000;

const manifests = `---
{ apiVersion: v1, kind: Namespace, metadata: { name: monitoring } }
---
{ apiVersion: v1, kind: ServiceAccount, metadata: { name: host, namespace: monitoring } }
---
apiVersion: v1
kind: Pod
metadata: { name: prometheus, namespace: monitoring }
spec:
  schedulerName: none
  serviceAccountName: host
  containers: [{ name: prometheus, image: prometheus }]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: host, namespace: monitoring, labels: { kubernetes.io/service-name: prometheus-k8s } }
addressType: IPv4
ports: [{ name: web, port: ${port} }]
endpoints: [{ addresses: [${address}], targetRef: { kind: Pod, namespace: monitoring, name: prometheus } }]
`;

export async function startPrometheus(
  program: string,
  { enter }: OfflineMachine,
  cluster: LocalCluster,
): Promise<Prometheus> {
  outputOf(await cluster.kubectlApply(manifests));
  const status = JSON.stringify({ status: { podIP: address } });
  outputOf(await cluster.kubectl("patch", "-nmonitoring", "pod/prometheus", "--subresource=status", "-p", status));
  outputOf(await cluster.run("ip", ["address", "add", `${address}/32`, "dev", "lo"]));
  const folder = temporaryDirectory("prometheus");
  const configuration = join(folder, "prometheus.yml");
  const job = {
    job_name: "keelson",
    scrape_interval: "15s",
    basic_auth: { username: "keelson", password_file: join(cluster.dataDir, "data", "monitoring.password") },
    static_configs: [{ targets: targetsOf(cluster) }],
  };
  writeFileSync(configuration, JSON.stringify({ scrape_configs: [job] }));
  const [command, ...words] = [
    ...enter,
    program,
    `--config.file=${configuration}`,
    `--storage.tsdb.path=${join(folder, "data")}`,
    `--web.listen-address=${address}:${port}`,
    "--log.level=error",
  ];
  const child = spawn(command, words, { stdio: ["ignore", "ignore", "inherit"] });
  return {
    pid: child.pid ?? 0,
    stop: async () => {
      await endProcess(child, "SIGTERM", stopMs);
      rmSync(folder, { recursive: true });
    },
  };
}

/** clusterloader2 waits for four targets. */
function targetsOf({ report }: LocalCluster): readonly string[] {
  return report.processes.flatMap(({ pid }) => {
    const flags = readFileSync(`/proc/${pid}/cmdline`, "utf8");
    return /--(?:health-address=|listen-metrics-urls=http:\/\/)([\d.:]+)/.exec(flags)?.[1] ?? [];
  });
}

function outputOf({ code, out, err }: Ran): string {
  if (code !== 0) throw new Error(err);
  return out;
}
