// ConfigMaps and Secrets as objects.
import assert from "node:assert/strict";
import type { V1Secret } from "@kubernetes/client-node";
import { supportsOperations } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import type { TestBody, Tests } from "../framework/suite.ts";

/** An empty data key is rejected. */
function refusesEmptyKey(resource: string): TestBody {
  return async (context) => {
    const data = { "": Buffer.from("value-1\n").toString("base64") };
    await assert.rejects(
      context.create(resource, { metadata: { name: "empty-key" }, data }),
      (error) => error instanceof ApiError && error.status === 422,
    );
  };
}

export const tests: Tests = {
  "ConfigMap should fail to create ConfigMap with empty key": refusesEmptyKey("configmaps"),
  "ConfigMap should run through a ConfigMap lifecycle": supportsOperations({
    at: "api/v1",
    resource: "configmaps",
    object: { data: { valueName: "value" } },
  }),
  "Secrets should fail to create secret due to empty secret key": refusesEmptyKey("secrets"),
  "Secrets should patch a secret": async (context) => {
    const encoded = (text: string): string => Buffer.from(text).toString("base64");
    const labels = { testsecret: context.namespace };
    const secret = { metadata: { name: "secret", labels }, type: "Opaque", data: { key: encoded("value") } };
    await context.create("secrets", secret);
    const list = async (selector: string): Promise<readonly V1Secret[]> =>
      (await context.read<{ items: V1Secret[] }>(`/api/v1/secrets?labelSelector=${selector}`)).items;
    assert.equal((await list(`testsecret%3D${context.namespace}`)).length, 1);
    await context.patch("secrets/secret", {
      metadata: { labels: { patched: context.namespace } },
      data: { key: encoded("value1") },
    });
    const [patched] = await list(`patched%3D${context.namespace}`);
    assert.equal(patched?.data?.["key"], encoded("value1"));
    await context.remove(`secrets?labelSelector=patched%3D${context.namespace}`);
    assert.deepEqual(await list(`testsecret%3D${context.namespace}`), []);
  },
};
