// Benchmarks one API server against kube-apiserver: requests per second, and per second of CPU time of server and store
// together. Both run at the same time and are loaded in turns, with varied requests.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Answer } from "./apiserver/client.ts";
import { repeat } from "./apiserver/repeat.ts";
import { type BenchServer, type ServerKind, startServer } from "./apiserver/servers.ts";
import { lease, namespaceOf, namespaces, pod, podStatus } from "./apiserver/objects.ts";
import { watchers } from "./apiserver/watchers.ts";
import { median } from "./median.ts";

const help = `npm run bench -- apiserver [--pods N] [--requests N] [--rounds N] [--in-flight N] [--watchers N] [--port-base N]
                                  [--only REGEX] [--kinds kubernetes,keelson] [--cpu-prof DIR]

Kubernetes' server takes part when kube-apiserver and etcd are on PATH.
`;

type Numbers = { pods: number; requests: number; rounds: number; inFlight: number; watchers: number; portBase: number };

/** One request of a load; `count` goes on from round to round, so that none repeats another. */
type Load = {
  readonly name: string;
  /** Share of the requests of one round: dear ones are asked less often. */
  readonly share: number;
  readonly send: (server: BenchServer, count: number, numbers: Numbers) => Promise<Answer>;
};

const podPath = (index: number): string => `/api/v1/namespaces/${namespaceOf(index)}/pods/pod-${index}`;
const leases = (index: number): string => `/apis/coordination.k8s.io/v1/namespaces/${namespaceOf(index)}/leases`;
const leasesHeld = 200;
/** A number that jumps over all of them. */
const scattered = (count: number, below: number): number => (count * 7_919) % below;

/** The version that each server has of a lease: who renews one sends what it was last told. */
const versions = new WeakMap<BenchServer, Map<number, string>>();

async function renew(server: BenchServer, count: number): Promise<Answer> {
  const index = count % leasesHeld;
  const known = versions.get(server) ?? new Map<number, string>();
  versions.set(server, known);
  const path = `${leases(index)}/node-${index}`;
  const versionIn = (body: Buffer): string => /"resourceVersion":"(\d+)"/.exec(body.toString())?.[1] ?? "";
  const resourceVersion = known.get(index) ?? versionIn((await server.client.ask("GET", path)).body);
  const answer = await server.client.ask("PUT", path, lease(index, count, resourceVersion));
  known.set(index, versionIn(answer.body));
  return answer;
}

const loads: readonly Load[] = [
  { name: "get a pod", share: 1, send: ({ client }, i, { pods }) => client.ask("GET", podPath(scattered(i, pods))) },
  {
    name: "list a namespace",
    share: 0.1,
    send: ({ client }, i) => client.ask("GET", `/api/v1/namespaces/${namespaceOf(i)}/pods`),
  },
  {
    name: "the same, as Go clients ask",
    share: 0.1,
    send: ({ client }, i) =>
      client.ask("GET", `/api/v1/namespaces/${namespaceOf(i)}/pods`, undefined, {
        accept: "application/vnd.kubernetes.protobuf,application/json",
      }),
  },
  {
    name: "list by label",
    share: 0.05,
    send: ({ client }, i) => client.ask("GET", `/api/v1/pods?labelSelector=app%3Dapp-${i % 97}`),
  },
  {
    name: "list a page of 500",
    share: 0.02,
    send: ({ client }) => client.ask("GET", "/api/v1/pods?limit=500"),
  },
  { name: "update a lease", share: 0.5, send: renew },
  {
    name: "patch a pod's status",
    share: 0.5,
    send: ({ client }, i, { pods }) => client.ask("PATCH", `${podPath(scattered(i, pods))}/status`, podStatus(i)),
  },
  {
    name: "create a pod, once warm",
    share: 0.5,
    send: ({ client }, i, { pods }) => client.ask("POST", `/api/v1/namespaces/${namespaceOf(i)}/pods`, pod(pods + i)),
  },
];

