// Upstream's scale limit under faults. An unmodified clusterloader2 fills a cluster of simulated nodes and judges upstream's
// SLOs, while the store's leader is killed at intervals. Everything runs in a network namespace with only loopback.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type LocalCluster, smallControlPlane, startLocalCluster, temporaryDirectory } from "../e2e/local-cluster.ts";
import { createOfflineMachine, type OfflineMachine } from "../e2e/offline-machine.ts";
import { endProcess } from "../harness/end-process.ts";
import { clusterPids } from "./cluster/pids.ts";
import { UsageLog } from "./cluster/usage-log.ts";
import { print } from "./print.ts";
import { startPrometheus } from "./scale/prometheus.ts";
import { summarize } from "./scale/summary.ts";

const help = `npm run bench -- scale [FLAGS]     (needs root, clusterloader2 and Prometheus 2)
  --clusterloader2 PATH   the load generator (clusterloader2, from PATH)
  --prometheus PATH       (prometheus, from PATH)
  --nodes N               simulated nodes, which renew their Leases every 10 s (5000)
  --pods N                (150000)
  --services N            each has a Deployment; a multiple of 50 (10000)
  --rate N                pods per second (90)
  --kill-every N          seconds between kills of the store's leader (60)
  --reports DIR           for clusterloader2's log and reports (a temporary directory)
`;

const options = {
  clusterloader2: { type: "string", default: "clusterloader2" },
  prometheus: { type: "string", default: "prometheus" },
  nodes: { type: "string", default: "5000" },
  pods: { type: "string", default: "150000" },
  services: { type: "string", default: "10000" },
  rate: { type: "string", default: "90" },
  "kill-every": { type: "string", default: "60" },
  reports: { type: "string" },
  help: { type: "boolean", default: false },
} as const;

type Values = ReturnType<typeof parseArgs<{ options: typeof options }>>["values"];

const stopMs = 10_000;
/** The generator's own timeouts end it long before. */
const generatorLimitMs = 3 * 3_600_000;

export async function scale(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  if (values.help) return print(help);
  const reports = resolve(values.reports ?? temporaryDirectory("scale"));
  mkdirSync(reports, { recursive: true });
  await using cleanup = new AsyncDisposableStack();
  const machine = cleanup.adopt(createOfflineMachine(`keelson-scale-${process.pid}`), ({ remove }) => remove());
  const cluster = cleanup.adopt(await startCluster(machine, values.nodes), ({ remove }) => remove());
  const prometheus = await startPrometheus(values.prometheus, machine, cluster);
  cleanup.defer(prometheus.stop);
  print(`${values.pods} pods and ${values.services} Services on ${values.nodes} nodes; reports in ${reports}`);
  const generator = startGenerator(values, { machine, cluster, reports });
  cleanup.defer(() => endProcess(generator, "SIGTERM", stopMs));
  const tools = { prometheus: prometheus.pid, clusterloader2: generator.pid ?? 0 };
  using usage = new UsageLog(() => clusterPids(cluster.dataDir), tools);
  const exited = once(generator, "exit");
  let kills = 0;
  while (
    await Promise.race([exited.then(() => false), sleep(Number(values["kill-every"]) * 1000, true, { ref: false })])
  ) {
    const leader = await cluster.leader("store");
    print(`killing ${leader.name} at revision ${leader.revision}`);
    if (leader.pid !== undefined) process.kill(leader.pid, "SIGKILL");
    kills++;
  }
  const report = await cluster.status();
  for (const [name, figure] of Object.entries(usage.figures())) print(`${name.padEnd(44)}${figure.toFixed(2)}`);
  const restarted = report.processes.filter(({ kind, restarts }) => kind !== "store" && restarts > 0);
  print(
    `\n${kills} leaders killed; other processes that restarted: ${restarted.map(({ name }) => name).join(", ") || "none"}`,
  );
  print(summarize(reports));
  print(`clusterloader2 exited with ${generator.exitCode}`);
  if (generator.exitCode !== 0) process.exitCode = 1;
}

function startCluster({ enter }: OfflineMachine, nodes: string): Promise<LocalCluster> {
  const flags = [
    ...smallControlPlane.filter((flag) => !flag.startsWith("--store-members")),
    "--store-members=3",
    "--runtime=hollow",
    `--nodes=${nodes}`,
    "--extra-args=kubelet.node-lease-duration=40",
  ];
  return startLocalCluster(flags, temporaryDirectory("scale"), enter);
}

type Setting = { readonly machine: OfflineMachine; readonly cluster: LocalCluster; readonly reports: string };

function startGenerator(values: Values, { machine, cluster, reports }: Setting): ReturnType<typeof spawn> {
  const [program, ...words] = [
    ...machine.enter,
    values.clusterloader2,
    "--provider=skeleton",
    `--kubeconfig=${cluster.report.kubeconfig ?? ""}`,
    `--testconfig=${join(import.meta.dirname, "scale", "load.yaml")}`,
    `--report-dir=${reports}`,
    "--enable-prometheus-server",
    "--tear-down-prometheus-server=false",
    "--enable-exec-service=false",
  ];
  const env = {
    ...process.env,
    CL2_PODS: values.pods,
    CL2_SERVICES: values.services,
    CL2_PODS_PER_SECOND: values.rate,
  };
  const log = openSync(join(reports, "clusterloader2.log"), "w");
  const child = spawn(program, words, { env, stdio: ["ignore", log, log], timeout: generatorLimitMs });
  closeSync(log);
  return child;
}
