// Creates a CustomResourceDefinition in a test server, and reconciles it as the CRD controller would.
import type { CustomResourceDefinition } from "@keelson/api";
import { reconcileDefinitions } from "../extensions/definitions.ts";
import type { TestAnswer, TestServer } from "./test-server.ts";

export type TestVersion = Partial<CustomResourceDefinition["spec"]["versions"][number]>;

/** A definition of `plural.example.com`; `kind` is the plural without its s, with a capital. */
export function definitionOf(plural: string, versions: readonly TestVersion[], more: object = {}): object {
  const singular = plural.slice(0, -1);
  const names = { plural, singular, kind: singular.charAt(0).toUpperCase() + singular.slice(1) };
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.example.com` },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names,
      versions: versions.map((version, index) => ({
        name: "v1",
        served: true,
        storage: index === 0,
        schema,
        ...version,
      })),
      ...more,
    },
  };
}

/** Creates the definition; its resource is served when this resolves. */
export async function define(test: TestServer, definition: object): Promise<TestAnswer> {
  const path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const answer = await test.send({ method: "POST", path, body: definition });
  await reconcileDefinitions(test.server);
  return answer;
}
