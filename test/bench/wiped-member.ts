// How long a member with an empty disk takes to vote again: the store's by itself, with unchanged flags, and etcd's by the
// quickest script (`member remove`, `member add` as a voter, start). Both clusters hold the same data, and take turns.
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { must, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { cpuSeconds } from "../harness/process-usage.ts";
import { median } from "./median.ts";
import { print } from "./print.ts";
import { callPatiently } from "./replacement/checked-writes.ts";
import { loadData, planData } from "./stalls/data.ts";
import { type BenchCluster, type ServerKind, startCluster } from "./store/cluster.ts";

const help = `npm run bench -- wiped-member [FLAGS]
  --gigabytes N     the data, as in "stalls": 100,000 keys of 100 bytes twice, and values of 1, 8 and 500 KB (1)
  --turns N         wipes of each cluster (3)
  --etcd PROGRAM    the peer's program (etcd, from PATH)
  --side NAME       run only etcd, or only keelson; --cpu-prof DIR profiles the store's members
  --data-dir DIR    needs about 16 times the data; --port-base N (22840)
`;

const options = {
  gigabytes: { type: "string", default: "1" },
  turns: { type: "string", default: "3" },
  etcd: { type: "string" },
  side: { type: "string" },
  "cpu-prof": { type: "string" },
  "data-dir": { type: "string", default: tmpdir() },
  "port-base": { type: "string", default: "22840" },
  help: { type: "boolean", default: false },
} as const;

type Turn = { readonly seconds: number; readonly cpuSeconds: number };
type Side = { readonly cluster: BenchCluster; readonly directory: string; readonly turns: Turn[] };

const { Cluster, KV, Maintenance } = etcdserverpb;
/** The data is loaded in few entries. With its usual 5,000, etcd would send a new member its log instead of a snapshot. */
const flags = { "snapshot-count": "500", "snapshot-catchup-entries": "100" };
/** etcd changes its membership only when its members have been connected for five seconds. */
const restMs = 6_000;
const votesMsMax = 1_800_000;

export async function wipedMember(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  if (values.help) return void process.stdout.write(help);
  const gigabytes = Number(values.gigabytes);
  const kinds = (["etcd", "keelson"] as const).filter((kind) => kind === (values.side ?? kind));
  const etcd = kinds.includes("etcd") ? (values.etcd ?? "etcd") : undefined;
  const root = mkdtempSync(join(values["data-dir"], "bench-wiped-"));
  const sides = new Map<ServerKind, Side>();
  try {
    for (const [i, kind] of kinds.entries()) {
      const directory = join(root, kind);
      const portBase = Number(values["port-base"]) + 10 * i;
      const cluster = await startCluster({ kind, directory, portBase, etcd, flags, profileTo: values["cpu-prof"] });
      sides.set(kind, { cluster, directory, turns: [] });
      await loadData(cluster, planData(gigabytes * 1e9, gigabytes * 100_000));
    }
    for (let turn = 1; turn <= Number(values.turns); turn++) {
      for (const [kind, side] of sides) {
        side.turns.push(await wipe(side));
        print(`${kind}, turn ${turn}: ${describe(side.turns.slice(-1))}`);
      }
    }
    for (const [kind, { turns }] of sides) print(`${kind}, median: ${describe(turns)}`);
  } finally {
    for (const { cluster } of sides.values()) await cluster.stop();
    rmSync(root, { recursive: true, force: true });
  }
}

/** Counts until the member is a voter, and has answered a linearizable read and a write. Then its hash must be the leader's. */
async function wipe({ cluster, directory }: Side): Promise<Turn> {
  const leader = await cluster.leader();
  const { name, clientPort } = must(
    cluster.members.find((member) => member.name !== leader.name),
    "there are followers",
  );
  await cluster.kill(name, "SIGKILL");
  rmSync(join(directory, name), { recursive: true });
  mkdirSync(join(directory, name));
  await sleep(restMs);
  const cpuOf = (isCounted: (member: string) => boolean): number =>
    cluster.members.reduce((sum, member) => sum + (isCounted(member.name) ? cpuSeconds(member.pid) : 0), 0);
  const cpuBefore = cpuOf((member) => member !== name);
  const sinceMs = performance.now();
  cluster.expectRepairs();
  await (cluster.kind === "etcd" ? cluster.replace(name) : cluster.restart(name, votesMsMax));
  const { header } = await callPatiently(clientPort, KV.Put, { key: utf8("/bench/returned") });
  const turn = { seconds: (performance.now() - sinceMs) / 1_000, cpuSeconds: cpuOf(() => true) - cpuBefore };
  const { members } = await callPatiently(clientPort, Cluster.MemberList, { linearizable: true });
  if (members.length !== 3 || members.some(({ isLearner }) => isLearner)) throw new Error(`${name} is no voter`);
  const hashAt = async (port: number): Promise<number> =>
    (await callPatiently(port, Maintenance.HashKV, { revision: header?.revision ?? 0 })).hash;
  const [own, leaders] = await Promise.all([hashAt(clientPort), hashAt(leader.clientPort)]);
  if (own !== leaders) throw new Error(`${name} differs from the leader`);
  return turn;
}

function describe(turns: readonly Turn[]): string {
  const figure = (name: keyof Turn): string => median(turns.map((turn) => turn[name]))?.toFixed(1) ?? "?";
  return `${figure("seconds")} s, with ${figure("cpuSeconds")} s of CPU time in all members`;
}
