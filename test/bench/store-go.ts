// The store against etcd as users run them: three members of each, fsync on, mutual TLS between all of them, and the official
// Go client (store-go/), which spreads its requests over the members. The clusters are loaded in turns.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { createCa, issueCertificate } from "@keelson/pki";
import { anonymousMb, cpuSeconds } from "../harness/process-usage.ts";
import type { TlsFiles } from "../harness/store-members.ts";
import { type BenchCluster, startCluster } from "./store/cluster.ts";
import { ComparisonTable } from "./store/comparison-table.ts";

const help = `npm run bench -- store-go [FLAGS]     (needs Go)
  --etcd PATH      the peer's program (etcd, from PATH)
  --only REGEX     loads to run, such as "put, 1 " (all)
  --seconds N      length of each turn (3)
  --turns N        turns for each load and cluster (3)
  --keys N         distinct keys (20000)
  --cpu-prof DIR   write CPU profiles of the store's members
`;

const options = {
  etcd: { type: "string", default: "etcd" },
  only: { type: "string", default: "." },
  seconds: { type: "string", default: "3" },
  turns: { type: "string", default: "3" },
  keys: { type: "string", default: "20000" },
  "cpu-prof": { type: "string" },
  help: { type: "boolean", default: false },
} as const;

const loads = [
  { name: "put", load: "put", inFlight: 256, wanted: "≥ 1.5" },
  { name: "linearizable get", load: "get", inFlight: 256, wanted: "≥ 1.5" },
  { name: "get, then compare-and-swap", load: "swap", inFlight: 256, wanted: "≥ 1" },
  { name: "put", load: "put", inFlight: 1, wanted: "≥ 1" },
  { name: "linearizable get", load: "get", inFlight: 1, wanted: "≥ 1" },
];
const memoryRow = { name: "peak anonymous memory of a member", unit: "MB", digits: 0, wanted: "≤ 2" };
const memorySampleMs = 100;
const portBase = 27_900;
const run = promisify(execFile);

type Contender = { readonly cluster: BenchCluster; peakMb: number };
type Client = { readonly program: string; readonly tls: TlsFiles; readonly flags: readonly string[] };

export async function storeGo(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  if (values.help) return void process.stdout.write(help);
  const directory = mkdtempSync(join(tmpdir(), "bench-store-go-"));
  const table = new ComparisonTable();
  const all: Contender[] = [];
  const sampling = setInterval(() => all.forEach(sampleMemory), memorySampleMs);
  try {
    const program = join(directory, "store-load");
    await run("go", ["build", "-C", join(import.meta.dirname, "store-go"), "-o", program, "."], {
      env: { ...process.env, CGO_ENABLED: "0" },
    });
    const tls = await writeCertificates(directory);
    const client = { program, tls, flags: [`-keys=${values.keys}`, `-duration=${values.seconds}s`] };
    for (const [i, kind] of (["etcd", "keelson"] as const).entries()) {
      const place = { directory: join(directory, kind), portBase: portBase + 10 * i };
      const cluster = await startCluster({ kind, tls, ...place, etcd: values.etcd, profileTo: values["cpu-prof"] });
      all.push({ cluster, peakMb: 0 });
    }
    // Not counted: servers run for months, not for seconds.
    for (const load of ["fill", "swap"])
      for (const { cluster } of all) await measure(client, cluster, { load, inFlight: 256 });
    await measureLoads(client, all, { table, only: new RegExp(values.only), turns: Number(values.turns) });
  } finally {
    clearInterval(sampling);
    await Promise.all(all.map(({ cluster }) => cluster.stop()));
    rmSync(directory, { recursive: true, force: true });
  }
  const [version] = (await run(values.etcd, ["--version"])).stdout.split("\n");
  process.stdout.write(`${version}\n\n${table.toString()}`);
}

async function measureLoads(
  client: Client,
  all: readonly Contender[],
  { table, only, turns }: { readonly table: ComparisonTable; readonly only: RegExp; readonly turns: number },
): Promise<void> {
  for (const { name, wanted, ...order } of loads) {
    const row = { name: `${name}, ${order.inFlight} in flight`, unit: "/s", digits: 0, wanted };
    for (let turn = 0; turn < turns && only.test(row.name); turn++)
      for (const { cluster } of turn % 2 === 0 ? all : all.toReversed())
        table.note(row, cluster.kind, await measure(client, cluster, order));
  }
  for (const { cluster, peakMb } of all) table.note(memoryRow, cluster.kind, { figure: peakMb });
}

/** Requests per second, and the CPU time of all members for one request. */
async function measure(
  { program, tls, flags }: Client,
  { members }: BenchCluster,
  { load, inFlight }: { readonly load: string; readonly inFlight: number },
): Promise<{ readonly figure: number; readonly cpuMicros: number }> {
  const cpu = (): number => members.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0);
  const endpoints = members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`).join(",");
  const access = [`-endpoints=${endpoints}`, `-cacert=${tls.caFile}`, `-cert=${tls.certFile}`, `-key=${tls.keyFile}`];
  const cpuBefore = cpu();
  const { stdout } = await run(program, [...access, ...flags, `-load=${load}`, `-in-flight=${inFlight}`]);
  const { requests, seconds } = JSON.parse(stdout) as { readonly requests: number; readonly seconds: number };
  return { figure: requests / seconds, cpuMicros: ((cpu() - cpuBefore) * 1e6) / requests };
}

function sampleMemory(contender: Contender): void {
  contender.peakMb = Math.max(contender.peakMb, ...contender.cluster.members.map(({ pid }) => anonymousMb(pid)));
}

/** One certificate serves every member and the client. */
async function writeCertificates(directory: string): Promise<TlsFiles> {
  const ca = await createCa("bench-ca");
  const own = await issueCertificate(ca, {
    commonName: "bench",
    addresses: ["127.0.0.1"],
    usage: ["server", "client"],
  });
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text, { mode: 0o600 });
    return join(directory, name);
  };
  return {
    caFile: write("ca.crt", ca.certificate),
    certFile: write("tls.crt", own.certificate),
    keyFile: write("tls.key", own.key),
  };
}
