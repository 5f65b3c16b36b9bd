// Three control planes with real containers, the workloads of the failover tests, and their witness outside the cluster.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { asksForFence, fenceLeaseOf, fenceOf, neverSuspendedLabel, type Node, type Pod } from "@keelson/api";
import { must } from "@keelson/base";
import { adminKubeconfig, Lab } from "../../fixtures/machines/lab.ts";
import { NetworkDisks } from "../../fixtures/machines/network-disk.ts";
import { eventually } from "../local-cluster.ts";
import { OutsideWitness } from "./outside-witness.ts";
import { buildProgram, identities, sharedFile, workloads } from "./workloads.ts";

export const machines = ["cp-1", "cp-2", "cp-3"] as const;

type Cluster = { readonly nodes: readonly Node[]; readonly pods: readonly Pod[] };

/** Each look starts kubectl, which takes CPU time from the machines. */
const pollMs = 400;
const settleLimitMs = 120_000;

export class FailoverLab {
  readonly lab = new Lab();
  readonly disks = new NetworkDisks(this.lab);
  #witness: OutsideWitness | undefined;

  get witness(): OutsideWitness {
    return must(this.#witness, "the lab has started");
  }

  /** Every workload, and the operator's leader, starts on the first machine. `env` is that of the machines' processes. */
  async start(env: Readonly<Record<string, string>> = {}): Promise<void> {
    const { disks, lab } = this;
    const [first, ...rest] = machines;
    const program = await buildProgram(lab.folder);
    Object.assign(lab.env, env);
    await lab.act("up", String(machines.length), "0");
    const address = `${lab.address(first).replace(/\d+$/, "1")}:7000`;
    this.#witness = new OutsideWitness([...lab.outside, program, "witness", address]);
    await lab.kubectl(first, "taint", "nodes", "--all", "node-role.kubernetes.io/control-plane-");
    await lab.kubectl(first, "label", "nodes", "--all", `${neverSuspendedLabel}=true`);
    await disks.start(machines);
    await Promise.all(machines.map((name) => disks.startPlugin(name, first)));
    await disks.create("disk", first);
    await lab.kubectl(first, "cordon", ...rest);
    await lab.apply(first, JSON.stringify({ apiVersion: "v1", kind: "List", items: workloads({ program, address }) }));
    await eventually("a leader", () => Promise.resolve(this.witness.current("operator")), settleLimitMs);
  }

  async close(): Promise<void> {
    await this.#witness?.stop();
    await this.disks.stop();
    await this.lab.close();
  }

  async look(by: string): Promise<Cluster> {
    const text = await this.lab.kubectl(by, "get", "nodes,pods", "-o", "json", "--request-timeout=5s");
    const { items } = JSON.parse(text) as { readonly items: readonly (Node & Pod)[] };
    return { nodes: items.filter(({ kind }) => kind === "Node"), pods: items.filter(({ kind }) => kind === "Pod") };
  }

  /** Lets pods start only on these machines. */
  async allowOnly(names: readonly string[], by: string): Promise<void> {
    const others = machines.filter((name) => !names.includes(name));
    await eventually("cordons", async () => {
      if (others.length > 0) await this.lab.kubectl(by, "cordon", ...others);
      return await this.lab.kubectl(by, "uncordon", ...names);
    });
  }

  /** Waits until every identity is written, and every fenced pod would fail over. Throws with what is missing. */
  async settle(by: string): Promise<Cluster> {
    const settled = async (): Promise<Cluster> => {
      await sleep(pollMs);
      const silent = identities.find((one) => Date.now() - (this.witness.current(one)?.lastMs ?? 0) > pollMs);
      if (silent !== undefined) throw new Error(`nobody writes as ${silent}`);
      const cluster = await this.look(by);
      const problem = unsettledIn(cluster);
      if (problem !== undefined) throw new Error(problem);
      return cluster;
    };
    return await eventually("a settled cluster", settled, settleLimitMs);
  }

  /** Notes when each pod of the Deployment `web` is first seen ready, by its node, on the wall clock. */
  watchWeb(by: string): { readonly readyMs: ReadonlyMap<string, number>; readonly stop: () => void } {
    const { lab } = this;
    const [enter = "", ...words] = lab.outside;
    const access = [
      `--kubeconfig=${join(lab.folder, "machines", by, adminKubeconfig)}`,
      `--server=https://${lab.address(by)}:6443`,
    ];
    const row = 'jsonpath={.spec.nodeName} {.status.conditions[?(@.type=="Ready")].status}{"\\n"}';
    const watch = ["kubectl", ...access, "get", "pods", "-l", "app=web", "--watch", "-o", row];
    const child = spawn(enter, [...words, ...watch], { stdio: ["ignore", "pipe", "inherit"] });
    const readyMs = new Map<string, number>();
    createInterface({ input: child.stdout }).on("line", (line) => {
      const [node = "", ready] = line.split(" ");
      if (ready === "True" && !readyMs.has(node)) readyMs.set(node, Date.now());
    });
    return { readyMs, stop: () => void child.kill() };
  }

  /** The holders that have appended to the shared volume, in order, without repetitions in a row. */
  async holdersOnVolume(by: string): Promise<readonly string[]> {
    return (await this.lab.kubectl(by, "exec", "disk-0", "--", "uniq", sharedFile)).trim().split("\n");
  }
}

export function nodeOfPod({ pods }: Cluster, name: string): string {
  return must(pods.find(({ metadata }) => metadata.name === name)?.spec?.nodeName, `pod ${name} has a node`);
}

function unsettledIn({ nodes, pods }: Cluster): string | undefined {
  for (const node of nodes) {
    const { name } = node.metadata;
    const holds = (wanted: string): boolean =>
      node.status?.conditions?.some(({ type, status }) => type === wanted && status === "True") === true;
    if (!holds("Ready") || holds("Unreachable")) return `${name} is not ready`;
    if (fenceOf(node) !== undefined) return `${name} has a fence`;
    if (node.spec?.taints?.some(({ key }) => !key.endsWith("/unschedulable")) === true) return `${name} has a taint`;
    if ((fenceLeaseOf(node)?.witnesses.length ?? 2) < 2) return `${name} lacks a witness`;
  }
  const declared = nodes.flatMap((node) => fenceLeaseOf(node)?.pods ?? []);
  for (const pod of pods) {
    const { name, uid, deletionTimestamp } = pod.metadata;
    if (deletionTimestamp !== undefined) continue;
    if (pod.status?.phase !== "Running") return `pod ${name} is ${pod.status?.phase}`;
    if (asksForFence(pod) && !declared.some((one) => one.uid === uid && one.ips.length > 0))
      return `pod ${name} is not declared`;
  }
  return undefined;
}
