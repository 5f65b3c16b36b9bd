// Binding claims to volumes, protecting and reclaiming them, and scheduling the pods that use them.
import type { Context, Scenario } from "../../scenario.ts";
import { unscheduled } from "./idle-pods.ts";
import { nodeOf, whyPending } from "./placement.ts";
import { touch } from "./settle.ts";
import {
  boundTo,
  claimSpec,
  claimStatus,
  createClaim,
  createClass,
  createVolume,
  using,
  volumeIn,
  volumeName,
} from "./volumes.ts";

const late = { volumeBindingMode: "WaitForFirstConsumer" };
const size = (storage: string): object => ({ capacity: { storage } });

async function observeEvent(t: Context, name: string, reason: string, message?: RegExp): Promise<void> {
  const event = await t.event(name, reason, message);
  t.observe(`${name} ${reason}`, [event.type, event.message]);
}

async function isTerminatingClaim(t: Context, name: string): Promise<boolean> {
  await t.sleep(2);
  return (await t.get("PersistentVolumeClaim", name)).metadata.deletionTimestamp !== undefined;
}

/** A field of a claim, a value, and what a volume needs in order to match. The other volume is smaller, so it would be preferred. */
const matches: readonly (readonly [field: string, value: unknown, volume: object])[] = [
  ["accessModes", ["ReadOnlyMany"], { accessModes: ["ReadWriteOnce", "ReadOnlyMany"] }],
  ["volumeMode", "Block", { volumeMode: "Block" }],
  [
    "volumeAttributesClassName",
    "gold",
    { volumeAttributesClassName: "gold", local: undefined, csi: { driver: "csi.example", volumeHandle: "v" } },
  ],
  ["selector", { matchLabels: { disk: "fast" } }, {}],
];

