// CPU microseconds per acknowledged write, by member and thread, with distinct keys at the leader. Unlike throughput,
// CPU time is reliable on a busy machine, so use it to guide optimization.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startCluster, type BenchCluster, type Member, type ServerKind } from "./store/cluster.ts";
import { type Load, startLoad } from "./store/load/load.ts";
import { type LoadName, loadNames } from "./store/load/requests.ts";

const help = `npm run bench -- store-cpu [--load NAME] [--puts N] [--in-flight N,N] [--value-bytes N,N] [--keys N]
    [--kinds etcd,keelson] [--etcd PATH] [--port-base N] [--cpu-prof DIR]
  --load      one of ${loadNames.join(", ")} (put); --puts: how many requests
`;

const defaults: Readonly<Record<string, string>> = {
  "--load": "put",
  "--value-bytes": "512",
  "--keys": "20000",
  "--etcd": "etcd",
  "--puts": "40000",
  "--in-flight": "256,1",
  "--kinds": "keelson",
  "--port-base": "22800",
  "--cpu-prof": "",
};

/** Puts until everything is compiled; their figures are printed too. */
const warmUpPuts = 30_000;

/** What a write leaves for later, such as a commit of the tables, belongs to its price. */
const afterMs = 700;

/** Threads below this many microseconds per request are summed up. */
const shownMicros = 0.3;

export async function storeCpu(args: readonly string[]): Promise<void> {
  const given = new Map(Object.entries(defaults));
  for (let i = 0; i < args.length; i += 2) given.set(args[i] as string, args[i + 1] ?? "");
  if (given.size > Object.keys(defaults).length) {
    process.stderr.write(help);
    process.exitCode = 1;
    return;
  }
  const option = (name: string): string => given.get(name) as string;
  const load = option("--load") as LoadName;
  const order = { load, valueBytes: option("--value-bytes").split(",").map(Number) };
  for (const kind of option("--kinds").split(",") as ServerKind[]) {
    const directory = mkdtempSync(join(tmpdir(), `bench-${kind}-`));
    const profileTo = option("--cpu-prof") === "" ? undefined : option("--cpu-prof");
    const portBase = Number(option("--port-base"));
    const cluster = await startCluster({ kind, directory, portBase, profileTo, etcd: option("--etcd") });
    const requests = startLoad(cluster, { seed: "1", keyCount: Number(option("--keys")) });
    try {
      await measure(cluster, requests, { ...order, load: "put", inFlight: 256, requests: warmUpPuts });
      for (const inFlight of option("--in-flight").split(",").map(Number)) {
        const share = Math.min(1, inFlight / 16); // one after the other they take their time
        await measure(cluster, requests, { ...order, inFlight, requests: Math.ceil(Number(option("--puts")) * share) });
      }
    } finally {
      await Promise.all([requests.stop(), cluster.stop()]);
      rmSync(directory, { recursive: true, force: true });
    }
  }
}

async function measure(cluster: BenchCluster, load: Load, order: Parameters<Load["run"]>[0]): Promise<void> {
  const leader = await cluster.leader();
  const before = cluster.members.map(threadNanos);
  const { requests, seconds } = await load.run(order);
  await sleep(afterMs);
  const rate = (requests / seconds).toFixed(0);
  process.stdout.write(
    `${cluster.kind}, ${order.load}, ${order.inFlight} in flight: ${rate} /s, us of CPU for each:\n`,
  );
  let sum = 0;
  for (const [i, member] of cluster.members.entries()) {
    const threads = perThread(before[i], threadNanos(member), requests);
    const total = [...threads.values()].reduce((all, micros) => all + micros, 0);
    const shown = [...threads].map(([name, micros]) => `${name} ${micros.toFixed(1)}`).join(", ");
    const role = member.name === leader.name ? "leader" : "follower";
    process.stdout.write(`  ${member.name} ${role.padEnd(8)} ${total.toFixed(1).padStart(6)}  (${shown})\n`);
    sum += total;
  }
  process.stdout.write(`  all          ${sum.toFixed(1).padStart(8)}\n`);
}

/** Nanoseconds on a CPU of every thread, by id and name. */
function threadNanos({ pid }: Member): Map<string, number> {
  const nanos = new Map<string, number>();
  for (const id of readdirSync(`/proc/${pid}/task`)) {
    const name = readFileSync(`/proc/${pid}/task/${id}/comm`, "utf8").trim();
    const spent = Number(readFileSync(`/proc/${pid}/task/${id}/schedstat`, "utf8").split(" ")[0]);
    nanos.set(`${Number(id) === pid ? "main" : name}/${id}`, spent);
  }
  return nanos;
}

function perThread(
  before: ReadonlyMap<string, number> | undefined,
  after: ReadonlyMap<string, number> | undefined,
  requests: number,
): Map<string, number> {
  const shown = new Map<string, number>();
  let rest = 0;
  for (const [thread, nanos] of after ?? []) {
    const micros = (nanos - (before?.get(thread) ?? 0)) / 1_000 / requests;
    if (micros >= shownMicros) shown.set(thread, micros);
    else rest += micros;
  }
  return shown.set("rest", rest);
}
