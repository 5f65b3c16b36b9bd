// Nodes of kwok, unmodified: the program runs against the cluster as its users start it, and plays every Node there is.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually, type LocalCluster } from "../../e2e/local-cluster.ts";
import { kwokConfiguration } from "./kwok-configuration.ts";

export type Kwok = { readonly pid: number; readonly version: string; readonly stop: () => Promise<void> };

const readyMsMin = 30_000;
const readyMsPerNode = 15;

/** Resolves when all nodes are Ready. */
export async function startKwok(cluster: LocalCluster, nodes: number): Promise<Kwok> {
  const version = spawnSync("kwok", ["--version"], { encoding: "utf8" }).stdout.trim();
  const folder = mkdtempSync(join(tmpdir(), "kwok-"));
  const configuration = join(folder, "kwok.yaml");
  writeFileSync(configuration, kwokConfiguration);
  const flags = [
    `--config=${configuration}`,
    `--kubeconfig=${cluster.report.kubeconfig ?? ""}`,
    "--manage-all-nodes=true",
    "--cidr=10.128.0.0/9",
  ];
  const child = spawn("kwok", flags, { stdio: "ignore" });
  const ended = once(child, "exit");
  const stop = async (): Promise<void> => {
    child.kill();
    await ended;
    rmSync(folder, { recursive: true });
  };
  const manifest = { apiVersion: "v1", kind: "List", items: Array.from({ length: nodes }, (_, i) => nodeOf(i + 1)) };
  try {
    const made = await cluster.kubectlApply(JSON.stringify(manifest));
    if (made.code !== 0) throw new Error(made.err);
    const areReady = async (): Promise<boolean> => {
      const { out } = await cluster.kubectl("get", "nodes", "--no-headers");
      return (out.match(/ Ready /g) ?? []).length === nodes;
    };
    await eventually("Ready nodes of kwok", areReady, readyMsMin + nodes * readyMsPerNode);
  } catch (error) {
    await stop();
    throw error;
  }
  return { pid: child.pid ?? 0, version, stop };
}

function nodeOf(index: number): object {
  const name = `kwok-${index}`;
  const capacity = { cpu: "32", memory: "256Gi", pods: "110" };
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, labels: { "kubernetes.io/hostname": name }, annotations: { "kwok.x-k8s.io/node": "fake" } },
    status: { allocatable: capacity, capacity },
  };
}
