// Proves that a write without a dry run gets the defaults of the cluster, whose version need not be Keelson's.
import { type JsonObject, type KubeObject, resources } from "@keelson/api";
import { expect, test } from "vitest";
import { type Manifest, patched, statefulSet } from "../../testing/manifests.ts";
import { fieldEdits } from "../findings/fields.ts";
import { asStored } from "./as-stored.ts";
import { tryWrite } from "./dry-runs.ts";

const type = resources.statefulsets;
const database = (): Manifest => patched(statefulSet("db", 1, "disk"), { metadata: { namespace: "shop" } });
const unavailable = (maxUnavailable: number | null): JsonObject => ({
  spec: { updateStrategy: { rollingUpdate: { maxUnavailable } } },
});
const noDryRuns = { send: () => expect.unreachable(), isSupported: async () => false, schemaOf: async () => undefined };

async function editsBy(manifest: Manifest): Promise<readonly string[]> {
  // Kubernetes 1.34 has no default for this field.
  const live = patched(asStored(type, database(), undefined) as Manifest, unavailable(null)) as KubeObject;
  const method = { kind: "client-side", fieldManager: "kubectl" } as const;
  const write = await tryWrite(noDryRuns, { type, namespace: "shop", name: "db", live }, { manifest, method });
  return fieldEdits(write).map(({ pattern }) => pattern);
}

test("a default that the cluster lacks is a change only if the manifest states it", async () => {
  expect(await editsBy(database())).toEqual([]);
  expect(await editsBy(patched(database(), unavailable(1)))).toEqual([
    "spec.updateStrategy.rollingUpdate.maxUnavailable",
  ]);
});

test("a manifest does not remove the finalizers in a Namespace's spec", async () => {
  const manifest = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
  const live = { ...manifest, spec: { finalizers: ["kubernetes"] } };
  const read = { type: resources.namespaces, namespace: "", name: "shop", live };
  const { wanted } = await tryWrite(noDryRuns, read, { manifest, method: { kind: "replace", fieldManager: "helm" } });
  expect(wanted).toMatchObject({ spec: live.spec });
});
