// Namespaces as API objects: labels, finalizers, status, and deletion of their contents.
import assert from "node:assert/strict";
import type { V1Namespace } from "@kubernetes/client-node";
import { type Data, isGone, replace } from "../framework/api-operations.ts";
import { mergePatch } from "../framework/api.ts";
import type { Tests } from "../framework/suite.ts";

type Namespace = Data<V1Namespace>;

const own = "/api/v1/namespaces/{namespace}";

export const tests: Tests = {
  "Namespaces [Serial] should ensure that all services are removed when a namespace is deleted": async (trial) => {
    const name = `${trial.namespace}-again`;
    const path = `/api/v1/namespaces/${name}`;
    const create = (): Promise<Namespace> => trial.create("/api/v1/namespaces", { metadata: { name } });
    await create();
    trial.atEnd(() => trial.remove(path));
    await trial.eventually("its account", async () => trial.read<object>(`${path}/serviceaccounts/default`));
    const spec = { selector: { foo: "bar" }, ports: [{ port: 80, targetPort: 80 }] };
    await trial.create(`${path}/services`, { metadata: { name: "test-service" }, spec });
    await trial.remove(path);
    await trial.eventually("the namespace to be gone", () => isGone(trial, path));
    await create();
    assert.ok(await isGone(trial, `${path}/services/test-service`));
  },

  "Namespaces [Serial] should patch a Namespace": async (trial) => {
    await trial.patch(own, { metadata: { labels: { testLabel: "testValue" } } });
    assert.equal((await trial.read<Namespace>(own)).metadata?.labels?.["testLabel"], "testValue");
  },

  "Namespaces [Serial] should apply an update to a Namespace": async (trial) => {
    const updated = await replace<Namespace>(trial, own, (old) => ({
      ...old,
      metadata: { ...old.metadata, labels: { ...old.metadata?.labels, [trial.namespace]: "updated" } },
    }));
    assert.equal(updated.metadata?.labels?.[trial.namespace], "updated");
  },

  "Namespaces [Serial] should apply changes to a namespace status": async (trial) => {
    const path = `${own}/status`;
    assert.equal((await trial.read<Namespace>(path)).status?.phase, "Active");
    const condition = (type: string): object => ({ type, status: "True", reason: "E2E", message: "Set by a test" });
    const types = ({ status }: Namespace): readonly unknown[] => (status?.conditions ?? []).map(({ type }) => type);
    const patch = {
      metadata: { annotations: { "e2e-patched-ns-status": trial.namespace } },
      status: { conditions: [condition("StatusPatch")] },
    };
    const patched = await trial.api.call<Namespace>("PATCH", trial.at(path), patch, mergePatch);
    assert.equal(patched.metadata?.annotations?.["e2e-patched-ns-status"], trial.namespace);
    assert.deepEqual(types(patched), ["StatusPatch"]);
    const updated = await replace<Namespace>(trial, path, (old) => ({
      ...old,
      status: { ...old.status, conditions: [...(old.status?.conditions ?? []), condition("StatusUpdate")] } as never,
    }));
    assert.deepEqual(types(updated), ["StatusPatch", "StatusUpdate"]);
  },

  "Namespaces [Serial] should apply a finalizer to a Namespace": async (trial) => {
    const finalizer = "e2e.example.com/fakeFinalizer";
    const finalize = async (change: (finalizers: readonly string[]) => readonly string[]): Promise<Namespace> => {
      const old = await trial.read<Namespace>(own);
      const finalizers = change(old.spec?.finalizers ?? []);
      return trial.api.call("PUT", trial.at(`${own}/finalize`), { ...old, spec: { ...old.spec, finalizers } });
    };
    const added = await finalize((finalizers) => [...finalizers, finalizer]);
    assert.ok(added.spec?.finalizers?.includes(finalizer));
    const removed = await finalize((finalizers) => finalizers.filter((each) => each !== finalizer));
    assert.deepEqual(removed.spec?.finalizers, ["kubernetes"]);
  },
};
