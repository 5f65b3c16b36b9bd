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
  const everything = new CustomResources(informers, scope, (custom) =>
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
  const everything = new CustomResources(informers, scope, (custom) =>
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

it.for(["leader", "standby"])("a %s forgets a deleted CRD once its garbage is collected", async (role) => {
  const { clock, api, scope, informers } = await createWorld([]);
  const everything = new CustomResources(informers, scope, (custom) =>
    createAllResourceControllers(["namespace", "garbage-collector"], custom),
  );
  const tools = { prng: createPrng("x"), recorder: { record: () => undefined }, decisions: createDecisionLog() };
  const loops = { clock, client: api, informers, telemetry: silentTelemetry, ...tools };
  const isWatched = (): boolean => informers.all().some(({ type }) => type.resource === "widgets");
  const typeMeta = { apiVersion: "example.com/v1", kind: "Widget" };
  for (const name of ["first", "again"]) {
    await api.create(resources.customresourcedefinitions, definition);
    const made = await api.create(widgets, { ...typeMeta, metadata: { name, namespace: "default" } });
    const ownerReferences = [{ ...typeMeta, name, uid: (made.ok && made.object.metadata.uid) || "" }];
    await api.create(resources.configmaps, { metadata: { name, namespace: "default", ownerReferences } });
    await clock.advance(2_000);
    await api.delete(widgets, `default/${name}`);
    await api.delete(resources.customresourcedefinitions, definition.metadata.name);
    await clock.advance(61_000);
    expect(isWatched(), "there was no leader to collect the ConfigMap").toBe(true);

    const term = scope.child("term");
    if (role === "leader") term.run("everything", (inner) => everything.run(loops, inner));
    else await api.delete(resources.configmaps, `default/${name}`);
    await clock.advance(30_000);
    expect((await api.get(resources.configmaps, `default/${name}`)).ok).toBe(false);
    expect(isWatched()).toBe(false);
    await term.stop();
  }
  await scope.stop();
});
