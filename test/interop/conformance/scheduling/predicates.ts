// Which nodes a pod fits: by its requests, its selector and the ports of the host that it wants.
import assert from "node:assert/strict";
import type { V1Node, V1Pod } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Plain, type PodSpec, type TestContext } from "../framework/test-context.ts";

function runs(context: TestContext, name: string): Promise<string> {
  return context.podUntil(name, `${name} to run`, ({ spec, status }) => status?.phase === "Running" && spec?.nodeName);
}

async function isRefused(context: TestContext, name: string, why: RegExp): Promise<void> {
  const message = await context.podUntil(name, `${name} to be unschedulable`, ({ status }) => {
    const scheduled = status?.conditions?.find(({ type }) => type === "PodScheduled");
    return scheduled?.status === "False" && scheduled.reason === "Unschedulable" && scheduled.message;
  });
  assert.match(message, why);
  assert.equal((await context.read<V1Pod>(`pods/${name}`)).spec?.nodeName, undefined);
}

function start(context: TestContext, name: string, spec: Partial<PodSpec>, container: object = {}): Promise<V1Pod> {
  const containers = [agnhost(context, ["pause"], container)];
  return context.pod({ terminationGracePeriodSeconds: 0, containers, ...spec }, { name });
}

/** Parses a CPU quantity into millicores. */
function millis(amount: string | undefined): number {
  if (amount === undefined) return 0;
  return amount.endsWith("m") ? Number.parseInt(amount, 10) : Number(amount) * 1000;
}

/** A node's allocatable CPU minus its pods' requests. */
async function freeMillis(context: TestContext, { metadata, status }: Plain<V1Node>): Promise<number> {
  const selector = `spec.nodeName=${metadata?.name},status.phase!=Succeeded,status.phase!=Failed`;
  const { items } = await context.read<{ items: V1Pod[] }>(
    `/api/v1/pods?fieldSelector=${encodeURIComponent(selector)}`,
  );
  const containers = items.flatMap(({ spec }) => spec?.containers ?? []);
  const taken = containers.reduce((sum, { resources }) => sum + millis(resources?.requests?.["cpu"]), 0);
  return millis(status?.allocatable?.["cpu"]) - taken;
}

export const tests: Tests = {
  "SchedulerPredicates [Serial] validates resource limits of pods that are allowed to run": async (context) => {
    let largest = 0;
    for (const [i, node] of context.nodes.entries()) {
      const free = await freeMillis(context, node);
      const cpu = `${Math.trunc(free * 0.7)}m`;
      const nodeSelector = { "kubernetes.io/hostname": node.metadata?.labels?.["kubernetes.io/hostname"] as string };
      await start(context, `filler-${i}`, { nodeSelector }, { resources: { requests: { cpu }, limits: { cpu } } });
      assert.equal(await runs(context, `filler-${i}`), node.metadata?.name);
      largest = Math.max(largest, free);
    }
    const cpu = `${Math.trunc(largest * 0.5)}m`;
    await start(context, "additional", {}, { resources: { requests: { cpu }, limits: { cpu } } });
    await isRefused(context, "additional", /Insufficient cpu/);
  },

  "SchedulerPredicates [Serial] validates that NodeSelector is respected if matching": async (context) => {
    const node = context.nodes[0]?.metadata?.name as string;
    const label = `conformance.keelson.dev/${context.namespace}`;
    const setLabel = async (value: string | null): Promise<void> =>
      void (await context.patch(`/api/v1/nodes/${node}`, { metadata: { labels: { [label]: value } } }));
    context.atEnd(() => setLabel(null));
    await setLabel("42");
    await start(context, "with-labels", { nodeSelector: { [label]: "42" } });
    assert.equal(await runs(context, "with-labels"), node);
  },

  "SchedulerPredicates [Serial] validates that NodeSelector is respected if not matching": async (context) => {
    await start(context, "restricted", { nodeSelector: { label: "nonempty" } });
    await isRefused(context, "restricted", /didn't match Pod's node affinity\/selector/);
  },

  "SchedulerPredicates [Serial] validates that there exists conflict between pods with same hostPort and protocol but one using 0.0.0.0 hostIP":
    async (context) => {
      const { metadata, status } = context.nodes[0] as V1Node;
      const hostIP = status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
      const nodeSelector = { "kubernetes.io/hostname": metadata?.labels?.["kubernetes.io/hostname"] as string };
      const port = { containerPort: 8080, hostPort: 54322, protocol: "TCP" };
      await start(context, "everywhere", { nodeSelector }, { ports: [{ ...port, hostIP: "0.0.0.0" }] });
      await runs(context, "everywhere");
      await start(context, "one-address", { nodeSelector }, { ports: [{ ...port, hostIP }] });
      await isRefused(context, "one-address", /didn't have free ports/);
    },
};
