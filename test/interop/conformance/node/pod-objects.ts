// Pods as API objects: update, watch, active deadline and deletion. Simulated nodes are sufficient.
import assert from "node:assert/strict";
import { isIP } from "node:net";
import type { V1Pod } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import { ready } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, podsWith, type Metadata, type PodSpec, type TestContext } from "../framework/test-context.ts";
import { revisionNow } from "../framework/workloads.ts";

const path = "/api/v1/namespaces/{namespace}/pods/web";

async function start(context: TestContext, spec: Partial<PodSpec> = {}, metadata: Metadata = {}): Promise<V1Pod> {
  const containers = [agnhost(context, ["pause"])];
  await context.pod({ terminationGracePeriodSeconds: 1, containers, ...spec }, { name: "web", ...metadata });
  return ready(context, metadata.name ?? "web");
}

export const tests: Tests = {
  "Pods should get a host IP": async (context) => {
    const { spec, status } = await start(context);
    const node = context.nodes.find(({ metadata }) => metadata?.name === spec?.nodeName);
    const addresses = node?.status?.addresses?.map(({ address }) => address);
    assert.ok(isIP(status?.hostIP ?? "") !== 0);
    assert.ok(addresses?.includes(status?.hostIP as string));
  },

  "Pods should be submitted and removed": async (context) => {
    const labels = { time: context.namespace };
    const beginning = await revisionNow(context);
    await start(context, {}, { labels });
    assert.equal((await podsWith(context, `time=${context.namespace}`)).length, 1);
    await context.remove(path);
    await context.eventually("the pod to be gone", () => isGone(context, path));
    const events = await context.watch<V1Pod>(`pods?labelSelector=time%3D${context.namespace}`, beginning);
    assert.equal(events[0]?.type, "ADDED");
    const isLeaving = ({ object }: (typeof events)[number]): boolean =>
      object.metadata?.deletionTimestamp !== undefined;
    assert.ok(events.some((event) => event.type === "MODIFIED" && isLeaving(event)));
    assert.equal(events.at(-1)?.type, "DELETED");
    assert.ok(isLeaving(events.at(-1) as (typeof events)[number]));
    assert.equal((await podsWith(context, `time=${context.namespace}`)).length, 0);
  },

  "Pods should be updated": async (context) => {
    await start(context, {}, { labels: { time: "before" } });
    await replace<V1Pod>(context, path, (pod) => ({
      ...pod,
      metadata: { ...pod.metadata, labels: { time: "updated" } },
    }));
    assert.equal((await podsWith(context, "time=updated")).length, 1);
    assert.equal((await podsWith(context, "time=before")).length, 0);
  },

  "Pods should allow activeDeadlineSeconds to be updated": async (context) => {
    await start(context);
    const updated = await replace<V1Pod>(context, path, (pod) => ({
      ...pod,
      spec: { ...pod.spec, activeDeadlineSeconds: 5 },
    }));
    assert.equal(updated.spec?.activeDeadlineSeconds, 5);
    const reason = await context.podUntil("web", "the deadline to end the pod", ({ status }) =>
      status?.phase === "Failed" ? (status.reason ?? "none") : undefined,
    );
    assert.equal(reason, "DeadlineExceeded");
  },

  "Pods should delete a collection of pods": async (context) => {
    const names = ["one", "two", "three"];
    await Promise.all(names.map((name) => start(context, {}, { name, labels: { type: "Testing" } })));
    assert.equal((await podsWith(context, "type=Testing")).length, 3);
    await context.remove("pods?labelSelector=type%3DTesting");
    await context.eventually("all to be gone", async () => (await podsWith(context, "type=Testing")).length === 0);
  },

  "Pods should patch a pod status": async (context) => {
    await start(context);
    const patched = await context.patch<V1Pod>(`${path}/status`, {
      metadata: { annotations: { patchedstatus: "true" } },
      status: { message: "Patched by a test", reason: "Test" },
    });
    assert.equal(patched.metadata?.annotations?.["patchedstatus"], "true");
    assert.equal(patched.status?.message, "Patched by a test");
    assert.equal(patched.status.reason, "Test");
    assert.equal(patched.status.phase, "Running");
  },

  "Pods should run through the lifecycle of Pods and PodStatus": async (context) => {
    const beginning = await revisionNow(context);
    await start(context, {}, { labels: { "test-pod-static": "true" } });
    await context.patch(path, { metadata: { labels: { "test-pod": "patched" } } });
    const status = await context.read<V1Pod>(`${path}/status`);
    assert.equal(status.metadata?.labels?.["test-pod"], "patched");
    await replace<V1Pod>(context, `${path}/status`, (pod) => ({
      ...pod,
      status: {
        ...pod.status,
        conditions: pod.status?.conditions?.map((each) =>
          each.type === "Ready" ? { ...each, status: "False" } : each,
        ),
      },
    }));
    await context.remove("pods?labelSelector=test-pod-static%3Dtrue");
    await context.eventually("the pod to be gone", () => isGone(context, path));
    const events = await context.watch<V1Pod>("pods?labelSelector=test-pod-static%3Dtrue", beginning);
    assert.equal(events[0]?.type, "ADDED");
    const readiness = events.map(
      ({ object }) => object.status?.conditions?.find(({ type }) => type === "Ready")?.status,
    );
    const wasReady = readiness.indexOf("True");
    assert.ok(wasReady > 0 && readiness.indexOf("False", wasReady) > 0);
    assert.equal(events.at(-1)?.type, "DELETED");
  },

  "Pods Extended Pods Set QOS Class should be set on Pods with matching resource requests and limits for memory and cpu":
    async (context) => {
      const amounts = { cpu: "100m", memory: "100Mi" };
      const containers = [agnhost(context, ["pause"], { resources: { requests: amounts, limits: amounts } })];
      assert.equal((await context.pod({ containers }, { name: "web" })).status?.qosClass, "Guaranteed");
      assert.equal((await context.read<V1Pod>(path)).status?.qosClass, "Guaranteed");
    },

  "Sysctls [LinuxOnly] should reject invalid sysctls": async (context) => {
    const names = ["foo-", "kernel.shmmax", "safe-and-unsafe", "bar.."];
    const securityContext = { sysctls: names.map((name) => ({ name, value: "100000000" })) };
    await assert.rejects(start(context, { securityContext }), (error: Error) => {
      const named = names.filter((name) => error.message.includes(`Invalid value: "${name}"`));
      assert.deepEqual(named, ["foo-", "bar.."]);
      return true;
    });
  },
};
