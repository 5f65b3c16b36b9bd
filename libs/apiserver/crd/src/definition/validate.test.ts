// Proves that a definition that could not be served is refused, with upstream's fields and texts.
import { type CustomResourceDefinition, Problems } from "@keelson/api";
import { describe, expect, it } from "vitest";
import type { Schema } from "../schema/schema.ts";
import { validateDefinition, validateDefinitionUpdate } from "./validate.ts";

type Spec = CustomResourceDefinition["spec"];

const spec: Spec = {
  group: "example.com",
  scope: "Namespaced",
  names: { plural: "widgets", singular: "widget", kind: "Widget", listKind: "WidgetList" },
  versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }],
};
const definition = (more: Partial<Spec>): CustomResourceDefinition => ({
  metadata: { name: "widgets.example.com" },
  spec: { ...spec, ...more },
  status: { storedVersions: ["v1"] },
});
const texts = (problems: Problems): string[] => problems.found.map(({ field, message }) => `${field}: ${message}`);

function problemsOf(more: Partial<Spec>): string[] {
  const problems = new Problems();
  validateDefinition(definition(more), problems);
  return texts(problems);
}

function schemaProblems(schema: Schema): string[] {
  const [version] = spec.versions;
  const openAPIV3Schema: Schema = { type: "object", properties: { spec: schema } };
  const found = problemsOf({ versions: [{ ...(version as Spec["versions"][number]), schema: { openAPIV3Schema } }] });
  return found.map((text) => text.replace("spec.validation.openAPIV3Schema.properties[spec]", "spec"));
}

describe("a definition", () => {
  it.each<[string, Partial<Spec>, string[]]>([
    ["that is whole", {}, []],
    [
      "with another name",
      { names: { ...spec.names, plural: "gadgets" } },
      ['metadata.name: Invalid value: "widgets.example.com": must be spec.names.plural+"."+spec.group'],
    ],
    [
      "in a scope that is none",
      { scope: "Global" },
      ['spec.scope: Unsupported value: "Global": supported values: "Cluster", "Namespaced"'],
    ],
    [
      "without a storage version",
      { versions: spec.versions.map((version) => ({ ...version, storage: false })) },
      ['spec.versions: Invalid value: ["v1"]: must have exactly one version marked as storage version'],
    ],
    [
      "with a scale that is elsewhere",
      {
        versions: spec.versions.map((version) => ({
          ...version,
          subresources: { scale: { specReplicasPath: ".status.n", statusReplicasPath: ".status.n" } },
        })),
      },
      ['spec.subresources.scale.specReplicasPath: Invalid value: ".status.n": should be a json path under .spec'],
    ],
  ])("%s", (_what, more, expected) => {
    expect(problemsOf(more)).toEqual(expected);
  });

  it("stays the same resource once it is served", () => {
    const old = {
      ...definition({}),
      status: { conditions: [{ type: "Established", status: "True" }], storedVersions: ["v1"] },
    };
    const problems = new Problems();
    validateDefinitionUpdate({ ...old, spec: { ...spec, scope: "Cluster" } }, old, problems);
    expect(texts(problems)).toEqual(['spec.scope: Invalid value: "Cluster": field is immutable']);
  });
});

describe("a schema", () => {
  it.each<[string, Schema, string[]]>([
    ["without a type", {}, ["spec.type: Required value: must not be empty for specified object fields"]],
    ["of a free field", { "x-kubernetes-preserve-unknown-fields": true }, []],
    ["of a list without items", { type: "array" }, ["spec.items: Required value: must be specified"]],
    [
      "that allows null by its type",
      { type: "null" },
      [
        expect.stringContaining("spec.type: Unsupported value"),
        "spec.type: Forbidden: type cannot be set to null, use nullable as an alternative",
      ],
    ],
    [
      "whose default does not fit",
      { type: "integer", default: "x" },
      ['spec.default: Invalid value: "string":  in body must be of type integer: "string"'],
    ],
    [
      "with unknown keys of a list",
      {
        type: "array",
        items: { type: "object" },
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["name"],
      },
      ['spec.x-kubernetes-list-map-keys: Invalid value: ["name"]: entries must all be names of item properties'],
    ],
    [
      "that declares inside anyOf",
      { type: "object", anyOf: [{ type: "object" }] },
      ["spec.anyOf[0].type: Forbidden: must be empty to be structural"],
    ],
    [
      "with a rule that cannot run",
      { type: "integer", "x-kubernetes-validations": [{ rule: "self.nope > 0" }] },
      [expect.stringContaining("spec.x-kubernetes-validations[0].rule: Invalid value")],
    ],
    ["of a string that may be an int", { type: "string", "x-kubernetes-int-or-string": true }, []],
    ["with a rule over a bounded list", unique({ maxItems: 100 }), []],
    [
      "with the same rule over any number of items",
      unique({}),
      [
        expect.stringContaining("spec.x-kubernetes-validations[0].rule: Forbidden: estimated rule cost exceeds budget"),
        expect.stringContaining("spec.x-kubernetes-validations[0].rule: Forbidden: contributed to"),
        expect.stringContaining("estimated rule cost total for entire OpenAPIv3 schema exceeds budget"),
      ],
    ],
  ])("%s", (_what, schema, expected) => {
    expect(schemaProblems(schema)).toEqual(expected);
  });

  it("that an earlier release stored can be changed elsewhere, but not made worse", () => {
    const withFields = (properties: Record<string, Schema>, names = ["v1"]): CustomResourceDefinition =>
      definition({
        versions: names.map((name) => ({
          name,
          served: true,
          storage: name === "v1",
          schema: { openAPIV3Schema: { type: "object", description: name, properties } },
        })),
      });
    const mixed: Schema = { type: "string", "x-kubernetes-validations": [{ rule: "self in ['a', 1]" }] };
    const old = withFields({ costly: unique({}), mixed });
    const fieldsAfter = (updated: CustomResourceDefinition): string[] => {
      const problems = new Problems();
      validateDefinitionUpdate(updated, old, problems);
      return problems.found.map(({ field }) => field);
    };
    expect(fieldsAfter({ ...old, spec: { ...old.spec, names: { ...spec.names, shortNames: ["w"] } } })).toEqual([]);
    expect(fieldsAfter(withFields({ costly: unique({}), mixed, more: { type: "string" } }))).toEqual([]);
    expect(fieldsAfter(withFields({ costly: unique({}), mixed, more: mixed }))).toEqual([
      "spec.validation.openAPIV3Schema.properties[more].x-kubernetes-validations[0].rule",
    ]);
    expect(fieldsAfter(withFields({ mixed }, ["v1", "v2"]))).toEqual([
      "spec.versions[1].schema.openAPIV3Schema.properties[mixed].x-kubernetes-validations[0].rule",
    ]);
  });
});

function unique(limits: Schema): Schema {
  const rule = "self.all(a, self.exists_one(b, a == b))";
  return { type: "array", items: { type: "integer" }, "x-kubernetes-validations": [{ rule }], ...limits };
}
