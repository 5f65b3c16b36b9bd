// `npm run bench -- NAME`: benchmarks are programs that print figures, never tests with a time limit.
import { delimiter, dirname } from "node:path";
import { buildEtcd } from "../harness/go-programs.ts";
import { repeatRuns } from "./repeat-runs.ts";

type Bench = (args: readonly string[]) => Promise<void>;

/** Only the chosen benchmark is loaded, because a large heap would add its pauses to what the client measures. */
const benches: Readonly<Record<string, { readonly what: string; readonly load: () => Promise<Bench> }>> = {
  apiserver: {
    what: "one API server against kube-apiserver: requests and watchers, by CPU time",
    load: async () => (await import("./apiserver.ts")).apiserver,
  },
  cluster: {
    what: "a control plane beside upstream's: its start, its idle cost, and 10,000 pods on 1,000 nodes, by process",
    load: async () => (await import("./cluster.ts")).cluster,
  },
  envtest: {
    what: "the start of envtest beside upstream's programs, and the reset of a test cluster",
    load: async () => (await import("./envtest.ts")).envtest,
  },
  feed: {
    what: "the change feed and its relay: delay to a consumer, catching up, memory",
    load: async () => (await import("./feed.ts")).feed,
  },
  history: {
    what: "a month of 100 nodes: its archive, its index, and log, blame and why at its far end",
    load: async () => (await import("./history.ts")).history,
  },
  interfaces: {
    what: "each RPC, route, command, library call and page, on a small and a tenfold input, beside etcd and upstream",
    load: async () => (await import("./interfaces.ts")).interfaces,
  },
  libraries: {
    what: "metrics, the DNS codec and HTTP/2 beside the libraries that could replace them",
    load: async () => (await import("./libraries.ts")).libraries,
  },
  manual: {
    what: "every figure of docs/reference/performance.md, or of the sections whose titles have the given words",
    load: async () => (await import("./manual.ts")).manual,
  },
  plan: {
    what: "keelson plan on 1,000 and 10,000 pods: an apply, a drain and a lost zone",
    load: async () => (await import("./plan.ts")).plan,
  },
  proxy: {
    what: "nftables sync of 10,000 Services, and an update of one",
    load: async () => (await import("./proxy.ts")).proxy,
  },
  recording: {
    what: "the memory of keelson record with 10,000 pods; plan prints it too",
    load: async () => (await import("./recording.ts")).recording,
  },
  replacement: {
    what: "10 GB: the leader is killed and replaced, its transfer is cut twice, and nothing is lost",
    load: async () => (await import("./replacement.ts")).replacement,
  },
  scale: {
    what: "clusterloader2 on 5,000 nodes and 150,000 pods, while the store's leaders are killed",
    load: async () => (await import("./scale.ts")).scale,
  },
  stalls: {
    what: "small requests beside each of the largest operations, on 10 GB: waits, elections, memory",
    load: async () => (await import("./stalls.ts")).stalls,
  },
  steady: {
    what: "new pods at a fixed rate, beside upstream: p99s, backlog, CPU, memory, and the largest load that each holds",
    load: async () => (await import("./steady.ts")).steady,
  },
  store: {
    what: "the store against etcd: failover, a member's restart, and up to 1,000 watchers",
    load: async () => (await import("./store.ts")).store,
  },
  "store-go": {
    what: "the store against etcd with mutual TLS and the official Go client: rates, latencies, memory",
    load: async () => (await import("./store-go.ts")).storeGo,
  },
  "store-import": {
    what: "kube-apiserver with 1 GB moves from etcd to three members under load",
    load: async () => (await import("./store-import.ts")).storeImport,
  },
  why: {
    what: "keelson why against kube-apiserver: a namespace of 100 pods, and a cluster of 10,000",
    load: async () => (await import("./why.ts")).why,
  },
  "wiped-member": {
    what: "a member with 1 GB loses its disk and returns by itself, beside a scripted replacement on etcd",
    load: async () => (await import("./wiped-member.ts")).wipedMember,
  },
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
// Every benchmark compares with the same release of etcd.
process.env["PATH"] = [dirname(await buildEtcd()), process.env["PATH"]].join(delimiter);
if (runs === 1) await (await bench.load())(args);
else if (!(await repeatRuns([...process.execArgv, import.meta.filename, name, ...args], runs))) process.exitCode = 1;
