// The generic "API operations" test, as upstream has for many kinds: discovery, create, get, list, watch, patch,
// update, delete, deletecollection and, if there is one, the status subresource.
import assert from "node:assert/strict";
import { ApiError } from "./api.ts";
import type { TestBody } from "./suite.ts";
import type { Metadata, TestContext } from "./test-context.ts";

export type Fixture = {
  /** `api/v1` or `apis/GROUP/VERSION`. */
  readonly at: string;
  readonly resource: string;
  /** Default: true. */
  readonly isNamespaced?: boolean;
  /** The object without its metadata; `{namespace}` in it stands for the test's. */
  readonly object: object;
  /** A status to write and then read back. */
  readonly status?: object;
};

type Stored = {
  readonly metadata: {
    readonly name: string;
    readonly resourceVersion: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly status?: object;
};
type List = { readonly metadata: { readonly resourceVersion: string }; readonly items: readonly Stored[] };

export function supportsOperations(fixture: Fixture): TestBody {
  return async (context) => {
    await checkDiscovery(context, fixture);
    const { at, resource, isNamespaced = true, status } = fixture;
    const object = JSON.parse(JSON.stringify(fixture.object).replaceAll("{namespace}", context.namespace)) as object;
    const path = `/${at}/${isNamespaced ? "namespaces/{namespace}/" : ""}${resource}`;
    // Other tests may have objects of this kind too.
    const labels = { "conformance-test": context.namespace };
    const selector = `labelSelector=conformance-test%3D${context.namespace}`;
    const list = (): Promise<List> => context.read<List>(`${path}?${selector}`);
    const names = ["one", "two", "three"].map((word) => `${context.namespace}-${word}`);
    const [name] = names as [string];

    for (const each of names) await context.create(path, { metadata: { name: each, labels }, ...object });
    assert.equal((await context.read<Stored>(`${path}/${name}`)).metadata.name, name);
    const { items, metadata } = await list();
    assert.deepEqual(new Set(items.map((each) => each.metadata.name)), new Set(names));
    if (isNamespaced) assert.equal((await context.read<List>(`/${at}/${resource}?${selector}`)).items.length, 3);

    const patched = await context.patch<Stored>(`${path}/${name}`, { metadata: { annotations: { patched: "true" } } });
    assert.equal(patched.metadata.annotations?.["patched"], "true");
    await replace<Stored>(context, `${path}/${name}`, (old) => ({
      ...old,
      metadata: { ...old.metadata, annotations: { ...old.metadata.annotations, updated: "true" } },
    }));
    const seen = await changesSince(context, `${path}?${selector}`, metadata.resourceVersion, name);
    assert.ok(seen.some(({ patched: isPatched, updated }) => isPatched === "true" && updated === undefined));
    assert.ok(seen.some(({ updated }) => updated === "true"));

    if (status !== undefined) {
      const written = await context.patch<Stored>(`${path}/${name}/status`, { status });
      assert.partialDeepStrictEqual(written.status, status);
      assert.partialDeepStrictEqual((await context.read<Stored>(`${path}/${name}/status`)).status, status);
      await replace<Stored>(context, `${path}/${name}/status`, (old) => old);
    }

    await context.remove(`${path}/${name}`);
    await context.eventually("the object to be gone", () => isGone(context, `${path}/${name}`));
    assert.equal((await list()).items.length, 2);
    await context.remove(`${path}?${selector}`);
    await context.eventually("all to be gone", async () => (await list()).items.length === 0);
  };
}

async function checkDiscovery(context: TestContext, { at, resource, status }: Fixture): Promise<void> {
  const [, group, version] = at.split("/");
  if (at.startsWith("apis/")) {
    const { groups } = await context.read<{ groups: { name: string; versions: { version: string }[] }[] }>("/apis");
    const found = groups.find(({ name }) => name === group);
    assert.ok(
      found?.versions.some((each) => each.version === version),
      `${at} is not in /apis`,
    );
  }
  const { resources } = await context.read<{ resources: { name: string }[] }>(`/${at}`);
  const names = resources.map(({ name }) => name);
  for (const name of [resource, ...(status === undefined ? [] : [`${resource}/status`])])
    assert.ok(names.includes(name), `${name} is not in /${at}`);
}

/** An object as it comes over the wire, down to the last field. */
export type Data<T> = T extends Date ? string : T extends object ? { [K in keyof T]: Data<T[K]> } : T;

/** Read-modify-write, retried on conflict. */
export async function replace<T extends object>(
  context: TestContext,
  path: string,
  change: (old: Data<T>) => object,
): Promise<T> {
  return context.eventually("a write without a conflict", async () => {
    const wanted = change(await context.read<Data<T>>(path));
    return context.api
      .call<T>("PUT", path.replace("{namespace}", context.namespace), wanted)
      .catch((error: unknown) => {
        if (error instanceof ApiError && error.status === 409) return undefined;
        throw error;
      });
  });
}

/** A change for `replace` that adds these labels. */
export function withLabels(labels: Readonly<Record<string, string>>) {
  return (old: { readonly metadata?: Pick<Metadata, "labels"> }): object => ({
    ...old,
    metadata: { ...old.metadata, labels: { ...old.metadata?.labels, ...labels } },
  });
}

export async function isGone(context: TestContext, path: string): Promise<boolean> {
  return context.read(path).then(
    () => false,
    (error: unknown) => {
      if (error instanceof ApiError && error.status === 404) return true;
      throw error;
    },
  );
}

/** The annotations that one object had, change by change. */
async function changesSince(context: TestContext, path: string, revision: string, name: string) {
  const events = await context.watch<Stored>(path, revision);
  return events
    .filter(({ type, object }) => type === "MODIFIED" && object.metadata.name === name)
    .map(({ object }) => object.metadata.annotations ?? {});
}
