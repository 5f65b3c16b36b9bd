// Custom resources with two versions and a conversion webhook: get, list, and field selectors of either version.
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { replace } from "../framework/api-operations.ts";
import { createObject, type CustomKind, type CustomObject, defineKind, version } from "../framework/custom-kinds.ts";
import { serveHttps } from "../framework/https-server.ts";
import type { Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";

type Address = CustomObject & { readonly hostPort?: string; readonly host?: string; readonly port?: string };
type Review = {
  readonly request: {
    readonly uid: string;
    readonly desiredAPIVersion: string;
    readonly objects: readonly Address[];
  };
};
type List = { readonly metadata: { readonly resourceVersion: string }; readonly items: readonly Address[] };

const text = { type: "string" };
const joined = { hostPort: "localhost:8080" };
const split = { host: "localhost", port: "8080" };

/** Version v1 has one field where v2 has two. */
function versions(stored: "v1" | "v2") {
  const selectable = (...fields: string[]) => ({ selectableFields: fields.map((jsonPath) => ({ jsonPath })) });
  return [
    version("v1", stored === "v1", { hostPort: text }, selectable(".hostPort")),
    version("v2", stored === "v2", { host: text, port: text }, selectable(".host", ".port")),
  ];
}

function convert({ hostPort, host, port, ...rest }: Address, apiVersion: string): object {
  if (apiVersion.endsWith("/v1")) return { ...rest, apiVersion, hostPort: hostPort ?? joinParts(host, port) };
  const [first, second] = hostPort === undefined ? [host, port] : hostPort.split(":");
  return { ...rest, apiVersion, host: first, port: second };
}

function joinParts(...parts: readonly (string | undefined)[]): string {
  return parts.filter((part) => part !== undefined).join(":");
}

async function defineConverted(context: TestContext): Promise<CustomKind> {
  const { url, caBundle } = await serveHttps(context, ({ body }) => {
    const { request, ...review } = body as Review;
    const convertedObjects = request.objects.map((object) => convert(object, request.desiredAPIVersion));
    const response = { uid: request.uid, result: { status: "Success" }, convertedObjects };
    return { body: { ...review, response } };
  });
  const webhook = { clientConfig: { url: `${url}/convert`, caBundle }, conversionReviewVersions: ["v1", "v1beta1"] };
  return defineKind(context, versions("v1"), { conversion: { strategy: "Webhook", webhook } });
}

function fieldsOf({ hostPort, host, port }: Address): object {
  return Object.fromEntries(Object.entries({ hostPort, host, port }).filter(([, value]) => value !== undefined));
}

/**
 * Records additions and deletions among the selected objects as an informer would: one list, then successive watches.
 */
async function follow(context: TestContext, path: string) {
  const seen = { added: new Set<string>(), deleted: new Set<string>() };
  const { metadata, items } = await context.read<List>(path);
  assert.deepEqual(items, []);
  let isOver = false;
  const watch = async (): Promise<void> => {
    for (let revision = metadata.resourceVersion; !isOver;) {
      for (const { type, object } of await context.watch<CustomObject>(path, revision)) {
        if (type === "ADDED") seen.added.add(object.metadata.name);
        if (type === "DELETED") seen.deleted.add(object.metadata.name);
        revision = object.metadata.resourceVersion;
      }
    }
  };
  const watching = watch();
  context.atEnd(() => {
    isOver = true;
    return watching;
  });
  return seen;
}

export const tests: Tests = {
  "CustomResourceConversionWebhook should be able to convert from CR v1 to CR v2": async (context) => {
    const kind = await defineConverted(context);
    await createObject(context, kind, "v1", "one", joined);
    const converted = await context.read<Address>(`${kind.objects("v2")}/one`);
    assert.equal(converted.apiVersion, `${kind.group}/v2`);
    assert.deepEqual(fieldsOf(converted), split);
  },

  "CustomResourceConversionWebhook should be able to convert a non homogeneous list of CRs": async (context) => {
    const kind = await defineConverted(context);
    await createObject(context, kind, "v1", "one", joined);
    await replace<{ readonly spec: object }>(context, kind.path, ({ spec, ...rest }) => ({
      ...rest,
      spec: { ...spec, versions: versions("v2") },
    }));
    await createObject(context, kind, "v1", "two", joined);
    for (const [at, fields] of [
      ["v1", joined],
      ["v2", split],
    ] as const) {
      const { items } = await context.read<List>(kind.objects(at));
      assert.deepEqual(
        items.map(({ metadata }) => metadata.name),
        ["one", "two"],
      );
      for (const item of items) {
        assert.equal(item.apiVersion, `${kind.group}/${at}`);
        assert.deepEqual(fieldsOf(item), fields);
      }
    }
  },

  "CustomResourceFieldSelectors MUST list and watch custom resources matching the field selector": async (context) => {
    const kind = await defineConverted(context);
    const select = (at: string, fields: string) =>
      `${kind.objects(at)}?${new URLSearchParams({ fieldSelector: fields }).toString()}`;
    const byHost = select("v2", "host=host1");
    const byBoth = select("v2", "host=host1,port=80");
    const byJoined = select("v1", "hostPort=host1:80");
    const followed = await Promise.all([byHost, byBoth, byJoined].map((path) => follow(context, path)));
    const sees = async (name: string, added: readonly string[], deleted: readonly string[]): Promise<void> => {
      const expected = { added: new Set(added), deleted: new Set(deleted) };
      const index = [byHost, byBoth, byJoined].indexOf(name);
      await context.eventually(
        `the changes of ${name}`,
        async () => isDeepStrictEqual(followed[index], expected),
        30_000,
      );
    };
    const lists = async (path: string, ...names: readonly string[]): Promise<void> => {
      const { items } = await context.read<List>(path);
      assert.deepEqual(items.map(({ metadata }) => metadata.name).sort(), names);
    };

    await createObject(context, kind, "v2", "a", { host: "host1", port: "80" });
    await createObject(context, kind, "v2", "b", { host: "host1", port: "8080" });
    await createObject(context, kind, "v2", "c", { host: "host2" });
    await lists(byHost, "a", "b");
    await lists(byBoth, "a");
    await lists(byJoined, "a");
    await lists(select("v1", "hostPort=host1:8080"), "b");
    await sees(byHost, ["a", "b"], []);
    await sees(byBoth, ["a"], []);
    await sees(byJoined, ["a"], []);

    await context.remove(byBoth);
    await replace<CustomObject>(context, `${kind.objects("v2")}/b`, (old) => ({ ...old, host: "host2" }));
    await lists(byHost);
    await lists(byBoth);
    await sees(byHost, ["a", "b"], ["a", "b"]);
    await sees(byBoth, ["a"], ["a"]);
    await sees(byJoined, ["a"], ["a"]);
  },
};
