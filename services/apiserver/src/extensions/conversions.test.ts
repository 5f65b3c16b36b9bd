// Tests that a custom resource reads the same at every version that a webhook converts, and that the error names a
// webhook that fails or changes forbidden fields.
import type { KubeObject } from "@keelson/api";
import { text, utf8 } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { define, definitionOf } from "../testing/definitions.ts";
import { createTestServer, type TestServer } from "../testing/test-server.ts";

type Review = {
  readonly kind: string;
  readonly apiVersion: string;
  readonly request: { uid: string; desiredAPIVersion: string; objects: (KubeObject & { spec: Spec })[] };
};
type Spec = { readonly address?: string; readonly host?: string; readonly port?: string };

/** v1 has one address, v2 a host and a port. */
function convert(object: KubeObject & { readonly spec: Spec }, apiVersion: string): unknown {
  const { address = "", host = "", port = "" } = object.spec;
  const [first, second] = address.split(":");
  return {
    ...object,
    apiVersion,
    spec: apiVersion.endsWith("v1") ? { address: `${host}:${port}` } : { host: first, port: second },
  };
}

/** The admission webhook's response for an object. */
let admit: (request: object) => object = () => ({ allowed: true });
let answer: (review: Review["request"]) => object;
const webhook: HttpClient = {
  origin: () => ({
    request: async ({ body }) => {
      const { request, kind, apiVersion } = JSON.parse(text(body as Uint8Array)) as Review;
      const given = kind === "AdmissionReview" ? admit(request) : { result: { status: "Success" }, ...answer(request) };
      const response = { uid: request.uid, ...given };
      return {
        status: 200,
        headers: {},
        cancel: () => undefined,
        body: (async function* () {
          yield utf8(JSON.stringify({ kind, apiVersion, response }));
        })(),
      };
    },
    upgrade: () => Promise.reject(new Error("no upgrade")),
    close: () => undefined,
  }),
};

const drain = () => new Promise<void>((resolve) => setImmediate(resolve));
const path = (version: string, name = ""): string => `/apis/example.com/${version}/namespaces/default/widgets${name}`;
let test: TestServer;

beforeEach(async () => {
  answer = ({ objects, desiredAPIVersion }) => ({
    convertedObjects: objects.map((object) => convert(object, desiredAPIVersion)),
  });
  test = await createTestServer(createVirtualClock(drain), [], webhook);
  const clientConfig = { url: "https://converter.example.com/convert" };
  const conversion = { strategy: "Webhook", webhook: { clientConfig, conversionReviewVersions: ["v1"] } };
  await define(test, definitionOf("widgets", [{ name: "v1" }, { name: "v2" }], { conversion }));
  const body = {
    apiVersion: "example.com/v2",
    kind: "Widget",
    metadata: { name: "a" },
    spec: { host: "h", port: "1" },
  };
  await test.send({ method: "POST", path: path("v2"), body });
});

it("an object is stored at one version and shown, listed, watched and changed at each", async () => {
  const stored = (await test.store.get("/registry/example.com/widgets/default/a")).entry;
  expect(JSON.parse(text(stored?.value ?? utf8("{}")))).toMatchObject({
    apiVersion: "example.com/v1",
    spec: { address: "h:1" },
  });
  expect((await test.send({ path: path("v1", "/a") })).json()).toMatchObject({ spec: { address: "h:1" } });
  expect((await test.send({ path: path("v2") })).json()).toMatchObject({ items: [{ spec: { host: "h" } }] });
  const watch = await test.send({ path: `${path("v2")}?watch=true` });
  const headers = { "content-type": "application/merge-patch+json" };
  const patched = await test.send({ method: "PATCH", path: path("v2", "/a"), body: { spec: { port: "2" } }, headers });
  expect(patched.json()).toMatchObject({ apiVersion: "example.com/v2", spec: { host: "h", port: "2" } });
  await test.send({ method: "DELETE", path: path("v1", "/a") });
  for (let i = 0; i < 20; i++) await drain();
  expect(watch.events()).toMatchObject([
    { type: "ADDED", object: { spec: { port: "1" } } },
    { type: "MODIFIED", object: { spec: { port: "2" } } },
    { type: "DELETED", object: { spec: { port: "2" } } },
  ]);
  watch.disconnect();
});

it.each<[string, typeof answer, string]>([
  ["fails", () => ({ result: { status: "Failed", message: "no idea" } }), "no idea"],
  ["forgets an object", () => ({ convertedObjects: [] }), "returned 0 objects, expected 1"],
  [
    "renames an object",
    ({ objects }) => ({
      convertedObjects: objects.map((one) => ({ ...one, apiVersion: "example.com/v2", metadata: { name: "b" } })),
    }),
    "returned invalid converted object at index 0: metadata.name must not be changed",
  ],
])("a webhook that %s is named", async (_what, given, why) => {
  answer = given;
  // An object converted for its writer is not converted again.
  const body = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "a" }, spec: { address: "h:2" } };
  await test.send({ method: "DELETE", path: path("v1", "/a") });
  await test.send({ method: "POST", path: path("v1"), body });
  expect((await test.send({ path: path("v2") })).json()).toMatchObject({
    code: 500,
    message: `Internal error occurred: conversion webhook for example.com/v1, Kind=Widget failed: ${why}`,
  });
});

it("an admission webhook for one version sees, and changes, objects that are written at another", async () => {
  const seen: unknown[] = [];
  admit = (request) => {
    seen.push((request as { object: unknown }).object);
    const patch = [{ op: "replace", path: "/spec/address", value: "h:9" }];
    return { allowed: true, patchType: "JSONPatch", patch: Buffer.from(JSON.stringify(patch)).toString("base64") };
  };
  const rule = { apiGroups: ["example.com"], apiVersions: ["v1"], resources: ["widgets"], operations: ["CREATE"] };
  const hook = {
    name: "ports.example.com",
    clientConfig: { url: "https://admission.example.com/" },
    rules: [rule],
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
  };
  const configurations = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations";
  await test.send({ method: "POST", path: configurations, body: { metadata: { name: "ports" }, webhooks: [hook] } });
  const body = {
    apiVersion: "example.com/v2",
    kind: "Widget",
    metadata: { name: "b" },
    spec: { host: "h", port: "1" },
  };
  const made = await test.send({ method: "POST", path: path("v2"), body });
  expect(seen).toMatchObject([{ apiVersion: "example.com/v1", spec: { address: "h:1" } }]);
  expect(made.json()).toMatchObject({ apiVersion: "example.com/v2", spec: { host: "h", port: "9" } });
});
