// Workloads with long-running pods: templates, waiting for replicas, and tests of their subresources.
import assert from "node:assert/strict";
import type { V1Condition, V1Pod, V1Scale } from "@kubernetes/client-node";
import { isGone, replace } from "./api-operations.ts";
import { isReady } from "./serving.ts";
import type { TestBody } from "./suite.ts";
import { agnhost, type Container, type Metadata, type PodSpec, podsWith, type TestContext } from "./test-context.ts";

export const collections = {
  deployments: "/apis/apps/v1/namespaces/{namespace}/deployments",
  replicaSets: "/apis/apps/v1/namespaces/{namespace}/replicasets",
  replicationControllers: "/api/v1/namespaces/{namespace}/replicationcontrollers",
  statefulSets: "/apis/apps/v1/namespaces/{namespace}/statefulsets",
  daemonSets: "/apis/apps/v1/namespaces/{namespace}/daemonsets",
  controllerRevisions: "/apis/apps/v1/namespaces/{namespace}/controllerrevisions",
  jobs: "/apis/batch/v1/namespaces/{namespace}/jobs",
  cronJobs: "/apis/batch/v1/namespaces/{namespace}/cronjobs",
} as const;

export type Stored = {
  readonly metadata: Metadata & { readonly name: string; readonly resourceVersion: string };
  readonly spec: { readonly replicas?: number };
  readonly status?: { readonly replicas?: number; readonly conditions?: readonly V1Condition[] };
};

export const labels = { app: "web" };

/** For Job pods, in which a simulated node would let an unknown program exit. */
export const endless = { command: ["sleep"], args: ["3600"] };

/** An image that no registry has, and that simulated nodes also fail to pull. */
export const missingImage = "keelson.local/nonexistent:404";

export type PodOverrides = { readonly container?: Partial<Container>; readonly spec?: Partial<PodSpec> };

/** The template of pods that wait until they are stopped. */
export function template(context: TestContext, { container, spec }: PodOverrides = {}) {
  const containers = [agnhost(context, ["pause"], container)];
  return { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers, ...spec } };
}

/** What sets of replicas have in their specification. */
export function replicated(context: TestContext, replicas: number, pod?: PodOverrides) {
  return { replicas, selector: { matchLabels: labels }, template: template(context, pod) };
}

/** Waits until exactly `count` pods exist, all ready and none terminating. */
export function pods(context: TestContext, count: number, selector = "app=web"): Promise<readonly V1Pod[]> {
  return context.eventually(`${count} ready pods`, async () => {
    const all = await podsWith(context, selector);
    const isAsWanted = all.every((pod) => isReady(pod) && pod.metadata?.deletionTimestamp === undefined);
    return all.length === count && isAsWanted && all;
  });
}

export function namesOf(objects: readonly { readonly metadata?: Metadata }[]): readonly string[] {
  return objects.map(({ metadata }) => metadata?.name as string);
}

/** Waits for the default service account, which pods require. `context.pod` does this itself. */
export async function waitForServiceAccount(context: TestContext): Promise<void> {
  await context.eventually(
    "the default service account",
    async () => !(await isGone(context, "serviceaccounts/default")),
  );
}

/** The current resourceVersion, from which a watch sees all later changes. */
export async function revisionNow(context: TestContext): Promise<string> {
  return (await context.read<{ metadata: { resourceVersion: string } }>("pods?limit=1")).metadata.resourceVersion;
}

/** Tests get, update and patch of the scale subresource. */
export function hasScale(collection: string, specOf: (context: TestContext) => object): TestBody {
  return async (context) => {
    await context.create(collection, { metadata: { name: "web" }, spec: specOf(context) });
    await pods(context, 1);
    const path = `${collection}/web/scale`;
    assert.equal((await context.read<V1Scale>(path)).spec?.replicas, 1);
    await context.eventually(
      "the pod to be counted",
      async () => (await context.read<V1Scale>(path)).status?.replicas === 1,
    );
    const written = await replace<V1Scale>(context, path, (old) => ({ ...old, spec: { replicas: 2 } }));
    assert.equal(written.spec?.replicas, 2);
    assert.equal((await context.read<Stored>(`${collection}/web`)).spec.replicas, 2);
    await pods(context, 2);
    await context.patch(path, { spec: { replicas: 4 } });
    assert.equal((await context.read<Stored>(`${collection}/web`)).spec.replicas, 4);
    await pods(context, 4);
  };
}

/** Tests that writes to the status subresource are seen by watchers and leave the rest unchanged. */
export function hasStatus(collection: string, specOf: (context: TestContext) => object, replicas: number): TestBody {
  return async (context) => {
    const { metadata } = await context.create<Stored>(collection, { metadata: { name: "web" }, spec: specOf(context) });
    await pods(context, replicas);
    const path = `${collection}/web/status`;
    const condition = (type: string) => ({ type, status: "True", reason: "Test", message: "Set by a test" });
    const updated = condition("StatusUpdate");
    await replace<Stored>(context, path, (old) => ({
      ...old,
      status: { ...old.status, conditions: [...(old.status?.conditions ?? []), updated as V1Condition] },
    }));
    await context.patch(path, { status: { conditions: [condition("StatusPatched")] } });
    const events = await context.watch<Stored>(collection, metadata.resourceVersion);
    for (const type of ["StatusUpdate", "StatusPatched"]) {
      const isThere = events.some(({ object }) => object.status?.conditions?.some((each) => each.type === type));
      assert.ok(isThere, `nobody saw the condition ${type}`);
    }
  };
}

/** Tests listing by label across namespaces, and deletecollection including the pods. */
export function isListedAndDeleted(
  collection: string,
  specOf: (context: TestContext) => object,
  replicas: number,
): TestBody {
  return async (context) => {
    const label = { set: context.namespace };
    await context.create(collection, { metadata: { name: "web", labels: label }, spec: specOf(context) });
    await pods(context, replicas);
    const everywhere = collection.replace("namespaces/{namespace}/", "");
    const list = async (): Promise<readonly Stored[]> =>
      (await context.read<{ items: Stored[] }>(`${everywhere}?labelSelector=set%3D${context.namespace}`)).items;
    assert.deepEqual(namesOf(await list()), ["web"]);
    await context.patch(`${collection}/web`, { metadata: { labels: { patched: "true" } } });
    assert.equal((await list())[0]?.metadata.labels?.["patched"], "true");
    await context.remove(`${collection}?labelSelector=set%3D${context.namespace}`);
    await context.eventually("the set to be gone", async () => (await list()).length === 0);
    await pods(context, 0);
  };
}
