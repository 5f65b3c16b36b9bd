// The claims of StatefulSets: their creation, and their retention when the policy changes.
import { isDeepStrictEqual } from "node:util";
import type { Context, Scenario } from "../../scenario.ts";
import { limit, template } from "./idle-pods.ts";
import { settle, touch, words } from "./settle.ts";
import { createWorkload, hasActive, type Workload } from "./workload.ts";

const volumeClaimTemplates = [
  {
    metadata: { name: "data", labels: { tier: "disk" }, annotations: { note: "a" } },
    spec: { storageClassName: "", accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  },
];

function policy(whenDeleted: string, whenScaled: string): object {
  return { persistentVolumeClaimRetentionPolicy: { whenDeleted, whenScaled } };
}

async function running(t: Context, spec: object = {}): Promise<Workload> {
  const web = await createWorkload(t, "StatefulSet", { replicas: 2, volumeClaimTemplates, ...spec });
  await web.settle({ ready: true, until: hasActive(2) });
  return web;
}

/** Records the claims and their owners, once there are `count` of them. */
async function observeClaims(t: Context, step: string, count: number): Promise<void> {
  const read = async () => {
    const claims = await t.list("PersistentVolumeClaim");
    const state = claims.map(({ metadata: { name, ownerReferences = [] } }) =>
      words(
        name,
        ...ownerReferences.map((one) =>
          words("of", one.name, one.controller && "controller", one.blockOwnerDeletion && "blocking"),
        ),
      ),
    );
    return { state, isCaughtUp: claims.length === count };
  };
  t.observe(step, await settle(t, read));
}

async function deleteSet(t: Context, propagationPolicy = "Background"): Promise<void> {
  await t.delete("StatefulSet", "web", { propagationPolicy });
  await t.gone("StatefulSet", "web");
  if (propagationPolicy !== "Orphan") await t.untilAll("Pod", (pods) => pods.length === 0);
}

const actions = ["Retain", "Delete"];

export const scenarios: readonly Scenario[] = [
  {
    name: "a StatefulSet's claim template replaces the volume of the same name",
    fields: ["StatefulSetSpec.volumeClaimTemplates"],
    run: async (t) => {
      const volumes = ["data", "scratch"].map((name) => ({ name, emptyDir: {} }));
      await running(t, { template: template("v1", { volumes, automountServiceAccountToken: false }) });
      t.observe("volumes", (await t.get("Pod", "web-1")).spec?.volumes);
      const { metadata, spec } = await t.get("PersistentVolumeClaim", "data-web-1");
      t.observe("claim", [metadata.labels, metadata.annotations, spec]);
      t.observe("event", (await t.event("web", "SuccessfulCreate", /data-web-1/)).message);
    },
  },
  ...actions.flatMap((whenDeleted) =>
    actions.map((whenScaled): Scenario => ({
      name: `claims with whenDeleted ${whenDeleted} and whenScaled ${whenScaled}`,
      fields: ["whenDeleted", "whenScaled"].map(
        (name) => `StatefulSetSpec.persistentVolumeClaimRetentionPolicy.${name}`,
      ),
      run: async (t) => {
        const web = await running(t, policy(whenDeleted, whenScaled));
        await observeClaims(t, "created", 2);
        await web.update({ replicas: 1 });
        await t.gone("Pod", "web-1");
        const kept = whenScaled === "Retain" ? 2 : 1;
        await observeClaims(t, "scaled down", kept);
        await deleteSet(t);
        await observeClaims(t, "deleted", whenDeleted === "Retain" ? kept : 0);
      },
    })),
  ),
  ...actions.map((action): Scenario => ({
    name: `claims follow a retention policy that is changed to ${action}`,
    run: async (t) => {
      const before = action === "Retain" ? "Delete" : "Retain";
      const web = await running(t, policy(before, before));
      await web.update(policy(action, action));
      await web.settle();
      await observeClaims(t, "changed", 2);
      await web.update({ replicas: 1 });
      await t.gone("Pod", "web-1");
      await deleteSet(t);
      await observeClaims(t, "deleted", action === "Retain" ? 2 : 0);
    },
  })),
  {
    name: "a claim that was retained before the policy changed to Delete stays",
    run: async (t) => {
      const web = await running(t);
      await web.update({ replicas: 1 });
      await web.settle();
      await web.update(policy("Delete", "Delete"));
      await web.settle();
      await deleteSet(t);
      await observeClaims(t, "deleted", 1);
    },
  },
  {
    name: "a claim outlives its pod's deletion and update under the policy Delete",
    run: async (t) => {
      const web = await running(t, policy("Delete", "Delete"));
      const uids = async () => (await t.list("PersistentVolumeClaim")).map(({ metadata }) => metadata.uid);
      const before = await uids();
      await t.delete("Pod", "web-1");
      await web.rollOut("v2");
      await web.settle({ ready: true, until: hasActive(2) });
      t.observe("same claims", isDeepStrictEqual(await uids(), before));
    },
  },
  {
    name: "claims stay when their StatefulSet is deleted with orphaning under the policy Delete",
    run: async (t) => {
      await running(t, policy("Delete", "Delete"));
      await deleteSet(t, "Orphan");
      await observeClaims(t, "orphaned", 2);
    },
  },
  {
    name: "a StatefulSet recreates the missing claim of a pending pod",
    run: async (t) => {
      const web = await createWorkload(t, "StatefulSet", { volumeClaimTemplates });
      await web.settle();
      await t.delete("PersistentVolumeClaim", "data-web-0");
      const { metadata } = await t.get("Pod", "web-0");
      await t.sleep(1);
      await t.eventually("a new claim", async () => {
        await touch(t, "Pod", "web-0");
        return (await t.get("PersistentVolumeClaim", "data-web-0")).metadata.deletionTimestamp === undefined;
      });
      t.observe("same pod", (await t.get("Pod", "web-0")).metadata.uid === metadata.uid);
    },
  },
  {
    name: "a StatefulSet creates no pod while it cannot create its claim",
    run: async (t) => {
      await limit(t, { persistentvolumeclaims: "0" });
      await createWorkload(t, "StatefulSet", { volumeClaimTemplates });
      t.observe("event", (await t.event("web", "FailedCreate", /^create Claim/)).message);
      t.observe("pods", (await t.list("Pod")).length);
    },
  },
];
