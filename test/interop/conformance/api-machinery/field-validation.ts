// Strict field validation of unknown and duplicate fields.
import assert from "node:assert/strict";
import { applyPatch } from "../framework/api.ts";
import { type CustomKind, defineKind, version, versionsWith } from "../framework/custom-kinds.ts";
import type { Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";

const strict = "fieldManager=field_validation_mgr&fieldValidation=Strict";

const text = { type: "string" };
const port = { format: "int32", type: "integer" };
const fields = {
  foo: text,
  cronSpec: { type: "string", pattern: "^(\\d+|\\*)(/\\d+)?(\\s+(\\d+|\\*)(/\\d+)?){4}$" },
  ports: {
    type: "array",
    "x-kubernetes-list-map-keys": ["containerPort", "protocol"],
    "x-kubernetes-list-type": "map",
    items: {
      type: "object",
      properties: { containerPort: port, hostIP: text, hostPort: port, name: text, protocol: text },
      required: ["containerPort", "protocol"],
    },
  },
};

function defineWith(context: TestContext, spec: object): Promise<CustomKind> {
  const schema = { type: "object", properties: { spec: { type: "object", ...spec } } };
  return defineKind(context, versionsWith(schema, "v1"));
}

const open = { "x-kubernetes-preserve-unknown-fields": true };

/** Applies an object whose YAML has these lines in its metadata and specification, and `root` beside them. */
function apply(
  context: TestContext,
  { group, kind, objects }: CustomKind,
  {
    root = "",
    metadata = "",
    spec = "",
  }: { readonly root?: string; readonly metadata?: string; readonly spec?: string },
): Promise<object> {
  const document = `
apiVersion: ${group}/v1
kind: ${kind}
metadata:
  name: mytest${metadata}${root}
spec:${spec}
  cronSpec: "* * * * */5"
  ports:
  - name: x
    containerPort: 80
    protocol: TCP`;
  return context.api.call("PATCH", `${objects("v1")}/mytest?${strict}`, document, applyPatch);
}

/** Creates a deployment from JSON text with these lines in its metadata and specification. */
function createDeployment(context: TestContext, metadata: string, spec: string): Promise<object> {
  const labels = `"labels": { "app": "nginx" }`;
  const document = `{
    "apiVersion": "apps/v1",
    "kind": "Deployment",
    "metadata": { "name": "my-dep", ${metadata} ${labels} },
    "spec": {
      ${spec}
      "selector": { "matchLabels": { "app": "nginx" } },
      "template": {
        "metadata": { ${labels} },
        "spec": { "containers": [{ "name": "nginx", "image": "nginx:latest" }] }
      }
    }
  }`;
  return context.api.call("POST", context.at(`/apis/apps/v1/namespaces/{namespace}/deployments?${strict}`), document);
}

export const tests: Tests = {
  "FieldValidation should detect unknown and duplicate fields of a typed object": async (context) => {
    const spec = `"unknownField": "foo", "replicas": 2, "replicas": 3,`;
    await assert.rejects(createDeployment(context, "", spec), {
      message: /strict decoding error: unknown field "spec\.unknownField", duplicate field "spec\.replicas"/,
    });
  },

  "FieldValidation should detect unknown metadata fields of a typed object": async (context) => {
    await assert.rejects(createDeployment(context, `"unknownMeta": "foo",`, ""), {
      message: /strict decoding error: unknown field "metadata\.unknownMeta"/,
    });
  },

  "FieldValidation should create/apply a valid CR for CRD with validation schema": async (context) => {
    const defined = await defineWith(context, { properties: fields });
    assert.partialDeepStrictEqual(await apply(context, defined, { spec: "\n  foo: foo1" }), { spec: { foo: "foo1" } });
  },

  "FieldValidation should create/apply a CR with unknown fields for CRD with no validation schema": async (context) => {
    const defined = await defineKind(context, [version("v1", true)]);
    const applied = await apply(context, defined, { spec: "\n  unknown: uk1" });
    assert.partialDeepStrictEqual(applied, { spec: { unknown: "uk1" } });
  },

  "FieldValidation should create/apply an invalid CR with extra properties for CRD with validation schema": async (
    context,
  ) => {
    const defined = await defineWith(context, { properties: fields });
    await assert.rejects(apply(context, defined, { root: "\nunknownField: unknown", spec: "\n  foo: foo1" }), {
      message: /\.unknownField: field not declared in schema/,
    });
  },

  "FieldValidation should detect unknown metadata fields in both the root and embedded object of a CR": async (
    context,
  ) => {
    const template = {
      type: "object",
      "x-kubernetes-embedded-resource": true,
      properties: { metadata: { type: "object", properties: { name: text } }, spec: { type: "object" } },
    };
    const defined = await defineWith(context, { ...open, properties: { ...fields, template } });
    const spec = `
  template:
    apiversion: foo/v1
    kind: Sub
    metadata:
      unknownSubMeta: unknown
      name: subobject
      namespace: ${context.namespace}
  foo: foo1`;
    await assert.rejects(apply(context, defined, { metadata: "\n  unknownMeta: unknown", spec }), {
      message:
        /\.metadata\.unknownMeta: field not declared[^]*\.template\.metadata\.unknownSubMeta: field not declared/,
    });
  },

  "FieldValidation should detect duplicates in a CR when preserving unknown fields": async (context) => {
    const defined = await defineWith(context, { ...open, properties: fields });
    await assert.rejects(apply(context, defined, { spec: "\n  unknown: uk1\n  foo: foo1\n  foo: foo2" }), {
      message: /line 9: key "foo" already set in map/,
    });
  },
};
