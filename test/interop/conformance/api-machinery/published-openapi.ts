// Publishing of CRD schemas in the OpenAPI document, and kubectl's use of them.
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { replace } from "../framework/api-operations.ts";
import { type CustomKind, type Definition, defineKind, version, versionsWith } from "../framework/custom-kinds.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import { kubectl, type TestContext } from "../framework/test-context.ts";

type Schema = {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, object>>;
};

const described = (description: string, properties: object = {}): object => ({
  description,
  type: "object",
  ...(Object.keys(properties).length > 0 && { properties }),
});
const text = (description: string, more: object = {}): object => ({ description, type: "string", ...more });
const list = (description: string, items: object): object => ({ description, type: "array", items });

const foo = described("Foo CRD for Testing", {
  spec: described("Specification of Foo", {
    bars: list("List of Bars and their specs.", {
      type: "object",
      required: ["name"],
      properties: {
        name: text("Name of Bar."),
        age: text("Age of Bar."),
        feeling: text("Whether Bar is feeling great.", { enum: ["Great", "Down"] }),
        bazs: list("List of Bazs.", { type: "string" }),
      },
    }),
  }),
  status: described("Status of Foo", {
    bars: list("List of Bars and their statuses.", {
      type: "object",
      properties: {
        name: text("Name of Bar."),
        available: { description: "Whether the Bar is installed.", type: "boolean" },
        quxType: text("Indicates to external qux type.", { pattern: "in-tree|out-of-tree" }),
      },
    }),
  }),
});

const waldoFields = {
  spec: described("Specification of Waldo", { dummy: described("Dummy property.") }),
  status: described("Status of Waldo", { bars: list("List of Bars and their statuses.", { type: "object" }) }),
};
const waldo = described("Waldo CRD for Testing", waldoFields);

const open = { "x-kubernetes-preserve-unknown-fields": true };

/** Name of a definition in the document: the group backwards, the version, the kind. */
function nameOf({ group, kind }: CustomKind, version: string): string {
  return [...group.split(".").reverse(), version, kind].join(".");
}

async function readPublished(context: TestContext, defined: CustomKind, version: string): Promise<Schema | undefined> {
  type Document = { readonly definitions: Readonly<Record<string, Schema>> };
  return (await context.read<Document>("/openapi/v2")).definitions[nameOf(defined, version)];
}

/** Waits until the kind is published with its schema, ignoring the fields common to all objects. */
async function published(context: TestContext, defined: CustomKind, version: string, expected?: object): Promise<void> {
  let last: object | undefined;
  await context
    .eventually(
      `${nameOf(defined, version)} to be published`,
      async () => {
        const found = await readPublished(context, defined, version);
        if (found === undefined || expected === undefined) return found !== undefined;
        const { "x-kubernetes-group-version-kind": _, properties = {}, ...rest } = found as Record<string, unknown>;
        const { apiVersion: _a, kind: _k, metadata: _m, ...own } = properties as Record<string, unknown>;
        last = { ...rest, ...(Object.keys(own).length > 0 && { properties: own }) };
        return isDeepStrictEqual(last, expected);
      },
      60_000,
    )
    .catch((error: Error) => {
      throw new Error(`${error.message}; it is ${JSON.stringify(last)}`, { cause: error });
    });
}

async function unpublished(context: TestContext, defined: CustomKind, version: string): Promise<void> {
  await context.eventually(`${nameOf(defined, version)} to go`, async () => {
    return (await readPublished(context, defined, version)) === undefined;
  });
}

async function removed(context: TestContext, defined: CustomKind, ...versions: readonly string[]): Promise<void> {
  await context.remove(defined.path);
  for (const version of versions) await unpublished(context, defined, version);
}

/** kubectl's output, or its error message if it fails. */
function run(context: TestContext, args: readonly string[], input?: object): Promise<string> {
  return kubectl(context.kubeconfig, ["-n", context.namespace, ...args], JSON.stringify(input));
}

/** Both kubectl create and apply accept the object. */
async function accepts(context: TestContext, { group, kind, plural }: CustomKind, fields: object): Promise<void> {
  for (const verb of ["create", "apply"]) {
    await run(context, [verb, "-f", "-"], { apiVersion: `${group}/v1`, kind, metadata: { name: "test" }, ...fields });
    await run(context, ["delete", plural, "test"]);
  }
}

/** Both kubectl create and apply reject the object. */
async function refuses(context: TestContext, { group, kind }: CustomKind, fields: object, why: RegExp): Promise<void> {
  const object = { apiVersion: `${group}/v1`, kind, metadata: { name: "test" }, ...fields };
  for (const verb of ["create", "apply"])
    await assert.rejects(run(context, [verb, "-f", "-"], object), { message: why });
}

async function explains(context: TestContext, what: string, expected: RegExp): Promise<void> {
  assert.match(await run(context, ["explain", what]), expected);
}

/** Fields that the schema leaves open are accepted, and kubectl explain works. */
function leavesOpen(schema: object | undefined, fields: object, explained: (kind: string) => RegExp): TestBody {
  return async (context) => {
    const versions = schema === undefined ? [version("v1", true)] : versionsWith(schema, "v1");
    const defined = await defineKind(context, versions);
    await published(context, defined, "v1", schema === undefined ? { type: "object" } : undefined);
    await accepts(context, defined, fields);
    await explains(context, defined.plural, explained(defined.kind));
    await removed(context, defined, "v1");
  };
}

type Placed = { readonly group?: string; readonly at: string };

