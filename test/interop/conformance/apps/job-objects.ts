// Jobs with long-running pods: adoption and release, and API operations.
import assert from "node:assert/strict";
import type { V1Job } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { podsWith, type TestContext } from "../framework/test-context.ts";
import { collections, endless, namesOf, pods, revisionNow, type Stored, template } from "../framework/workloads.ts";

const { jobs } = collections;
const path = `${jobs}/job`;

function start(context: TestContext, more: object = {}): Promise<V1Job> {
  const pod = { container: endless, spec: { restartPolicy: "Never" } };
  const spec = { parallelism: 2, completions: 2, template: template(context, pod) };
  const metadata = { name: "job", labels: { "test-job": context.namespace } };
  return context.create<V1Job>(jobs, { metadata, spec: { ...spec, ...more } });
}

export const tests: Tests = {
  "Job should adopt matching orphans and release non-matching pods": async (context) => {
    const { metadata } = await start(context);
    const [orphan, leaver] = namesOf(await pods(context, 2)) as [string, string];
    const isOwned = (name: string): Promise<unknown> =>
      context.podUntil(name, `${name} to be the job's`, (pod) =>
        pod.metadata?.ownerReferences?.some(({ uid, controller }) => uid === metadata?.uid && controller === true),
      );
    await isOwned(orphan);
    await replace<Stored>(context, `/api/v1/namespaces/{namespace}/pods/${orphan}`, (pod) => ({
      ...pod,
      metadata: { ...pod.metadata, ownerReferences: [] },
    }));
    await isOwned(orphan);

    await replace<Stored>(context, `/api/v1/namespaces/{namespace}/pods/${leaver}`, (pod) => ({
      ...pod,
      metadata: { ...pod.metadata, labels: {} },
    }));
    await context.podUntil(
      leaver,
      "the pod without labels to be released",
      (pod) => (pod.metadata?.ownerReferences ?? []).length === 0,
    );
  },

  "Job should delete a job": async (context) => {
    await start(context);
    await pods(context, 2);
    await context.remove(`${path}?propagationPolicy=Foreground`);
    await context.eventually("the job to be gone", () => isGone(context, path));
    assert.deepEqual(await podsWith(context, "app=web"), []);
  },

  "Job should apply changes to a job status": async (context) => {
    const beginning = await revisionNow(context);
    await start(context);
    await pods(context, 2);
    const patched = await context.patch<V1Job>(`${path}/status`, {
      metadata: { annotations: { patchedstatus: "true" } },
      status: { conditions: [{ type: "StatusPatch", status: "True" }] },
    });
    assert.equal(patched.metadata?.annotations?.["patchedstatus"], "true");
    assert.equal(patched.status?.conditions?.[0]?.type, "StatusPatch");
    const condition = { type: "StatusUpdate", status: "True", reason: "Test", message: "Set by a test" };
    await replace<V1Job>(context, `${path}/status`, (old) => ({
      ...old,
      status: { ...old.status, conditions: [...(old.status?.conditions ?? []), condition] },
    }));
    const events = await context.watch<V1Job>(jobs, beginning);
    assert.ok(events.some(({ object }) => object.status?.conditions?.some(({ type }) => type === "StatusUpdate")));
    assert.equal((await context.read<V1Job>(`${path}/status`)).metadata?.annotations?.["patchedstatus"], "true");
  },

  "Job should manage the lifecycle of a job": async (context) => {
    await start(context, { suspend: true });
    const patched = await context.patch<V1Job>(path, { metadata: { labels: { patched: "true" } } });
    assert.equal(patched.metadata?.labels?.["patched"], "true");
    const updated = await replace<V1Job>(context, path, (old) => ({
      ...old,
      metadata: { ...old.metadata, annotations: { updated: "true" } },
      spec: { ...old.spec, suspend: false },
    }));
    assert.equal(updated.metadata?.annotations?.["updated"], "true");
    await pods(context, 2);
    const selector = `labelSelector=test-job%3D${context.namespace}`;
    const { items } = await context.read<{ items: V1Job[] }>(`/apis/batch/v1/jobs?${selector}`);
    assert.deepEqual(namesOf(items), ["job"]);
    await context.remove(`${jobs}?${selector}`);
    await context.eventually("the job to be gone", () => isGone(context, path));
  },
};
