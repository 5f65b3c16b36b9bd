// PersistentVolumes, their claims, and volumes of CSI drivers, as objects.
import assert from "node:assert/strict";
import type { V1PersistentVolume, V1PersistentVolumeClaim, V1Pod } from "@kubernetes/client-node";
import { isGone, replace, withLabels } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, podsWith, type TestContext } from "../framework/test-context.ts";

const volumes = "/api/v1/persistentvolumes";
const claims = "/api/v1/namespaces/{namespace}/persistentvolumeclaims";

const selector = (context: TestContext): string => `labelSelector=test-pv%3D${context.namespace}`;

/** Paths of a volume and its bound claim. A unique storage class keeps other claims from binding to it. */
async function createBound(context: TestContext): Promise<readonly [volume: string, claim: string]> {
  const labels = { "test-pv": context.namespace };
  const common = { accessModes: ["ReadWriteOnce"], storageClassName: context.namespace };
  const storage = "1Gi";
  await context.create(volumes, {
    metadata: { name: context.namespace, labels },
    spec: {
      ...common,
      capacity: { storage },
      persistentVolumeReclaimPolicy: "Retain",
      csi: { driver: "conformance.keelson.dev", volumeHandle: context.namespace },
    },
  });
  context.atEnd(() => context.remove(`${volumes}?${selector(context)}`));
  await context.create(claims, {
    metadata: { name: "claim", labels },
    spec: { ...common, resources: { requests: { storage } } },
  });
  await context.eventually("the claim to be bound", async () => {
    const { spec, status } = await context.read<V1PersistentVolumeClaim>(`${claims}/claim`);
    return status?.phase === "Bound" && spec?.volumeName === context.namespace;
  });
  return [`${volumes}/${context.namespace}`, `${claims}/claim`];
}

type Either = V1PersistentVolume & V1PersistentVolumeClaim;

export const tests: Tests = {
  "PersistentVolumes CSI Conformance should run through the lifecycle of a PV and a PVC": async (context) => {
    const [volume, claim] = await createBound(context);
    for (const [path, collection] of [
      [claim, claims],
      [volume, volumes],
    ] as const) {
      const list = async (): Promise<readonly unknown[]> =>
        (await context.read<{ items: unknown[] }>(`${collection}?${selector(context)}`)).items;
      assert.equal((await list()).length, 1);
      const patched = await context.patch<Either>(path, { metadata: { labels: { patched: "yes" } } });
      assert.equal(patched.metadata?.labels?.["patched"], "yes");
      const updated = await replace<Either>(context, path, withLabels({ updated: "yes" }));
      assert.equal(updated.metadata?.labels?.["updated"], "yes");
      await context.remove(`${collection}?${selector(context)}`);
      await context.eventually(`${path} to be gone`, async () => (await list()).length === 0);
    }
  },

  "PersistentVolumes CSI Conformance should apply changes to a pv/pvc status": async (context) => {
    const [volume, claim] = await createBound(context);
    const conditions = (type: string) => [{ type, status: "True", reason: "Test", message: "Set by a test" }];
    const patchedClaim = await context.patch<V1PersistentVolumeClaim>(`${claim}/status`, {
      status: { conditions: conditions("StatusPatched") },
    });
    assert.ok(patchedClaim.status?.conditions?.some(({ type }) => type === "StatusPatched"));
    const updatedClaim = await replace<V1PersistentVolumeClaim>(context, `${claim}/status`, (old) => ({
      ...old,
      status: { ...old.status, conditions: conditions("StatusUpdated") },
    }));
    assert.ok(updatedClaim.status?.conditions?.some(({ type }) => type === "StatusUpdated"));

    const patched = await context.patch<V1PersistentVolume>(`${volume}/status`, { status: { message: "Patched" } });
    assert.equal(patched.status?.message, "Patched");
    const updated = await replace<V1PersistentVolume>(context, `${volume}/status`, (old) => ({
      ...old,
      status: { ...old.status, message: "Updated", reason: "Test" },
    }));
    assert.equal(updated.status?.message, "Updated");
    assert.equal((await context.read<V1PersistentVolume>(`${volume}/status`)).status?.reason, "Test");
  },

  "CSIInlineVolumes should support CSIVolumeSource in Pod API": async (context) => {
    const csi = { driver: "conformance.keelson.dev", readOnly: true, volumeAttributes: { attribute: "value" } };
    const created = await context.pod(
      { containers: [agnhost(context, ["pause"])], volumes: [{ name: "inline", csi }] },
      { name: "web", labels: { app: "web" } },
    );
    const inline = ({ spec }: V1Pod) => spec?.volumes?.find(({ name }) => name === "inline")?.csi;
    assert.deepEqual(inline(created), csi);
    assert.deepEqual(inline(await context.read<V1Pod>("pods/web")), csi);
    assert.equal((await podsWith(context, "app=web")).length, 1);
    const patched = await context.patch<V1Pod>("pods/web", { metadata: { labels: { patched: "yes" } } });
    assert.equal(patched.metadata?.labels?.["patched"], "yes");
    assert.deepEqual(inline(patched), csi);
    await context.remove("pods/web");
    await context.eventually("the pod to be gone", () => isGone(context, "pods/web"));
  },
};
