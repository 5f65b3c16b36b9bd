// Tests that the documents contain what kubectl looks up, and that every reference resolves.
import { ByteReader } from "@keelson/wire";
import { describe, expect, it, vi } from "vitest";
import { aggregatedDiscoveryDocument, apiGroupListDocument, apiResourceListDocument } from "../discovery/discovery.ts";
import { builtinKinds } from "../kinds/builtin-kinds.ts";
import { allDefinitions } from "../schema/schema.ts";
import texts from "../../data/descriptions.json" with { type: "json" };
import { ProtoWriter } from "../protobuf/proto-writer.ts";
import { encodeOpenApiV2 } from "./openapi-protobuf.ts";
import { openApiV2Document, openApiV3Document, openApiV3Index } from "./openapi.ts";

const options = { serverVersion: "v1.37.3" };

describe("discovery", () => {
  it("lists core resources with their subresources", () => {
    const document = JSON.parse(JSON.stringify(apiResourceListDocument(builtinKinds, "", "v1"))) as {
      resources: { name: string }[];
    };
    const byName = Object.fromEntries(document.resources.map((resource) => [resource.name, resource]));
    expect(byName["pods"]).toEqual({
      name: "pods",
      singularName: "pod",
      namespaced: true,
      kind: "Pod",
      shortNames: ["po"],
      categories: ["all"],
      verbs: ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"],
    });
    expect(byName["pods/eviction"]).toMatchObject({
      group: "policy",
      version: "v1",
      kind: "Eviction",
      verbs: ["create"],
    });
    expect(byName["replicationcontrollers/scale"]).toMatchObject({
      group: "autoscaling",
      version: "v1",
      kind: "Scale",
    });
    expect(byName["pods/exec"]).toMatchObject({ kind: "PodExecOptions", verbs: ["create", "get"] });
    expect(byName["componentstatuses"]).toMatchObject({ verbs: ["get", "list"] });
  });
  it("prefers autoscaling/v2", () => {
    const { groups } = apiGroupListDocument(builtinKinds) as {
      groups: { name: string; preferredVersion: { version: string } }[];
    };
    expect(groups[0]?.name).toBe("apiregistration.k8s.io");
    expect(groups.find((group) => group.name === "autoscaling")?.preferredVersion.version).toBe("v2");
  });
  it("aggregates", () => {
    const core = aggregatedDiscoveryDocument(builtinKinds, "/api", "v2") as {
      apiVersion: string;
      items: { versions: { resources: unknown[] }[] }[];
    };
    expect(core.apiVersion).toBe("apidiscovery.k8s.io/v2");
    expect(core.items).toHaveLength(1);
    expect(core.items[0]?.versions[0]?.resources).toContainEqual(
      expect.objectContaining({
        resource: "services",
        scope: "Namespaced",
        shortNames: ["svc"],
        singularResource: "service",
      }),
    );
  });
});

