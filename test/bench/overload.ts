// Overloads a cluster with one client's writes, first at an API server, then at the store's leader. Reports the
// responses to the flood, the latency of lease renewals meanwhile, and any leader changes.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createGrpcClient } from "@keelson/adapters";
import type { StoreClient } from "@keelson/client";
import { prefixRange } from "@keelson/feeds";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { type LocalCluster, runCommand, startLocalCluster } from "../e2e/local-cluster.ts";
import { adminKeys, type ApiClient, asNode, connect } from "./apiserver/client.ts";
import { storeOf } from "./footprint/store-writes.ts";
import type { Answers, Flood } from "./overload/flood.ts";

const options = {
  seconds: { type: "string", default: "20" },
  /** Requests that the flood has in flight. */
  api: { type: "string", default: "3000" },
  store: { type: "string", default: "24000" },
} as const;

const renewEveryMs = 100;
const leases = (namespace: string): string => `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`;

/** By what they renew. */
type Renewals = Readonly<Record<string, () => Promise<void>>>;

export async function overload(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const seconds = Number(values.seconds);
  const cluster = await startLocalCluster(["--port-base=27200", "--runtime=hollow", "--insecure-store"]);
  const { dataDir, report } = cluster;
  const api = connect(report.apiservers[0] ?? "", adminKeys(dataDir), 1);
  const store = storeOf(report);
  const { address: leader } = await cluster.leader("store");
  const member = createGrpcClient().connect(new URL(leader).host, undefined);
  try {
    const renewals = await prepare(cluster, api, member);
    print("at rest");
    await renewDuring(renewals, sleep(5_000));
    const floods = [
      { of: "api", address: report.apiservers[0] ?? "", prefix: "/registry/configmaps/flood/flood-" },
      { of: "store", address: leader, prefix: "/flood/" },
    ] as const;
    for (const { of, address, prefix } of floods) {
      const inFlight = Number(values[of]);
      print(`\n${inFlight} writes in flight for ${seconds} s, to ${of === "api" ? "an API server" : "the store"}`);
      const before = await leaders(api, store);
      const answers = await renewDuring(renewals, flood({ of, address, dataDir, inFlight, seconds }));
      for (const [answer, count] of Object.entries(answers)) print(`  ${String(count).padStart(8)} × ${answer}`);
      const { from, end } = prefixRange(prefix);
      const { count } = await store.call(etcdserverpb.KV.Range, { key: from, rangeEnd: end, countOnly: true });
      print(`  ${String(count).padStart(8)} are in the store`);
      const after = await leaders(api, store);
      print(`  leaders: ${after === before ? "the same" : `${before} before, ${after} now`}`);
    }
  } finally {
    api.close();
    store.close();
    member.close();
    await cluster.remove();
  }
}

/** The rights of the flood, and three leases: of a node, of an election in kube-system, and of the store. */
async function prepare({ kubectl }: LocalCluster, api: ApiClient, member: RpcChannel): Promise<Renewals> {
  for (const command of [
    "create namespace flood",
    "create rolebinding flood -n flood --clusterrole=edit --user=flood",
    "create rolebinding elector -n kube-system --clusterrole=edit --serviceaccount=kube-system:elector",
  ]) {
    const { code, err } = await kubectl(...command.split(" "));
    if (code !== 0) throw new Error(err);
  }
  const renewal = (namespace: string, name: string, headers: Readonly<Record<string, string>>) => async () => {
    const spec = { holderIdentity: name, renewTime: new Date().toISOString().replace("Z", "000Z") };
    const { status, body } = await api.ask(
      "PUT",
      `${leases(namespace)}/${name}`,
      { metadata: { name }, spec },
      headers,
    );
    if (status >= 300) throw new Error(String(body));
  };
  const { ID } = await member.unary(etcdserverpb.Lease.LeaseGrant, { TTL: 10 });
  const renewals = member.stream(etcdserverpb.Lease.LeaseKeepAlive);
  const answers = renewals.responses[Symbol.asyncIterator]();
  return {
    "Lease of a node": renewal("kube-node-lease", "probe", asNode("probe")),
    "Lease of an election": renewal("kube-system", "probe", {
      "impersonate-user": "system:serviceaccount:kube-system:elector",
    }),
    "lease of the store": async () => {
      renewals.send({ ID });
      const answer = await answers.next();
      if (answer.done === true || answer.value.TTL <= 0) throw new Error("it has ended");
    },
  };
}

async function flood(what: Flood): Promise<Answers> {
  const program = join(import.meta.dirname, "overload/flood.ts");
  const { code, out, err } = await runCommand(process.execPath, [program, JSON.stringify(what)]);
  if (code !== 0) throw new Error(err);
  return JSON.parse(out) as Answers;
}

async function renewDuring<T>(renewals: Renewals, work: Promise<T>): Promise<T> {
  const state = { isOver: false };
  const measured = Object.entries(renewals).map(async ([name, renew]) => {
    const tookMs: number[] = [];
    let failed = 0;
    while (!state.isOver) {
      const began = performance.now();
      await renew().catch(() => failed++);
      tookMs.push(performance.now() - began);
      await sleep(renewEveryMs);
    }
    tookMs.sort((a, b) => a - b);
    const [middle, worst] = [tookMs[tookMs.length >> 1], tookMs.at(-1)].map((ms) => (ms ?? 0).toFixed(0).padStart(5));
    return `  ${name.padEnd(22)} median ${middle} ms, worst ${worst} ms, ${failed} of ${tookMs.length} failed`;
  });
  const result = await work.finally(() => (state.isOver = true));
  for (const line of await Promise.all(measured)) print(line);
  return result;
}

/** Terms of the store, the scheduler and the controller manager. */
async function leaders(api: ApiClient, store: StoreClient): Promise<string> {
  const terms = [(await store.call(etcdserverpb.Maintenance.Status, {})).raftTerm];
  for (const name of ["kube-scheduler", "kube-controller-manager"]) {
    const { body } = await api.ask("GET", `${leases("kube-system")}/${name}`);
    terms.push((JSON.parse(String(body)) as { spec: { leaseTransitions?: number } }).spec.leaseTransitions ?? 0);
  }
  return `terms ${terms.join(", ")}`;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
