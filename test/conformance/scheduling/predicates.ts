// Which nodes a pod fits: by its requests, its selector and the ports of the host that it wants.
import assert from "node:assert/strict";
import type { V1Node, V1Pod } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Plain, type PodSpec, type Trial } from "../framework/trial.ts";

function runs(trial: Trial, name: string): Promise<string> {
  return trial.podUntil(name, `${name} to run`, ({ spec, status }) => status?.phase === "Running" && spec?.nodeName);
}

async function isRefused(trial: Trial, name: string, why: RegExp): Promise<void> {
  const message = await trial.podUntil(name, `${name} to be unschedulable`, ({ status }) => {
    const scheduled = status?.conditions?.find(({ type }) => type === "PodScheduled");
    return scheduled?.status === "False" && scheduled.reason === "Unschedulable" && scheduled.message;
  });
  assert.match(message, why);
  assert.equal((await trial.read<V1Pod>(`pods/${name}`)).spec?.nodeName, undefined);
}

function start(trial: Trial, name: string, spec: Partial<PodSpec>, container: object = {}): Promise<V1Pod> {
  const containers = [agnhost(trial, ["pause"], container)];
  return trial.pod({ terminationGracePeriodSeconds: 0, containers, ...spec }, { name });
}

/** Parses a CPU quantity into millicores. */
function millis(amount: string | undefined): number {
  if (amount === undefined) return 0;
  return amount.endsWith("m") ? Number.parseInt(amount, 10) : Number(amount) * 1000;
}

/** A node's allocatable CPU minus its pods' requests. */
async function freeMillis(trial: Trial, { metadata, status }: Plain<V1Node>): Promise<number> {
  const selector = `spec.nodeName=${metadata?.name},status.phase!=Succeeded,status.phase!=Failed`;
  const { items } = await trial.read<{ items: V1Pod[] }>(`/api/v1/pods?fieldSelector=${encodeURIComponent(selector)}`);
  const containers = items.flatMap(({ spec }) => spec?.containers ?? []);
  const taken = containers.reduce((sum, { resources }) => sum + millis(resources?.requests?.["cpu"]), 0);
  return millis(status?.allocatable?.["cpu"]) - taken;
}

export const tests: Tests = {
  "SchedulerPredicates [Serial] validates resource limits of pods that are allowed to run": async (trial) => {
    let largest = 0;
    for (const [i, node] of trial.nodes.entries()) {
      const free = await freeMillis(trial, node);
      const cpu = `${Math.trunc(free * 0.7)}m`;
      const nodeSelector = { "kubernetes.io/hostname": node.metadata?.labels?.["kubernetes.io/hostname"] as string };
      await start(trial, `filler-${i}`, { nodeSelector }, { resources: { requests: { cpu }, limits: { cpu } } });
      assert.equal(await runs(trial, `filler-${i}`), node.metadata?.name);
      largest = Math.max(largest, free);
    }
    const cpu = `${Math.trunc(largest * 0.5)}m`;
    await start(trial, "additional", {}, { resources: { requests: { cpu }, limits: { cpu } } });
    await isRefused(trial, "additional", /Insufficient cpu/);
  },

  "SchedulerPredicates [Serial] validates that NodeSelector is respected if matching": async (trial) => {
    const node = trial.nodes[0]?.metadata?.name as string;
    const label = `conformance.keelson.dev/${trial.namespace}`;
    const setLabel = async (value: string | null): Promise<void> =>
      void (await trial.patch(`/api/v1/nodes/${node}`, { metadata: { labels: { [label]: value } } }));
    trial.atEnd(() => setLabel(null));
    await setLabel("42");
    await start(trial, "with-labels", { nodeSelector: { [label]: "42" } });
    assert.equal(await runs(trial, "with-labels"), node);
  },

  "SchedulerPredicates [Serial] validates that NodeSelector is respected if not matching": async (trial) => {
    await start(trial, "restricted", { nodeSelector: { label: "nonempty" } });
    await isRefused(trial, "restricted", /didn't match Pod's node affinity\/selector/);
  },

  "SchedulerPredicates [Serial] validates that there exists conflict between pods with same hostPort and protocol but one using 0.0.0.0 hostIP":
    async (trial) => {
      const { metadata, status } = trial.nodes[0] as V1Node;
      const hostIP = status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
      const nodeSelector = { "kubernetes.io/hostname": metadata?.labels?.["kubernetes.io/hostname"] as string };
      const port = { containerPort: 8080, hostPort: 54322, protocol: "TCP" };
      await start(trial, "everywhere", { nodeSelector }, { ports: [{ ...port, hostIP: "0.0.0.0" }] });
      await runs(trial, "everywhere");
      await start(trial, "one-address", { nodeSelector }, { ports: [{ ...port, hostIP }] });
      await isRefused(trial, "one-address", /didn't have free ports/);
    },
};