describe("OpenAPI", () => {
  it("v3 offers fieldValidation where kubectl looks for it", () => {
    const document = openApiV3Document(builtinKinds, { group: "apps", version: "v1" }, options) as {
      paths: Record<
        string,
        { patch?: { parameters: { name: string }[]; "x-kubernetes-group-version-kind": unknown; operationId: string } }
      >;
    };
    const patch = document.paths["/apis/apps/v1/namespaces/{namespace}/deployments/{name}"]?.patch;
    expect(patch?.["x-kubernetes-group-version-kind"]).toEqual({ group: "apps", version: "v1", kind: "Deployment" });
    expect(patch?.parameters.map((parameter) => parameter.name)).toContain("fieldValidation");
    expect(patch?.operationId).toBe("patchAppsV1NamespacedDeployment");
  });
  it("every reference resolves", () => {
    const served = builtinKinds.groups.flatMap(({ group, versions }) =>
      versions.map((version) => ({ group, version })),
    );
    for (const groupVersion of served) {
      const text = JSON.stringify(openApiV3Document(builtinKinds, groupVersion, options));
      const { components } = JSON.parse(text) as { components: { schemas: Record<string, unknown> } };
      for (const [, name] of text.matchAll(/#\/components\/schemas\/([^"]+)/g))
        expect(components.schemas).toHaveProperty([name as string]);
    }
    expect(openApiV3Index(new Map([["api/v1", "AB"]]))).toEqual({
      paths: { "api/v1": { serverRelativeURL: "/openapi/v3/api/v1?hash=AB" } },
    });
    const v2 = JSON.stringify(openApiV2Document(builtinKinds, options));
    const { definitions, paths } = JSON.parse(v2) as { definitions: object; paths: object };
    for (const [, name] of v2.matchAll(/#\/definitions\/([^"]+)/g))
      expect(definitions).toHaveProperty([name as string]);
    expect(paths).toHaveProperty(["/api/v1/namespaces/{namespace}/pods/{name}/log"]);
    expect(paths).toHaveProperty(["/api/v1/nodes/{name}/proxy/{path}"]);
  });
  it("says what each field is, in words or by the page that does", () => {
    type Described = { description?: string; properties?: Record<string, { description?: string }> };
    const described = (group: string): Record<string, Described> => {
      const document = openApiV3Document(builtinKinds, { group, version: "v1" }, options);
      return (document as { components: { schemas: Record<string, Described> } }).components.schemas;
    };
    const { "io.k8s.api.core.v1.PodSpec": spec, "io.k8s.api.core.v1.RBDVolumeSource": rbd } = described("");
    const page = "https://kubernetes.io/docs/reference/generated/kubernetes-api/v1.37/#";
    expect(spec?.description).toContain(`What a pod runs, and where and how. More: ${page}podspec-v1-core`);
    expect(spec?.properties?.["hostNetwork"]?.description).toContain("the node's network namespace");
    expect(rbd?.properties?.["keyring"]?.description).toBe(`See ${page}rbdvolumesource-v1-core`);
    const ingress = described("networking.k8s.io")["io.k8s.api.networking.v1.Ingress"];
    expect(ingress?.description).toContain(`${page}ingress-v1-networking-k8s-io`);
    for (const [name, schema] of Object.entries(described("apps")))
      for (const [field, property] of Object.entries(schema.properties ?? {}))
        expect(property.description, `${name}.${field}`).toMatch(/\w/);
  });
  it("words stand only for what there is", () => {
    const known = new Map([...allDefinitions()].map(({ name, fields }) => [name, fields]));
    const { "*": general, ...own } = texts as Record<string, Record<string, string>>;
    const unknown = Object.entries(own).flatMap(([name, fields]) =>
      Object.keys(fields).filter((field) => !(field === "" ? known.has(name) : known.get(name)?.has(field) === true)),
    );
    expect(unknown).toEqual([]);
    const everywhere = new Set([...known.values()].flatMap((fields) => [...(fields?.keys() ?? [])]));
    expect(Object.keys(general ?? {}).filter((field) => !everywhere.has(field))).toEqual([]);
  });
  it("v2 in protobuf has the definitions and paths of the document, in order", () => {
    const document = openApiV2Document(builtinKinds, options) as { definitions: object; paths: object };
    const bytes = encodeOpenApiV2(document);
    expect(namesIn(bytes, 9, 1)).toEqual(Object.keys(document.definitions));
    expect(namesIn(bytes, 8, 2)).toEqual(Object.keys(document.paths));
  });
  it("v2 in protobuf is written into one buffer", () => {
    const finish = vi.spyOn(ProtoWriter.prototype, "finish");
    encodeOpenApiV2(openApiV2Document(builtinKinds, options));
    expect(finish.mock.calls).toHaveLength(1);
    finish.mockRestore();
  });
});

/** Names of the `{1: name, 2: value}` entries under `entryField` of the message at `field`. */
function namesIn(bytes: Uint8Array, field: number, entryField: number): string[] {
  const names: string[] = [];
  for (const list of messagesAt(new ByteReader(bytes), field))
    for (const entry of messagesAt(list, entryField)) {
      entry.tag();
      names.push(new TextDecoder().decode(entry.bytes()));
    }
  return names;
}

function messagesAt(reader: ByteReader, field: number): ByteReader[] {
  const found: ByteReader[] = [];
  while (!reader.done) {
    const tag = reader.tag();
    if (tag >>> 3 === field) found.push(reader.nested());
    else reader.skip(tag);
  }
  return found;
}
