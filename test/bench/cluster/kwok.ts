// Runs an unmodified kwok against the cluster, managing every Node.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, type LocalCluster } from "../../e2e/local-cluster.ts";
import { adminKeys, connect } from "../apiserver/client.ts";
import { repeat } from "../apiserver/repeat.ts";
import { kwokConfiguration } from "./kwok-configuration.ts";
import { readySince } from "./ready-nodes.ts";

export type Kwok = { readonly pid: number; readonly version: string; readonly stop: () => Promise<void> };

const readyMsMin = 30_000;
const readyMsPerNode = 15;
const nodesLookedAtPerMs = 2;

/** Resolves when all nodes are Ready. */
export async function startKwok(cluster: LocalCluster, nodes: number): Promise<Kwok> {
  const version = spawnSync("kwok", ["--version"], { encoding: "utf8" }).stdout.trim();
  const folder = mkdtempSync(join(tmpdir(), "kwok-"));
  const configuration = join(folder, "kwok.yaml");
  writeFileSync(configuration, kwokConfiguration(nodes));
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
  const client = connect(cluster.report.apiservers[0] ?? "", adminKeys(cluster.dataDir));
  try {
    await repeat(nodes, (index) => client.ask("POST", "/api/v1/nodes", nodeOf(index + 1)));
    const areReady = async (): Promise<boolean> => {
      await sleep(nodes / nodesLookedAtPerMs);
      return (await readySince(client)).size === nodes;
    };
    await eventually("Ready nodes of kwok", areReady, readyMsMin + nodes * readyMsPerNode);
  } catch (error) {
    await stop();
    throw error;
  } finally {
    client.close();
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
