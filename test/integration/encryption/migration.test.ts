// Tests the storage version migrator against an API server, with the controller manager's own permissions.
import { randomBytes } from "node:crypto";
import { createNodeCiphers } from "@keelson/adapters";
import { resources, resourceType, type StorageVersionMigration } from "@keelson/api";
import { encodeBase64, text } from "@keelson/base";
import { createMemoryDisk, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { runCrdController } from "../../../services/apiserver/src/extensions/definitions.ts";
import { createTestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import { runMigrations } from "../../../services/controller-manager/src/storage-version-migrator.ts";
import { clientOf } from "../../harness/test-server-client.ts";

const type = resources.storageversionmigrations;

function configWith(...keys: readonly number[]): string {
  const named = keys.map((fill) => ({ name: `key${fill}`, secret: encodeBase64(new Uint8Array(32).fill(fill)) }));
  const rules = [{ resources: ["secrets"], providers: [{ aesgcm: { keys: named } }] }];
  return JSON.stringify({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: rules,
  });
}

/** Each patch of the migrator takes `patchMs`. */
async function setUp(patchMs = 0) {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const file = { config: configWith(1) };
  const flags = ["--encryption-provider-config=/etc/enc.yaml", "--encryption-provider-config-automatic-reload"];
  const files = { disk: createMemoryDisk(), readFile: () => file.config, print: () => undefined };
  const entropy = { bytes: (length: number) => new Uint8Array(randomBytes(length)) };
  const server = await createTestServer(clock, flags, undefined, {}, { files, entropy, ciphers: createNodeCiphers() });
  const { scope } = server.server.world;
  const admin = clientOf(server, clock);
  const client = clientOf(server, clock, { commonName: "system:kube-controller-manager", organizations: [] });
  const patch = client.patch.bind(client);
  if (patchMs > 0) client.patch = (...args) => scope.sleep(patchMs).then(() => patch(...args));
  const list = () =>
    server.server.objects.cachedBelow("/registry/storageversionmigrations/") as readonly StorageVersionMigration[];
  const migrations = {
    list,
    get: (name: string) => list().find(({ metadata }) => metadata.name === name),
    onChange: (handler: (change: never) => void) => server.server.cache.onAdvance(() => handler(undefined as never)),
  };
  scope.run("migrator", () => runMigrations({ client, clock, telemetry: silentTelemetry, migrations }, scope));
  scope.run("definitions", () => runCrdController(server.server, scope));
  /** The condition that is true at the end, with its message. */
  const migrate = async (resource: string, group = ""): Promise<string> => {
    await admin.create(type, { metadata: { name: resource }, spec: { resource: { group, resource } } });
    for (let second = 0; second < 30; second++) await clock.advance(1_000);
    const holding = migrations.get(resource)?.status?.conditions?.filter(({ status }) => status === "True") ?? [];
    return holding.map((condition) => `${condition.type}: ${condition.message}`).join();
  };
  const stored = async (key: string): Promise<string> =>
    text((await server.store.get(key)).entry?.value ?? new Uint8Array(0));
  return { clock, file, admin, migrate, migrations, stored };
}

test("after a key rotation, a migration leaves no Secret under the old key", async () => {
  const { clock, file, admin, migrate, migrations, stored } = await setUp();
  const names = Array.from({ length: 20 }, (_, i) => `s${i}`);
  for (const name of names)
    await admin.create(resources.secrets, {
      metadata: { name, namespace: "default" },
      data: { a: "Yg==" },
      immutable: name === "s0",
    });
  file.config = configWith(2, 1);
  await clock.advance(61_000);
  expect(await stored("/registry/secrets/default/s0")).toContain(":key1:");
  expect(await migrate("secrets")).toMatch(/^Succeeded: 20 objects/);
  expect(migrations.get("secrets")?.status?.conditions?.[0]?.message).toBe("20 of 20 objects migrated");
  for (const name of names) expect(await stored(`/registry/secrets/default/${name}`)).toContain(":key2:");
});

test("a slow migration says how many objects are done", async () => {
  const { admin, migrate } = await setUp(12_000);
  for (let index = 0; index < 30; index++)
    await admin.create(resources.secrets, { metadata: { name: `s${index}`, namespace: "default" } });
  expect(await migrate("secrets")).toBe("Running: 16 of 30 objects migrated");
});

test("custom resources move to the storage version, which becomes the only stored one", async () => {
  const { clock, admin, migrate, stored } = await setUp();
  const definitions = resources.customresourcedefinitions;
  const versions = (storage: string) =>
    ["v1", "v2"].map((name) => ({
      name,
      served: true,
      storage: name === storage,
      schema: { openAPIV3Schema: { type: "object" } },
    }));
  const spec = {
    group: "example.com",
    scope: "Cluster",
    names: { plural: "widgets", kind: "Widget" },
    versions: versions("v1"),
  };
  await admin.create(definitions, { metadata: { name: "widgets.example.com" }, spec });
  await clock.advance(1_000);
  const widget = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "w" } };
  await admin.create(resourceType("example.com", "v1", "widgets", "Widget", false), widget);
  await admin.patch(definitions, "widgets.example.com", { spec: { versions: versions("v2") } }, { type: "merge" });
  await clock.advance(1_000);
  expect(await stored("/registry/example.com/widgets/w")).toContain('"apiVersion":"example.com/v1"');
  expect(await migrate("widgets", "example.com")).toMatch(/^Succeeded/);
  expect(await stored("/registry/example.com/widgets/w")).toMatch(/^\{[^{]*"apiVersion":"example.com\/v2"/);
  expect(await admin.get(definitions, "widgets.example.com")).toMatchObject({
    object: { status: { storedVersions: ["v2"] } },
  });
});

test("a migration of what is not stored fails", async () => {
  const { migrate } = await setUp();
  expect(await migrate("gadgets", "example.com")).toBe("Failed: gadgets.example.com does not exist in discovery");
  expect(await migrate("bindings")).toBe("Failed: bindings cannot be listed and patched");
});
