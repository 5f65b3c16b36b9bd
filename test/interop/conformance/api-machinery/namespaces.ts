// Namespaces as API objects: labels, finalizers, status, and deletion of their contents.
import assert from "node:assert/strict";
import type { V1Namespace } from "@kubernetes/client-node";
import { type Data, isGone, replace } from "../framework/api-operations.ts";
import { mergePatch } from "../framework/api.ts";
import type { Tests } from "../framework/suite.ts";

type Namespace = Data<V1Namespace>;

const own = "/api/v1/namespaces/{namespace}";

export const tests: Tests = {
  "Namespaces [Serial] should ensure that all services are removed when a namespace is deleted": async (context) => {
    const name = `${context.namespace}-again`;
    const path = `/api/v1/namespaces/${name}`;
    const create = (): Promise<Namespace> => context.create("/api/v1/namespaces", { metadata: { name } });
    await create();
    context.atEnd(() => context.remove(path));
    await context.eventually("its account", async () => context.read<object>(`${path}/serviceaccounts/default`));
    const spec = { selector: { foo: "bar" }, ports: [{ port: 80, targetPort: 80 }] };
    await context.create(`${path}/services`, { metadata: { name: "test-service" }, spec });
    await context.remove(path);
    await context.eventually("the namespace to be gone", () => isGone(context, path));
    await create();
    assert.ok(await isGone(context, `${path}/services/test-service`));
  },

  "Namespaces [Serial] should patch a Namespace": async (context) => {
    await context.patch(own, { metadata: { labels: { testLabel: "testValue" } } });
    assert.equal((await context.read<Namespace>(own)).metadata?.labels?.["testLabel"], "testValue");
  },

  "Namespaces [Serial] should apply an update to a Namespace": async (context) => {
    const updated = await replace<Namespace>(context, own, (old) => ({
      ...old,
      metadata: { ...old.metadata, labels: { ...old.metadata?.labels, [context.namespace]: "updated" } },
    }));
    assert.equal(updated.metadata?.labels?.[context.namespace], "updated");
  },

  "Namespaces [Serial] should apply changes to a namespace status": async (context) => {
    const path = `${own}/status`;
    assert.equal((await context.read<Namespace>(path)).status?.phase, "Active");
    const condition = (type: string): object => ({ type, status: "True", reason: "E2E", message: "Set by a test" });
    const types = ({ status }: Namespace): readonly unknown[] => (status?.conditions ?? []).map(({ type }) => type);
    const patch = {
      metadata: { annotations: { "e2e-patched-ns-status": context.namespace } },
      status: { conditions: [condition("StatusPatch")] },
    };
    const patched = await context.api.call<Namespace>("PATCH", context.at(path), patch, mergePatch);
    assert.equal(patched.metadata?.annotations?.["e2e-patched-ns-status"], context.namespace);
    assert.deepEqual(types(patched), ["StatusPatch"]);
    const updated = await replace<Namespace>(context, path, (old) => ({
      ...old,
      status: { ...old.status, conditions: [...(old.status?.conditions ?? []), condition("StatusUpdate")] } as never,
    }));
    assert.deepEqual(types(updated), ["StatusPatch", "StatusUpdate"]);
  },

  "Namespaces [Serial] should apply a finalizer to a Namespace": async (context) => {
    const finalizer = "e2e.example.com/fakeFinalizer";
    const finalize = async (change: (finalizers: readonly string[]) => readonly string[]): Promise<Namespace> => {
      const old = await context.read<Namespace>(own);
      const finalizers = change(old.spec?.finalizers ?? []);
      return context.api.call("PUT", context.at(`${own}/finalize`), { ...old, spec: { ...old.spec, finalizers } });
    };
    const added = await finalize((finalizers) => [...finalizers, finalizer]);
    assert.ok(added.spec?.finalizers?.includes(finalizer));
    const removed = await finalize((finalizers) => finalizers.filter((each) => each !== finalizer));
    assert.deepEqual(removed.spec?.finalizers, ["kubernetes"]);
  },
};
