// `node test/bench/detector-cost.ts`: the CPU time that probing the other nodes costs an idle machine. Needs root.
// Each machine is measured once with the probes and once without, while another has the opposite setting. There are 17
// Nodes, so that each sends as many probes as it would in any larger cluster.
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";

const machines = ["cp-1", "worker-1", "worker-2"];
const nodesCount = 17;
const settleMs = 60_000;
const windowMs = 90_000;
/** The proxy probes, and the others follow its verdicts. */
const involved = /proxy|dns|ingress|apiserver/;

const say = (line: string): void => void process.stdout.write(`${line}\n`);
const lab = new Lab("containerd", { hasCpuShares: false });
try {
  await lab.act("up", "1", "2");
  await reconfigure("cp-1", "controller-manager.node-monitor-grace-period=1h");
  await addSilentNodes();
  for (const probing of [["cp-1", "worker-1"], ["worker-2"]]) {
    for (const name of machines)
      await reconfigure(name, `kube-proxy.avoid-unreachable-nodes=${probing.includes(name)}`);
    await sleep(settleMs);
    const before = await cpuNanoseconds();
    const startedMs = performance.now();
    await sleep(windowMs);
    const after = await cpuNanoseconds();
    const elapsedMs = performance.now() - startedMs;
    say(`probes on ${probing.join(" and ")}; % of one core`);
    for (const [name, ns] of after)
      say(`  ${name.padEnd(24)} ${((ns - (before.get(name) ?? NaN)) / 1e4 / elapsedMs).toFixed(3)}`);
  }
} finally {
  await lab.close();
}

async function reconfigure(name: string, setting: string): Promise<void> {
  outputOf(await lab.keelson(name, "reconfigure", `--extra-args=${setting}`), [setting]);
}

/** Nodes without a kubelet, at addresses of the machines' router, whose kernel answers the probes. */
async function addSilentNodes(): Promise<void> {
  const addresses = Array.from({ length: nodesCount - machines.length }, (_, i) => `172.30.0.${50 + i}`);
  for (const address of addresses) await lab.runOutside(["ip", "address", "add", `${address}/24`, "dev", "keelson0"]);
  const items = addresses.map((address, i) => ({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: `silent-${i}` },
    status: { addresses: [{ type: "InternalIP", address }], conditions: [{ type: "Ready", status: "True" }] },
  }));
  await lab.apply("cp-1", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
}

/** By machine and process, summed over its threads. */
async function cpuNanoseconds(): Promise<ReadonlyMap<string, number>> {
  const all = new Map<string, number>();
  for (const machine of machines)
    for (const { name, pid } of (await lab.processes(machine)).processes.filter((one) => involved.test(one.name))) {
      const threads = readdirSync(`/proc/${pid}/task`);
      const times = threads.map((id) => Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, "utf8")));
      all.set(
        `${machine} ${name}`,
        times.reduce((sum, ns) => sum + ns, 0),
      );
    }
  return all;
}
