// Immutable ConfigMaps and Secrets.
import assert from "node:assert/strict";
import { isGone, replace } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import type { Metadata } from "../framework/test-context.ts";
import type { TestBody, Tests } from "../framework/suite.ts";

type Data = { readonly data: object; readonly immutable?: boolean; readonly metadata?: Metadata };

/** Data can change until `immutable` is set, which cannot be undone. Labels can always change. */
function canBeImmutable(resource: string): TestBody {
  return async (context) => {
    const path = `/api/v1/namespaces/{namespace}/${resource}/fixed`;
    const data = (text: string) => ({ key: Buffer.from(text).toString("base64") });
    const write = (change: Partial<Data>): Promise<Data> =>
      replace<Data>(context, path, (old) => ({ ...old, ...change }));
    const isRefused = (change: Partial<Data>): Promise<void> =>
      assert.rejects(write(change), (error) => error instanceof ApiError && error.status === 422);

    await context.create(resource, { metadata: { name: "fixed" }, data: data("one") });
    assert.deepEqual((await write({ data: data("two") })).data, data("two"));
    assert.equal((await write({ immutable: true })).immutable, true);
    await isRefused({ data: data("three") });
    await isRefused({ immutable: false });
    const { metadata } = await context.read<Data>(path);
    const labelled = await write({ metadata: { ...metadata, labels: { label1: "value1" } } });
    assert.deepEqual(labelled.metadata?.labels, { label1: "value1" });
    assert.deepEqual(labelled.data, data("two"));
    await context.remove(path);
    await context.eventually("the object to be gone", () => isGone(context, path));
  };
}

export const tests: Tests = {
  "ConfigMap should be immutable if `immutable` field is set": canBeImmutable("configmaps"),
  "Secrets should be immutable if `immutable` field is set": canBeImmutable("secrets"),
};
