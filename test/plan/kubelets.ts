// Kubelets for upstream's control plane. They share no code with the stand-ins of a plan, and run in real time.
import { formatMicroTime, formatTime, keyOf, type Node, type Pod, resources } from "@keelson/api";
import type { ApiClient, Informers } from "@keelson/control";
import type { Scope } from "@keelson/ports";
import { crashingImage } from "./cases.ts";

const [startMs, stopMs, heartbeatMs] = [2_000, 1_000, 15_000];

/** Nodes stop when their names are added to `lost`. */
export function runKubelets(client: ApiClient, informers: Informers, scope: Scope, lost: ReadonlySet<string>): void {
  const handled = new Set<string>();
  const once = (id: string, delayMs: number, act: () => Promise<unknown>): void => {
    if (handled.has(id)) return;
    handled.add(id);
    scope.run(id, async () => {
      await scope.sleep(delayMs);
      if (!scope.stopped) await act();
    });
  };
  informers
    .of(resources.nodes)
    .onChange(({ key, object: node }) => node && once(key, 0, () => keepAlive(client, node, scope, lost)));
  informers.of(resources.pods).onChange(({ key, object: pod }) => {
    if (pod?.spec?.nodeName === undefined || lost.has(pod.spec.nodeName)) return;
    const { uid, deletionTimestamp } = pod.metadata;
    const report = (status: object) =>
      client.patch(resources.pods, key, { metadata: { uid }, status }, { type: "strategic", subresource: "status" });
    const address = `10.1.${handled.size >> 8}.${handled.size & 255}`;
    if (deletionTimestamp === undefined)
      return once(`start ${uid}`, startMs, () => report(runningStatus(pod, address)));
    once(`stop ${uid}`, stopMs, async () => {
      await report({ phase: "Failed" });
      await client.delete(resources.pods, key, { uid, gracePeriodSeconds: 0 });
    });
  });
}

async function keepAlive(client: ApiClient, node: Node, scope: Scope, lost: ReadonlySet<string>): Promise<void> {
  const name = keyOf(node);
  const { capacity } = node.status ?? {};
  const metadata = { name, namespace: "kube-node-lease" };
  await client.create(resources.leases, { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata });
  for (; !scope.stopped && !lost.has(name); await scope.sleep(heartbeatMs)) {
    // Repeated as by a real kubelet: nothing else makes a Node Ready again after the node controller has missed heartbeats.
    const ready = { type: "Ready", status: "True", reason: "KubeletReady", lastHeartbeatTime: formatTime(Date.now()) };
    const status = { capacity, allocatable: capacity, conditions: [ready] };
    await client.patch(resources.nodes, name, { status }, { type: "strategic", subresource: "status" });
    const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: formatMicroTime(Date.now()) };
    await client.patch(resources.leases, keyOf({ metadata }), { spec }, { type: "merge" });
  }
}

function runningStatus({ spec }: Pod, podIP: string): object {
  const now = formatTime(Date.now());
  const ready = spec?.containers.every(({ image }) => image !== crashingImage) === true;
  const state = ready ? { running: { startedAt: now } } : { waiting: { reason: "CrashLoopBackOff" } };
  return {
    phase: "Running",
    startTime: now,
    podIP,
    podIPs: [{ ip: podIP }],
    conditions: [{ type: "Ready", status: ready ? "True" : "False", lastTransitionTime: now }],
    containerStatuses: spec?.containers.map(({ name, image }) => ({
      name,
      image,
      imageID: "",
      ready,
      restartCount: ready ? 0 : 3,
      state,
    })),
  };
}