export const scenarios: readonly Scenario[] = [
  {
    name: "a claim binds to the smallest volume of its class that is large enough",
    fields: ["PersistentVolumeClaim.spec.resources.requests", "PersistentVolumeClaim.spec.storageClassName"],
    run: async (t) => {
      await Promise.all([
        ...["1Gi", "3Gi", "5Gi"].map((storage) => createVolume(t, storage.toLowerCase(), size(storage))),
        createVolume(t, "other-class", { ...size("2Gi"), storageClassName: `${t.namespace}-other` }),
      ]);
      await createClaim(t, "data", { resources: { requests: { storage: "2Gi" } } });
      t.observe("volume", await boundTo(t, "data"));
      const claim = await t.get("PersistentVolumeClaim", "data");
      t.observe("claim", [claim.metadata.annotations, claim.metadata.finalizers, claimStatus(claim)]);
      const volume = await t.get("PersistentVolume", volumeName(t, "3gi"));
      t.observe("claimRef", [volume.metadata.annotations, volume.spec?.claimRef?.name]);
    },
  },
  ...matches.map(([field, value, volume]): Scenario => ({
    name: `a claim binds only to a volume that matches its ${field}`,
    fields: [`PersistentVolumeClaimSpec.${field}`],
    run: async (t) => {
      await Promise.all([
        createVolume(t, "plain"),
        createVolume(t, "matching", { ...size("2Gi"), ...volume }, { labels: { disk: "fast" } }),
      ]);
      await createClaim(t, "data", { [field]: value });
      t.observe("volume", await boundTo(t, "data"));
      t.observe("status", claimStatus(await t.get("PersistentVolumeClaim", "data")));
    },
  })),
  {
    name: "a claim prefers the volume with the fewest access modes",
    run: async (t) => {
      await Promise.all([
        createVolume(t, "many", { accessModes: ["ReadWriteOnce", "ReadWriteMany"] }),
        createVolume(t, "one", size("9Gi")),
      ]);
      await createClaim(t, "data");
      t.observe("volume", await boundTo(t, "data"));
    },
  },
  {
    name: "a claim binds to the volume that it names, and a second claim does not",
    fields: ["PersistentVolumeClaimSpec.volumeName"],
    run: async (t) => {
      await Promise.all([createVolume(t, "small"), createVolume(t, "named", size("9Gi"))]);
      await createClaim(t, "first", { volumeName: volumeName(t, "named") });
      t.observe("volume", await boundTo(t, "first"));
      await createClaim(t, "second", { volumeName: volumeName(t, "named") });
      await observeEvent(t, "second", "FailedBinding");
    },
  },
  {
    name: "a claim does not bind to a named volume that is too small",
    run: async (t) => {
      await createVolume(t, "small", size("1Mi"));
      await createClaim(t, "data", { volumeName: volumeName(t, "small") });
      await observeEvent(t, "data", "VolumeMismatch");
    },
  },
  {
    name: "a volume that is reserved for a claim binds to no other",
    run: async (t) => {
      await createVolume(t, "reserved", { ...size("9Gi"), claimRef: { namespace: t.namespace, name: "owner" } });
      await createClaim(t, "other");
      await observeEvent(t, "other", "ProvisioningFailed");
      await createClaim(t, "owner");
      t.observe("volume", await boundTo(t, "owner"));
    },
  },
  {
    name: "a pending claim binds to a volume that appears later",
    slow: true,
    run: async (t) => {
      await createClaim(t, "data", { storageClassName: "", selector: { matchLabels: { owner: t.namespace } } });
      await observeEvent(t, "data", "FailedBinding");
      await createVolume(t, "late", { storageClassName: "" }, { labels: { owner: t.namespace } });
      t.observe("volume", await boundTo(t, "data"));
    },
  },
  {
    name: "a retained volume is released, and binds again once its claimRef is removed",
    run: async (t) => {
      await createVolume(t, "disk");
      await createClaim(t, "data");
      await boundTo(t, "data");
      await t.delete("PersistentVolumeClaim", "data");
      await t.gone("PersistentVolumeClaim", "data");
      t.observe("phase", await volumeIn(t, "disk", "Released"));
      await createClaim(t, "data");
      await observeEvent(t, "data", "ProvisioningFailed");
      await t.patch("PersistentVolume", volumeName(t, "disk"), { spec: { claimRef: null } });
      await volumeIn(t, "disk", "Available", "Bound");
      await touch(t, "PersistentVolumeClaim", "data");
      t.observe("volume", await boundTo(t, "data"));
    },
  },
  {
    name: "a static volume with the policy Delete fails when its claim is deleted",
    run: async (t) => {
      await createVolume(t, "disk", { persistentVolumeReclaimPolicy: "Delete" });
      await createClaim(t, "data");
      await boundTo(t, "data");
      await t.delete("PersistentVolumeClaim", "data");
      await volumeIn(t, "disk", "Failed");
      t.observe("message", (await t.get("PersistentVolume", volumeName(t, "disk"))).status?.message);
    },
  },
  {
    name: "a bound volume is protected from deletion, and its claim is lost without it",
    run: async (t) => {
      await createVolume(t, "disk");
      await createClaim(t, "data");
      await boundTo(t, "data");
      await t.delete("PersistentVolume", volumeName(t, "disk"));
      await t.sleep(1);
      t.observe("protected", await volumeIn(t, "disk", "Bound"));
      await t.patch("PersistentVolume", volumeName(t, "disk"), { metadata: { finalizers: null } });
      await observeEvent(t, "data", "ClaimLost");
      t.observe("status", claimStatus(await t.get("PersistentVolumeClaim", "data")));
    },
  },
  {
    name: "a claim is protected while a scheduled pod uses it, and new pods cannot use it",
    run: async (t) => {
      await createVolume(t, "disk", {}, { node: "node-2" });
      await createClaim(t, "data");
      await boundTo(t, "data");
      await t.pod("user", using("data"));
      t.observe("node", await nodeOf(t, "user"));
      await t.delete("PersistentVolumeClaim", "data");
      t.observe("terminating", await isTerminatingClaim(t, "data"));
      await t.pod("late", using("data"));
      t.observe("late", await whyPending(t, "late"));
      await t.delete("Pod", "user", { gracePeriodSeconds: 0 });
      await t.gone("PersistentVolumeClaim", "data");
    },
  },
  {
    name: "an unscheduled pod does not protect its claim",
    run: async (t) => {
      await createClaim(t, "data");
      await t.pod("user", { ...unscheduled, ...using("data") });
      await t.delete("PersistentVolumeClaim", "data");
      await t.gone("PersistentVolumeClaim", "data");
      t.observe("pod", (await t.get("Pod", "user")).status?.phase);
    },
  },
  {
    name: "a pod waits for a missing and for an unbound claim",
    run: async (t) => {
      await createClaim(t, "unbound");
      await Promise.all([t.pod("a", using("missing")), t.pod("b", using("unbound"))]);
      t.observe("reasons", [await whyPending(t, "a"), await whyPending(t, "b")]);
    },
  },
  {
    name: "a claim that waits for its first consumer binds to a volume on the pod's node",
    run: async (t) => {
      await createClass(t, late);
      await Promise.all([createVolume(t, "first"), createVolume(t, "second", size("9Gi"), { node: "node-2" })]);
      await createClaim(t, "data");
      await observeEvent(t, "data", "WaitForFirstConsumer");
      await t.pod("user", { ...using("data"), nodeSelector: { "kubernetes.io/hostname": "node-2" } });
      t.observe("bound", [await boundTo(t, "data"), await nodeOf(t, "user")]);
    },
  },
  {
    name: "a pod is not scheduled while no node has volumes for all its claims",
    run: async (t) => {
      await createClass(t, late);
      await Promise.all([
        createVolume(t, "a"),
        createVolume(t, "b", {}, { node: "node-2" }),
        createClaim(t, "one"),
        createClaim(t, "two"),
      ]);
      await t.sleep(1);
      await t.pod("user", using("one", "two"));
      t.observe("reason", await whyPending(t, "user"));
      await createVolume(t, "c", {}, { node: "node-2" });
      t.observe("node", await nodeOf(t, "user"));
    },
  },
  {
    name: "a claim says which unscheduled pod it waits for",
    run: async (t) => {
      await createClass(t, late);
      await t.pod("user", { ...unscheduled, ...using("data") });
      await createClaim(t, "data");
      await observeEvent(t, "data", "WaitForPodScheduled");
    },
  },
  {
    name: "a pod whose volume is on another node than its selector stays pending",
    run: async (t) => {
      await createVolume(t, "disk");
      await createClaim(t, "data");
      await boundTo(t, "data");
      await t.pod("user", { ...using("data"), nodeSelector: { "kubernetes.io/hostname": "node-2" } });
      t.observe("reason", await whyPending(t, "user", /affinity/));
    },
  },
  {
    name: "a ReadWriteOncePod claim has one pod at a time",
    run: async (t) => {
      const accessModes = ["ReadWriteOncePod"];
      await createVolume(t, "disk", { accessModes });
      await createClaim(t, "data", { accessModes });
      await boundTo(t, "data");
      await t.pod("first", using("data"));
      await nodeOf(t, "first");
      await t.pod("second", using("data"));
      t.observe("reason", await whyPending(t, "second"));
      await t.delete("Pod", "first", { gracePeriodSeconds: 0 });
      t.observe("node", await nodeOf(t, "second"));
    },
  },
  {
    name: "an external provisioner is told the node that the class's topology allows",
    run: async (t) => {
      const allowedTopologies = [{ matchLabelExpressions: [{ key: "kubernetes.io/hostname", values: ["node-2"] }] }];
      await createClass(t, { ...late, provisioner: "example.com/disks", allowedTopologies });
      await createClaim(t, "data");
      await t.pod("user", using("data"));
      await observeEvent(t, "data", "ExternalProvisioning");
      const { metadata } = await t.get("PersistentVolumeClaim", "data");
      t.observe("annotations", metadata.annotations);
      await createVolume(
        t,
        "made",
        { claimRef: { namespace: t.namespace, name: "data", uid: metadata.uid } },
        { node: "node-2" },
      ).catch(() => undefined);
      t.observe("bound", [await boundTo(t, "data"), await nodeOf(t, "user")]);
    },
  },
  {
    name: "an ephemeral volume's claim is created from its template and deleted with the pod",
    fields: ["Volume.ephemeral.volumeClaimTemplate.metadata", "Volume.ephemeral.volumeClaimTemplate.spec"],
    run: async (t) => {
      await createVolume(t, "disk");
      const volumeClaimTemplate = { metadata: { labels: { use: "scratch" } }, spec: claimSpec(t) };
      await t.pod("p", { ...unscheduled, volumes: [{ name: "data", ephemeral: { volumeClaimTemplate } }] });
      t.observe("volume", await boundTo(t, "p-data"));
      const { labels, ownerReferences } = (await t.get("PersistentVolumeClaim", "p-data")).metadata;
      t.observe("metadata", { labels, ownerReferences });
      await t.delete("Pod", "p");
      await t.gone("PersistentVolumeClaim", "p-data");
    },
  },
  {
    name: "an ephemeral volume does not take over another claim with its name",
    run: async (t) => {
      await createClaim(t, "p-data");
      await t.pod("p", { volumes: [{ name: "data", ephemeral: { volumeClaimTemplate: { spec: claimSpec(t) } } }] });
      t.observe("reason", await whyPending(t, "p", /owner/));
      await observeEvent(t, "p", "FailedBinding");
    },
  },
];
