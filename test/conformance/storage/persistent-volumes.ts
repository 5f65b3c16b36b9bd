// PersistentVolumes, their claims, and volumes of CSI drivers, as objects.
import assert from "node:assert/strict";
import type { V1PersistentVolume, V1PersistentVolumeClaim, V1Pod } from "@kubernetes/client-node";
import { isGone, replace, withLabels } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, podsWith, type Trial } from "../framework/trial.ts";

const volumes = "/api/v1/persistentvolumes";
const claims = "/api/v1/namespaces/{namespace}/persistentvolumeclaims";

const selector = (trial: Trial): string => `labelSelector=test-pv%3D${trial.namespace}`;

/** Paths of a volume and its bound claim. A unique storage class keeps other claims from binding to it. */
async function createBound(trial: Trial): Promise<readonly [volume: string, claim: string]> {
  const labels = { "test-pv": trial.namespace };
  const common = { accessModes: ["ReadWriteOnce"], storageClassName: trial.namespace };
  const storage = "1Gi";
  await trial.create(volumes, {
    metadata: { name: trial.namespace, labels },
    spec: {
      ...common,
      capacity: { storage },
      persistentVolumeReclaimPolicy: "Retain",
      csi: { driver: "conformance.keelson.dev", volumeHandle: trial.namespace },
    },
  });
  trial.atEnd(() => trial.remove(`${volumes}?${selector(trial)}`));
  await trial.create(claims, {
    metadata: { name: "claim", labels },
    spec: { ...common, resources: { requests: { storage } } },
  });
  await trial.eventually("the claim to be bound", async () => {
    const { spec, status } = await trial.read<V1PersistentVolumeClaim>(`${claims}/claim`);
    return status?.phase === "Bound" && spec?.volumeName === trial.namespace;
  });
  return [`${volumes}/${trial.namespace}`, `${claims}/claim`];
}

type Either = V1PersistentVolume & V1PersistentVolumeClaim;

export const tests: Tests = {
  "PersistentVolumes CSI Conformance should run through the lifecycle of a PV and a PVC": async (trial) => {
    const [volume, claim] = await createBound(trial);
    for (const [path, collection] of [
      [claim, claims],
      [volume, volumes],
    ] as const) {
      const list = async (): Promise<readonly unknown[]> =>
        (await trial.read<{ items: unknown[] }>(`${collection}?${selector(trial)}`)).items;
      assert.equal((await list()).length, 1);
      const patched = await trial.patch<Either>(path, { metadata: { labels: { patched: "yes" } } });
      assert.equal(patched.metadata?.labels?.["patched"], "yes");
      const updated = await replace<Either>(trial, path, withLabels({ updated: "yes" }));
      assert.equal(updated.metadata?.labels?.["updated"], "yes");
      await trial.remove(`${collection}?${selector(trial)}`);
      await trial.eventually(`${path} to be gone`, async () => (await list()).length === 0);
    }
  },

  "PersistentVolumes CSI Conformance should apply changes to a pv/pvc status": async (trial) => {
    const [volume, claim] = await createBound(trial);
    const conditions = (type: string) => [{ type, status: "True", reason: "Test", message: "Set by a test" }];
    const patchedClaim = await trial.patch<V1PersistentVolumeClaim>(`${claim}/status`, {
      status: { conditions: conditions("StatusPatched") },
    });
    assert.ok(patchedClaim.status?.conditions?.some(({ type }) => type === "StatusPatched"));
    const updatedClaim = await replace<V1PersistentVolumeClaim>(trial, `${claim}/status`, (old) => ({
      ...old,
      status: { ...old.status, conditions: conditions("StatusUpdated") },
    }));
    assert.ok(updatedClaim.status?.conditions?.some(({ type }) => type === "StatusUpdated"));

    const patched = await trial.patch<V1PersistentVolume>(`${volume}/status`, { status: { message: "Patched" } });
    assert.equal(patched.status?.message, "Patched");
    const updated = await replace<V1PersistentVolume>(trial, `${volume}/status`, (old) => ({
      ...old,
      status: { ...old.status, message: "Updated", reason: "Test" },
    }));
    assert.equal(updated.status?.message, "Updated");
    assert.equal((await trial.read<V1PersistentVolume>(`${volume}/status`)).status?.reason, "Test");
  },

  "CSIInlineVolumes should support CSIVolumeSource in Pod API": async (trial) => {
    const csi = { driver: "conformance.keelson.dev", readOnly: true, volumeAttributes: { attribute: "value" } };
    const created = await trial.pod(
      { containers: [agnhost(trial, ["pause"])], volumes: [{ name: "inline", csi }] },
      { name: "web", labels: { app: "web" } },
    );
    const inline = ({ spec }: V1Pod) => spec?.volumes?.find(({ name }) => name === "inline")?.csi;
    assert.deepEqual(inline(created), csi);
    assert.deepEqual(inline(await trial.read<V1Pod>("pods/web")), csi);
    assert.equal((await podsWith(trial, "app=web")).length, 1);
    const patched = await trial.patch<V1Pod>("pods/web", { metadata: { labels: { patched: "yes" } } });
    assert.equal(patched.metadata?.labels?.["patched"], "yes");
    assert.deepEqual(inline(patched), csi);
    await trial.remove("pods/web");
    await trial.eventually("the pod to be gone", () => isGone(trial, "pods/web"));
  },
};
