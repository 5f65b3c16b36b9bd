// CustomResourceDefinitions as API objects, and their effect on custom resources.
import assert from "node:assert/strict";
import { isGone, replace } from "../framework/api-operations.ts";
import {
  createObject,
  type CustomKind,
  type CustomObject,
  type Definition,
  type DefinitionOptions,
  defineKind,
  definitions,
  version,
  versionsWith,
} from "../framework/custom-kinds.ts";
import { openWatch, sees } from "../framework/live-watch.ts";
import type { Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";

type List = { readonly items: readonly Definition[] };

const strings = { type: "object", properties: { a: { type: "string" }, b: { type: "string" } } };

function defineAny(context: TestContext, options: DefinitionOptions = {}): Promise<CustomKind> {
  return defineKind(context, [version("v1", true)], { scope: "Cluster", ...options });
}

export const tests: Tests = {
  "CustomResourceDefinition resources creating/deleting custom resource definition objects works": async (context) => {
    const defined = await defineAny(context);
    await context.remove(defined.path);
    await context.eventually("the definition to be gone", () => isGone(context, defined.path));
  },

  "CustomResourceDefinition resources listing custom resource definition objects works": async (context) => {
    const labels = { "conformance-test": context.namespace };
    const specs = new Map<string, Definition["spec"]>();
    for (const letter of "abcdefghij") {
      const { definition } = await defineAny(context, { word: letter, labels });
      specs.set(definition.metadata.name, definition.spec);
    }
    const other = await defineAny(context, { word: "other" });
    const path = `${definitions}?labelSelector=conformance-test%3D${context.namespace}`;
    const { items } = await context.read<List>(path);
    assert.deepEqual(new Map(items.map(({ metadata, spec }) => [metadata.name, spec])), specs);
    await context.remove(path);
    await context.eventually(
      "the labelled ones to be gone",
      async () => (await context.read<List>(path)).items.length === 0,
    );
    assert.deepEqual((await context.read<Definition>(other.path)).spec, other.definition.spec);
  },

  "CustomResourceDefinition resources getting/updating/patching custom resource definition status sub-resource works":
    async (context) => {
      const defined = await defineAny(context);
      const path = `${defined.path}/status`;
      const messages = ({ status }: Definition): readonly unknown[] =>
        (status.conditions ?? []).map((each) => each.message);
      const add = (message: string): object => ({ type: "", status: "", message });
      const updated = await replace<Definition>(context, path, (old) => {
        assert.deepEqual(old.spec, defined.definition.spec);
        return { ...old, status: { ...old.status, conditions: [...(old.status.conditions ?? []), add("updated")] } };
      });
      assert.ok(messages(updated).includes("updated"), JSON.stringify(updated.status));
      const patch = [{ op: "add", path: "/status/conditions", value: [{ message: "patched" }] }];
      const patched = await context.patch<Definition>(path, patch);
      assert.deepEqual(messages(patched), ["patched"]);
    },

  "CustomResourceDefinition resources should include custom resource definition resources in discovery documents":
    async (context) => {
      const group = "apiextensions.k8s.io";
      type Group = { readonly name: string; readonly versions: readonly { readonly version: string }[] };
      const { groups } = await context.read<{ readonly groups: readonly Group[] }>("/apis");
      const documents = [groups.find(({ name }) => name === group), await context.read<Group>(`/apis/${group}`)];
      for (const found of documents) {
        assert.equal(found?.name, group);
        assert.ok(found.versions.some(({ version }) => version === "v1"));
      }
      type Resources = { readonly groupVersion: string; readonly resources: readonly { readonly name: string }[] };
      const { groupVersion, resources } = await context.read<Resources>(`/apis/${group}/v1`);
      assert.equal(groupVersion, `${group}/v1`);
      assert.ok(resources.some(({ name }) => name === "customresourcedefinitions"));
    },

  "CustomResourceDefinition resources custom resource defaulting for requests and from storage works": async (
    context,
  ) => {
    const defined = await defineKind(context, versionsWith(strings, "v1"), { scope: "Cluster" });
    const create = (name: string): Promise<CustomObject> => createObject(context, defined, "v1", name, {});
    const read = (name: string): Promise<CustomObject> => context.read(`${defined.objects("v1")}/${name}`);
    const properties = "/spec/versions/0/schema/openAPIV3Schema/properties";
    const first = await create("stored-without-defaults");
    assert.equal(first["a"], undefined);
    await context.patch(defined.path, [{ op: "add", path: `${properties}/a/default`, value: "A" }]);
    await context.eventually("the default to be applied on read", async () => {
      const { a } = await read("stored-without-defaults");
      if (a !== undefined) assert.equal(a, "A");
      return a;
    });
    const second = await create("stored-with-a-default");
    assert.equal(second["a"], "A");
    assert.ok(BigInt(second.metadata.resourceVersion) > BigInt(first.metadata.resourceVersion));
    await context.patch(defined.path, [
      { op: "remove", path: `${properties}/a/default` },
      { op: "add", path: `${properties}/b/default`, value: "B" },
    ]);
    await context.eventually("the other default", async () => {
      const { a, b } = await read("stored-with-a-default");
      assert.equal(a, "A");
      if (b !== undefined) assert.equal(b, "B");
      return b;
    });
  },

  "CustomResourceDefinition Watch watch on custom resource definition objects": async (context) => {
    const defined = await defineAny(context);
    const objects = defined.objects("v1");
    const names = ["one", "two"] as const;
    const watches = {
      one: await openWatch<CustomObject>(context, objects, "fieldSelector=metadata.name%3Done"),
      two: await openWatch<CustomObject>(context, objects, "fieldSelector=metadata.name%3Dtwo"),
    };
    // Each step changes both objects; a watch that wrongly saw the other's change would deliver that first.
    for (const name of names) await sees(watches[name], "ADDED", await createObject(context, defined, "v1", name, {}));
    const patch = [{ op: "add", path: "/dummy", value: "test" }];
    for (const name of names) await sees(watches[name], "MODIFIED", await context.patch(`${objects}/${name}`, patch));
    for (const name of names) {
      const last = await context.read<CustomObject>(`${objects}/${name}`);
      await context.remove(`${objects}/${name}`);
      await sees(watches[name], "DELETED", last);
    }
  },
};