export async function apiserver(args: readonly string[]): Promise<void> {
  const options = {
    pods: "4000",
    requests: "4000",
    rounds: "3",
    "in-flight": "64",
    watchers: "5000",
    "port-base": "23400",
    only: ".",
    kinds: "kubernetes,keelson",
    "cpu-prof": "",
  };
  const { values } = parseArgs({
    args: [...args],
    options: Object.fromEntries(
      Object.entries({ ...options, help: "" }).map(([name, value]) => [
        name,
        { type: "string" as const, default: value },
      ]),
    ),
  });
  const number = (name: string): number => Number(values[name]);
  const numbers: Numbers = {
    pods: number("pods"),
    requests: number("requests"),
    rounds: number("rounds"),
    inFlight: number("in-flight"),
    watchers: number("watchers"),
    portBase: number("port-base"),
  };
  if (values["help"] !== "" || Object.values(numbers).some((value) => !(value >= 0))) return print(help);
  const directory = mkdtempSync(join(tmpdir(), "bench-apiserver-"));
  const hasPeer = spawnSync("sh", ["-c", "command -v kube-apiserver && command -v etcd"]).status === 0;
  if (!hasPeer) print("kube-apiserver or etcd is not on PATH: no comparison\n");
  const kinds = (["kubernetes", "keelson"] as const).filter(
    (kind: ServerKind) => values["kinds"]?.split(",").includes(kind) === true && (hasPeer || kind === "keelson"),
  );
  const profileTo = values["cpu-prof"] === "" ? undefined : values["cpu-prof"];
  const servers: BenchServer[] = [];
  try {
    for (const [i, kind] of kinds.entries())
      servers.push(await startServer(kind, join(directory, kind), numbers.portBase + 20 * i, {}, { profileTo }));
    await compare(servers, numbers, new RegExp(values["only"] ?? "."));
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
    rmSync(directory, { recursive: true, force: true });
  }
}

async function compare(servers: readonly BenchServer[], numbers: Numbers, only: RegExp): Promise<void> {
  row(
    "",
    servers.flatMap(({ kind }) => [`${kind} /s`, "per CPU s"]),
    servers.length > 1 ? "ratio per CPU s" : "",
  );
  const memory = new Map(servers.map((server) => [server, server.memoryMb()]));
  await fill(servers, numbers);
  const grown = servers.map((server) => ((server.memoryMb() - (memory.get(server) ?? 0)) * 1024) / numbers.pods);
  print(
    `memory of the server per pod of 2 KB: ${servers.map(({ kind }, i) => `${kind} ${grown[i]?.toFixed(1)} KB`).join(", ")}\n`,
  );
  for (const load of loads.filter(({ name }) => only.test(name))) {
    const count = Math.max(numbers.inFlight, Math.round(numbers.requests * load.share));
    // The first round warms up.
    const rounds: Rate[][] = servers.map(() => []);
    for (let round = 0; round <= numbers.rounds; round++)
      for (const [i, server] of servers.entries()) {
        const rate = await run(server, numbers, count, (index) => load.send(server, round * count + index, numbers));
        if (round > 0) rounds[i]?.push(rate);
      }
    report(load.name, rounds.map(medianRate));
  }
  if (numbers.watchers > 0 && only.test("watchers")) await watchers(servers, numbers.watchers, print);
}

type Rate = { readonly perSecond: number; readonly perCpuSecond: number };

/** Namespaces and leases first; creating the pods is measured. */
async function fill(servers: readonly BenchServer[], numbers: Numbers): Promise<void> {
  const rates: Rate[] = [];
  for (const server of servers) {
    const { client } = server;
    for (const name of namespaces) await client.ask("POST", "/api/v1/namespaces", { metadata: { name } });
    for (let i = 0; i < leasesHeld; i++) await client.ask("POST", leases(i), lease(i, 0));
    rates.push(
      await run(server, numbers, numbers.pods, (i) =>
        client.ask("POST", `/api/v1/namespaces/${namespaceOf(i)}/pods`, pod(i)),
      ),
    );
  }
  report("create a pod", rates);
}

async function run(
  server: BenchServer,
  { inFlight }: Numbers,
  count: number,
  send: (index: number) => Promise<Answer>,
): Promise<Rate> {
  const [started, cpu] = [performance.now(), server.cpu()];
  await repeat(count, send, inFlight);
  const seconds = (performance.now() - started) / 1_000;
  return { perSecond: count / seconds, perCpuSecond: count / Math.max(0.01, server.cpu() - cpu) };
}

function medianRate(rates: readonly Rate[]): Rate {
  const of = (key: keyof Rate): number => median(rates.map((rate) => rate[key])) ?? 0;
  return { perSecond: of("perSecond"), perCpuSecond: of("perCpuSecond") };
}

function report(name: string, rates: readonly Rate[]): void {
  const [peer, own] = rates;
  const ratio = peer === undefined || own === undefined ? "" : (own.perCpuSecond / peer.perCpuSecond).toFixed(2);
  row(
    name,
    rates.flatMap(({ perSecond, perCpuSecond }) => [perSecond, perCpuSecond].map((value) => value.toFixed(0))),
    ratio,
  );
}

function row(name: string, cells: readonly string[], ratio: string): void {
  print(`${name.padEnd(28)}${cells.map((cell) => cell.padStart(14)).join("")}  ${ratio}\n`);
}

function print(text: string): void {
  process.stdout.write(text);
}
