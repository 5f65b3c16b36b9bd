// `npm run bench -- NAME`: benchmarks are programs that print figures, never tests with a time limit.
import { apiserver } from "./apiserver.ts";
import { cluster } from "./cluster.ts";
import { dashboard } from "./dashboard.ts";
import { dns } from "./dns.ts";
import { envtest } from "./envtest.ts";
import { feed } from "./feed.ts";
import { footprint } from "./footprint.ts";
import { history } from "./history.ts";
import { kubelets } from "./kubelets.ts";
import { libraries } from "./libraries.ts";
import { logs } from "./logs.ts";
import { nodes } from "./nodes.ts";
import { overload } from "./overload.ts";
import { plan } from "./plan.ts";
import { proxy } from "./proxy.ts";
import { recording } from "./recording.ts";
import { repeatRuns } from "./repeat-runs.ts";
import { scale } from "./scale.ts";
import { scheduler } from "./scheduler.ts";
import { stalls } from "./stalls.ts";
import { storeSize } from "./store-size.ts";
import { storeCpu } from "./store-cpu.ts";
import { storeGo } from "./store-go.ts";
import { store } from "./store.ts";
import { why } from "./why.ts";

const benches: Readonly<
  Record<string, { readonly what: string; readonly run: (args: readonly string[]) => Promise<void> }>
> = {
  apiserver: { what: "one API server against kube-apiserver: requests and watchers, by CPU time", run: apiserver },
  cluster: {
    what: "10,000 pods of one Deployment on 1,000 simulated nodes: rate, CPU per pod by process",
    run: cluster,
  },
  dashboard: { what: "100,000 pods in a browser: first page, scrolling, filtering, what is sent", run: dashboard },
  dns: { what: "cluster DNS: responses per second, and CPU time per response", run: dns },
  envtest: { what: "the start of envtest beside upstream's programs, and the reset of a test cluster", run: envtest },
  feed: { what: "the change feed and its relay: delay to a consumer, catching up, memory", run: feed },
  footprint: { what: "time from `up` to Ready nodes; memory and idle CPU of every process", run: footprint },
  history: {
    what: "a month of 100 nodes: its archive, its index, and log, blame and why at its far end",
    run: history,
  },
  kubelets: { what: "API server CPU time per kubelet, in a small and a large cluster", run: kubelets },
  libraries: { what: "metrics, the DNS codec and HTTP/2 beside the libraries that could replace them", run: libraries },
  logs: { what: "20,000 log lines a second from one node, and API write latency with and without them", run: logs },
  nodes: { what: "real containers: time to Running, a full node, a rolling restart under load", run: nodes },
  overload: { what: "leases and elections while one client floods an API server or the store", run: overload },
  plan: { what: "keelson plan on 1,000 and 10,000 pods: an apply, a drain and a lost zone", run: plan },
  proxy: { what: "nftables sync of 10,000 Services, and an update of one", run: proxy },
  recording: { what: "the memory of keelson record with 10,000 pods; plan prints it too", run: recording },
  scale: { what: "clusterloader2 on 5,000 nodes and 150,000 pods, while the store's leaders are killed", run: scale },
  scheduler: {
    what: "scheduling throughput with the workloads of upstream's scheduler_perf",
    run: scheduler,
  },
  stalls: {
    what: "small requests beside each of the largest operations, on 10 GB: waits, elections, memory",
    run: stalls,
  },
  store: { what: "the store against etcd: throughput, watchers, failover, as ratios", run: store },
  "store-cpu": { what: "CPU time per put, by member and thread", run: storeCpu },
  "store-go": {
    what: "the store against etcd with mutual TLS and the official Go client: rates, memory",
    run: storeGo,
  },
  "store-size": { what: "a million keys: memory, restart, pauses, reading everything", run: storeSize },
  why: { what: "keelson why against kube-apiserver: a namespace of 100 pods, and a cluster of 10,000", run: why },
};

const runsMax = 99;
const [name = "", ...words] = process.argv.slice(2);
const runsFlag = words.find((word) => /^--runs(=|$)/.test(word));
const runs = runsFlag === undefined ? 1 : Number(runsFlag.slice("--runs=".length));
const args = words.filter((word) => word !== runsFlag);
const bench = benches[name];
if (bench === undefined || !Number.isInteger(runs) || runs < 1 || runs > runsMax) {
  const lines = Object.entries(benches).map(([known, { what }]) => `  ${known.padEnd(12)} ${what}`);
  process.stderr.write(`npm run bench -- NAME [--runs=N], with NAME one of\n${lines.join("\n")}\n`);
  process.stderr.write(`--runs=N, up to ${runsMax}, repeats it, and ends with the median and range of each figure.\n`);
  process.exit(1);
}
if (runs === 1) await bench.run(args);
else if (!(await repeatRuns([...process.execArgv, import.meta.filename, name, ...args], runs))) process.exitCode = 1;
