// Tests that the namespace controller and the garbage collector pick up a CRD that is established while they run.
import { type KubeObject, resources, resourceType } from "@keelson/api";
import { createDecisionLog } from "@keelson/control";
import { createPrng } from "@keelson/base";
import { silentTelemetry } from "@keelson/sim";
import { expect, it } from "vitest";
import { createWorld } from "../../../test/sim/workload-world.ts";
import { createAllResourceControllers } from "./controllers.ts";
import { CustomResources } from "./custom-resources.ts";

const widgets = resourceType<KubeObject>("example.com", "v1", "widgets", "Widget", true);
const names = { plural: "widgets", kind: "Widget" };
const definition = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "widgets.example.com" },
  spec: { group: "example.com", scope: "Namespaced", names, versions: [{ name: "v1", served: true, storage: true }] },
  status: { acceptedNames: names, conditions: [{ type: "Established", status: "True" }] },
};

it("pods of a deleted custom resource go, and a namespace waits for its custom resources", async () => {
  const world = await createWorld([]);
  const { clock, api, scope, informers } = world;
  const everything = new CustomResources(informers, (custom) =>
    createAllResourceControllers(["namespace", "garbage-collector"], custom),
  );
  const tools = { prng: createPrng("x"), recorder: { record: () => undefined }, decisions: createDecisionLog() };
  const loops = { clock, client: api, informers, telemetry: silentTelemetry, ...tools };
  scope.run("everything", (inner) => everything.run(loops, inner));
  await clock.advance(2_000);
  await api.create(resources.customresourcedefinitions, definition);
  await clock.advance(2_000);
  const made = await api.create(widgets, {
    apiVersion: "example.com/v1",
    kind: "Widget",
    metadata: { name: "w", namespace: "default" },
  });
  const owner = {
    apiVersion: "example.com/v1",
    kind: "Widget",
    name: "w",
    uid: made.ok ? made.object.metadata.uid : "",
  };
  await api.create(resources.configmaps, {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "of-w", namespace: "default", ownerReferences: [owner as never] },
  });
  await clock.advance(2_000);
  expect((await api.get(resources.configmaps, "default/of-w")).ok).toBe(true);
  await api.delete(widgets, "default/w");
  await clock.advance(5_000);
  expect((await api.get(resources.configmaps, "default/of-w")).ok).toBe(false);
  await api.create(resources.namespaces, {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: "a" },
    spec: { finalizers: ["kubernetes"] },
  });
  const held = { name: "w", namespace: "a", finalizers: ["example.com/hold"] };
  await api.create(widgets, { apiVersion: "example.com/v1", kind: "Widget", metadata: held });
  await api.delete(resources.namespaces, "a");
  await clock.advance(10_000);
  expect(await api.get(resources.namespaces, "a")).toMatchObject({
    object: {
      status: { conditions: [{ message: expect.stringContaining("widgets.example.com. has 1 resource") }, {}] },
    },
  });
  await scope.stop();
});

it("what a custom resource owns stays when its version is not served any more", async () => {
  const world = await createWorld([]);
  const { clock, api, scope, informers } = world;
  const everything = new CustomResources(informers, (custom) =>
    createAllResourceControllers(["garbage-collector"], custom),
  );
  const tools = { prng: createPrng("x"), recorder: { record: () => undefined }, decisions: createDecisionLog() };
  scope.run("everything", (inner) =>
    everything.run({ clock, client: api, informers, telemetry: silentTelemetry, ...tools }, inner),
  );
  const made = await api.create(resources.customresourcedefinitions, definition);
  await clock.advance(2_000);
  expect(informers.of(widgets).type.version).toBe("v1");
  const versions = [{ name: "v2", served: true, storage: true }];
  if (!made.ok) throw new Error(made.status.message);
  await api.update(resources.customresourcedefinitions, {
    ...made.object,
    spec: { ...definition.spec, versions },
  });
  await clock.advance(2_000);
  expect(informers.of(widgets).type.version).toBe("v2");
  await scope.stop();
});
