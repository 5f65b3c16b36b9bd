// Proves that a scenario is read as people write it, and that each mistake is named with its step.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { loadScenario, type Scenario } from "./scenario.ts";
import { hasFields } from "./steps.ts";
import { withLocalWebhooks } from "./webhooks.ts";

const directory = mkdtempSync(join(tmpdir(), "keelson-scenario-"));
afterAll(() => rmSync(directory, { recursive: true }));

function load(content: string | Uint8Array, name = "scenario.yaml", mode = 0o644): Promise<Scenario> {
  writeFileSync(join(directory, name), content, { mode });
  return loadScenario(join(directory, name));
}

test("paths are relative to the scenario, which may be UTF-16 with CRLF", async () => {
  mkdirSync(join(directory, "crds"));
  writeFileSync(join(directory, "crds/a.YML"), "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}");
  writeFileSync(join(directory, "crds/kustomization.yaml"), "resources: [a.YML]");
  const text = "\uFEFFsetup:\r\n- apply: crds\r\nsteps:\r\n- delete: Pod/web\r\n  namespace: shop\r\n";
  expect(await load(Buffer.from(text, "utf16le"))).toMatchObject({
    setup: [{ objects: [{ kind: "Namespace" }] }],
    steps: [{ action: "delete", target: { kind: "pod", name: "web", namespace: "shop" } }],
  });
});

test("a program is the only step", async () => {
  expect((await load("#!/bin/sh\n", "test.sh", 0o755)).steps).toMatchObject([
    { action: "run", command: [join(directory, "test.sh")] },
  ]);
  await expect(load("", "notes.txt")).rejects.toThrow("permission denied");
});

test.each([
  ["kind: Pod", "it needs a list of steps"],
  ["{steps: [{run: a}], teardown: []}", 'unknown key "teardown"'],
  ["steps: [{run: a}, {create: b}]", "step 2: it needs exactly one of apply, patch"],
  ["steps: [{run: a, delete: pod/b}]", "step 1: it needs exactly one of"],
  ["steps: [{apply: a.yaml, namespace: b}]", 'step 1: unknown key "namespace"'],
  ["steps: [{patch: pod/a}]", "step 1: patch needs an object in with"],
  ["steps: [{delete: web}]", 'step 1: "web" is not KIND/NAME'],
  ["steps: [{apply: {kind: Pod}}]", "has no apiVersion"],
  ["{setup: [{apply: missing.yaml}], steps: [{run: a}]}", "setup step 1: ENOENT"],
])("%s", (text, message) => expect(load(text)).rejects.toThrow(message));

test("a wait matches a part of an object, and items of a list wherever they are", () => {
  const object = {
    status: {
      replicas: 2,
      conditions: [
        { type: "A", status: "False" },
        { type: "B", status: "True" },
      ],
    },
  };
  expect(hasFields(object, { status: { replicas: 2, gone: null, conditions: [{ type: "B", status: "True" }] } })).toBe(
    true,
  );
  expect(hasFields(object, { status: { conditions: [{ type: "A", status: "True" }] } })).toBe(false);
});

test("webhooks behind a Service are pointed at the operator's port", () => {
  const webhook = { clientConfig: { service: { name: "operator", path: "/check" } } };
  const local = { clientConfig: { url: "https://127.0.0.1:9443/check", caBundle: "Y2E=" } };
  const server = { port: 9443, ca: "ca" };
  expect(withLocalWebhooks({ kind: "MutatingWebhookConfiguration", webhooks: [webhook] }, server)).toMatchObject({
    webhooks: [local],
  });
  const definition = (one: typeof webhook | typeof local) => ({
    kind: "CustomResourceDefinition",
    spec: { conversion: { webhook: one } },
  });
  expect(withLocalWebhooks(definition(webhook), server)).toEqual(definition(local));
});