/** Two kinds are published side by side, each as it is. */
async function publishesBoth(context: TestContext, ...places: readonly [Placed, Placed]): Promise<void> {
  const schemas = [foo, waldo];
  const both: CustomKind[] = [];
  for (const [index, { at, ...group }] of places.entries())
    both.push(
      await defineKind(context, versionsWith(schemas[index] as object, at), { word: `kind${index}`, ...group }),
    );
  for (const [index, kind] of both.entries())
    await published(context, kind, (places[index] as Placed).at, schemas[index]);
  for (const [index, kind] of both.entries()) await removed(context, kind, (places[index] as Placed).at);
}

export const tests: Tests = {
  "CustomResourcePublishOpenAPI works for CRD with validation schema": async (context) => {
    const defined = await defineKind(context, versionsWith(foo, "v1"));
    await published(context, defined, "v1", foo);
    await accepts(context, defined, { spec: { bars: [{ name: "test-bar" }] } });
    const moody = { spec: { bars: [{ name: "test-bar", feeling: "NonExistentValue" }] } };
    await refuses(context, defined, moody, /Unsupported value: "NonExistentValue"/);
    await refuses(context, defined, { spec: { foo: true } }, /unknown field "(spec\.)?foo"/);
    const nameless = /missing required field "name"|spec\.bars\[0\]\.name: Required value/;
    await refuses(context, defined, { spec: { bars: [{ age: "10" }] } }, nameless);

    const { plural } = defined;
    const whole =
      /DESCRIPTION:.*Foo CRD for Testing.*FIELDS:.*apiVersion.*<string>.*APIVersion defines.*spec.*<Object>.*Specification of Foo/s;
    await explains(context, plural, whole);
    const metadata =
      /DESCRIPTION:.*Standard object's metadata.*FIELDS:.*creationTimestamp.*<string>.*CreationTimestamp is a timestamp/s;
    await explains(context, `${plural}.metadata`, metadata);
    const spec = /DESCRIPTION:.*Specification of Foo.*FIELDS:.*bars.*<\[\]Object>.*List of Bars and their specs/s;
    await explains(context, `${plural}.spec`, spec);
    const bars =
      /(FIELD|RESOURCE):.*bars.*<\[\]Object>.*DESCRIPTION:.*List of Bars and their specs.*FIELDS:.*bazs.*<\[\]string>.*List of Bazs.*name.*<string>.*Name of Bar/s;
    await explains(context, `${plural}.spec.bars`, bars);
    await assert.rejects(run(context, ["explain", `${plural}.spec.bars2`]), {
      message: /field "bars2" does not exist/,
    });
    await removed(context, defined, "v1");
  },

  "CustomResourcePublishOpenAPI works for CRD without validation schema": leavesOpen(
    undefined,
    { a: { b: [{ c: "d" }] } },
    () => /DESCRIPTION:.*<empty>/s,
  ),
  "CustomResourcePublishOpenAPI works for CRD preserving unknown fields at the schema root": leavesOpen(
    { ...described("preserve-unknown-properties at root for Testing", waldoFields), ...open },
    { a: { b: [{ c: "d" }] } },
    (kind) => new RegExp(`KIND:.*${kind}`),
  ),
  "CustomResourcePublishOpenAPI works for CRD preserving unknown fields in an embedded object": leavesOpen(
    described("preserve-unknown-properties in nested field for Testing", {
      ...waldoFields,
      spec: { ...waldoFields.spec, ...open },
    }),
    { spec: { a: null, b: [{ c: "d" }] } },
    () => /DESCRIPTION:.*preserve-unknown-properties in nested field for Testing/s,
  ),

  "CustomResourcePublishOpenAPI works for multiple CRDs of different groups": (context) =>
    publishesBoth(context, { group: "foo.example.com", at: "v1" }, { group: "waldo.example.com", at: "v1beta1" }),
  "CustomResourcePublishOpenAPI works for multiple CRDs of same group but different versions": async (context) => {
    const defined = await defineKind(context, versionsWith(foo, "v2", "v3"));
    for (const name of ["v3", "v2"]) await published(context, defined, name, foo);
    await removed(context, defined, "v2", "v3");
    await publishesBoth(context, { at: "v4" }, { at: "v5" });
  },
  "CustomResourcePublishOpenAPI works for multiple CRDs of same group and version but different kinds": (context) =>
    publishesBoth(context, { at: "v6" }, { at: "v6" }),

  "CustomResourcePublishOpenAPI updates the published spec when one version gets renamed": async (context) => {
    const defined = await defineKind(context, versionsWith(foo, "v2", "v3"));
    for (const name of ["v3", "v2"]) await published(context, defined, name, foo);
    const patch = [
      { op: "test", path: "/spec/versions/1/name", value: "v3" },
      { op: "replace", path: "/spec/versions/1/name", value: "v4" },
    ];
    await context.patch(defined.path, patch);
    await published(context, defined, "v4", foo);
    await unpublished(context, defined, "v3");
    await published(context, defined, "v2", foo);
    await removed(context, defined, "v2", "v4");
  },

  "CustomResourcePublishOpenAPI removes definition from spec when one version gets changed to not be served": async (
    context,
  ) => {
    const defined = await defineKind(context, versionsWith(foo, "v5", "v6alpha1"));
    for (const name of ["v6alpha1", "v5"]) await published(context, defined, name, foo);
    await replace<Definition>(context, defined.path, (old) => {
      const versions = old.spec.versions.map((each) => ({ ...each, served: each.name !== "v6alpha1" }));
      return { ...old, spec: { ...old.spec, versions } };
    });
    await unpublished(context, defined, "v6alpha1");
    await published(context, defined, "v5", foo);
    await removed(context, defined, "v5");
  },
};
