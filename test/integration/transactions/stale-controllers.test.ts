// Proves that a controller's plan from a stale view destroys nothing when it is executed against the current state.
import { type ControllerSpec, localPath, type ObjectLike, resources, volumeAnnotations } from "@keelson/api";
import { type EventRecorder, executeStep } from "@keelson/control";
import { localPathProvisioner, namespaceController, replicaSetController } from "@keelson/controllers";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { contextAt, tableView } from "../../../libs/kubernetes/controllers/test/table-view.ts";
import {
  apps,
  core,
  create,
  podSpec,
  read,
  startServer,
  test,
  volumes,
  workload,
  write,
} from "../../../services/apiserver/src/testing/undo-fixture.ts";
import { clientOf } from "../../harness/test-server-client.ts";

const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));

beforeEach(() => startServer(clock));

/** Executes the plan's first step that has actions, and returns how each action ended. */
async function reconcile(controller: ControllerSpec, key: string, seen: readonly object[]): Promise<string[]> {
  const view = tableView(seen as ObjectLike[], { indexes: controller.indexes ?? [] });
  const { steps } = controller.plan(view, key, contextAt(clock.wallMs() + 60_000));
  const step = steps.find((actions) => actions.length > 0) ?? [];
  const recorder = { record: () => undefined } as unknown as EventRecorder;
  const results = await executeStep({ client: clientOf(test, clock), recorder, component: "test" }, step, {});
  return results.map(({ kind }) => kind);
}

it.each([true, false])("a namespace's deletion leaves its successor's contents (in the view: %s)", async (isInView) => {
  const controller = namespaceController({ watched: [resources.configmaps], unwatched: [] });
  const namespace = "/api/v1/namespaces/n";
  const path = `${namespace}/configmaps/m`;
  await create("/api/v1/namespaces", "n");
  await write("DELETE", namespace);
  const old = await read(namespace);
  await write("PUT", `${namespace}/finalize`, { ...old, spec: { finalizers: [] } });
  await create("/api/v1/namespaces", "n");
  await create(`${namespace}/configmaps`, "m");
  const contents = isInView ? [await read(path)] : [];
  await reconcile(controller, "n", [old, ...contents]);
  expect((await test.send({ path })).code).toBe(200);
  await write("DELETE", namespace);
  await reconcile(controller, "n", [await read(namespace), ...contents]);
  expect((await test.send({ path })).code).toBe(404);
});

it("a ReplicaSet that was deleted with --cascade=orphan does not adopt", async () => {
  await create(apps("replicasets"), "r", workload({ replicas: 1 }));
  await create(core("pods"), "p", { metadata: { labels: { app: "a" } }, spec: podSpec });
  const seen = [await read(`${apps("replicasets")}/r`), await read(`${core("pods")}/p`)];
  await write("DELETE", `${apps("replicasets")}/r?propagationPolicy=Orphan`);
  expect(await reconcile(replicaSetController, "default/r", seen)).toEqual(["refused"]);
  expect(await read(`${core("pods")}/p`)).not.toHaveProperty("metadata.ownerReferences");
});

it("a released volume that was just set to Retain is not deleted", async () => {
  const metadata = { annotations: { [volumeAnnotations.provisionedBy]: localPath.provisioner } };
  const spec = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/data" } };
  await create(volumes, "v", { metadata, spec: { ...spec, persistentVolumeReclaimPolicy: "Delete" } });
  await write("PATCH", `${volumes}/v/status`, { status: { phase: "Released" } });
  const seen = await read(`${volumes}/v`);
  await write("PATCH", `${volumes}/v`, { spec: { persistentVolumeReclaimPolicy: "Retain" } });
  expect(await reconcile(localPathProvisioner, "v", [seen])).toEqual(["refused"]);
  expect(await read(`${volumes}/v`)).not.toHaveProperty("metadata.deletionTimestamp");
});
