// API aggregation: an extension API server behind the cluster's.
import assert from "node:assert/strict";
import { isGone, replace } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import { sample, samplePath, startSampleApi } from "../framework/sample-api.ts";
import type { Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";

type Condition = { readonly type: string; readonly status: string; readonly message?: string };
type ApiService = {
  readonly metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> };
  readonly spec: { readonly versionPriority: number };
  readonly status: { readonly conditions: readonly Condition[] };
};

const services = "/apis/apiregistration.k8s.io/v1/apiservices";
const serviceName = `${sample.version}.${sample.group}`;
const path = `${services}/${serviceName}`;

/** Creates, lists and deletes an object of the extension API server. */
async function useIt(context: TestContext, namespace: string, name: string): Promise<void> {
  const objects = `${samplePath}/namespaces/${namespace}/${sample.plural}`;
  const list = async () => (await context.read<{ readonly items: readonly object[] }>(objects)).items;
  const apiVersion = `${sample.group}/${sample.version}`;
  const labels = { "sample-label": "true" };
  const flunder = { apiVersion, kind: sample.kind, metadata: { name, namespace, labels } };
  assert.partialDeepStrictEqual(await context.create<object>(objects, flunder), flunder);
  assert.equal((await list()).length, 1);
  await context.remove(`${objects}/${name}`);
  assert.equal((await list()).length, 0);
}

export const tests: Tests = {
  "Aggregator Should be able to support the 1.17 Sample API Server using the current Aggregator": async (context) => {
    const name = "sample-api";
    const { port, caBundle } = await startSampleApi(context, `${name}.${context.namespace}.svc`);
    // The server runs in the test process, not in a pod.
    const spec = { type: "ExternalName", externalName: "localhost", ports: [{ port }] };
    await context.create("services", { metadata: { name }, spec });
    await context.create(services, {
      metadata: { name: serviceName },
      spec: {
        service: { namespace: context.namespace, name, port },
        group: sample.group,
        version: sample.version,
        caBundle,
        groupPriorityMinimum: 2000,
        versionPriority: 200,
      },
    });
    context.atEnd(() => context.remove(path));
    const objects = `${samplePath}/namespaces/default/${sample.plural}`;
    await context.eventually("the extension API server to respond", () => context.read(objects), 60_000);

    await useIt(context, "default", "one");
    const { resources } = await context.read<{ readonly resources: readonly { name: string }[] }>(samplePath);
    assert.ok(resources.some((resource) => resource.name === sample.plural));
    const { groups } = await context.read<{ readonly groups: readonly { name: string }[] }>("/apis");
    assert.ok(groups.some((group) => group.name === sample.group));
    await useIt(context, context.namespace, "two");

    const { conditions } = (await context.read<ApiService>(`${path}/status`)).status;
    assert.equal(conditions[0]?.message, "all checks passed");
    const labels = { "conformance-test": "patched" };
    const patched = await context.patch<ApiService>(path, { metadata: { labels }, spec: { versionPriority: 400 } });
    assert.equal(patched.spec.versionPriority, 400);
    assert.partialDeepStrictEqual(patched.metadata.labels, labels);
    const { items } = await context.read<{ readonly items: readonly ApiService[] }>(services);
    assert.ok(items.some(({ metadata }) => metadata.name === serviceName));

    const added = { type: "StatusUpdated", status: "True", reason: "Test", message: "Set by a test" };
    await replace<ApiService>(context, `${path}/status`, (old) => ({
      ...old,
      status: { conditions: [...old.status.conditions, added] },
    }));
    const updated = (await context.read<ApiService>(`${path}/status`)).status.conditions;
    assert.partialDeepStrictEqual(
      updated.find(({ type }) => type === added.type),
      added,
    );
    const replaced = { "conformance-test": "updated" };
    await replace<ApiService>(context, path, (old) => ({ ...old, metadata: { ...old.metadata, labels: replaced } }));

    await context.remove(`${services}?labelSelector=conformance-test%3Dupdated`);
    await context.eventually("the APIService to be gone", () => isGone(context, path));
    await context.eventually("its objects to be gone", () =>
      context.read(objects).then(
        () => false,
        (error: unknown) => error instanceof ApiError && error.status === 404,
      ),
    );
  },
};
