// Tests claim binding, volume reclaim, and that claims and volumes in use are not deleted.
import {
  volumeAnnotations,
  type Action,
  type ObjectLike,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Plan,
  type Pod,
  type StorageClass,
} from "@keelson/api";
import { describe, expect, it } from "vitest";
import { contextAt, tableView, type TableOptions } from "../../test/table-view.ts";
import { podsByClaim } from "../shared/claims.ts";
import { availableVolumes, unboundClaims, persistentVolumeBinder, volumesByClaim } from "./controller.ts";
import { planEphemeralClaims } from "./ephemeral.ts";
import { planClaimProtection, planVolumeProtection } from "./protection.ts";

const indexes = [unboundClaims, volumesByClaim, availableVolumes, podsByClaim];

function claim(
  spec: PersistentVolumeClaim["spec"] = {},
  more: { metadata?: object; status?: PersistentVolumeClaim["status"] } = {},
): PersistentVolumeClaim {
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { namespace: "d", name: "data", uid: "C", resourceVersion: "7", ...more.metadata },
    spec: {
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: "5Gi" } },
      storageClassName: "",
      ...spec,
    },
    status: more.status ?? { phase: "Pending" },
  };
}

function volume(
  name: string,
  size: string,
  spec: PersistentVolume["spec"] = {},
  more: { metadata?: object; phase?: string } = {},
): PersistentVolume {
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name, uid: name, resourceVersion: "5", ...more.metadata },
    spec: { accessModes: ["ReadWriteOnce"], capacity: { storage: size }, hostPath: { path: "/v" }, ...spec },
    status: { phase: more.phase ?? "Available" },
  };
}

const storageClass = (name: string, more: Partial<StorageClass> = {}): StorageClass => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name },
  provisioner: "example.com/disk",
  ...more,
});

const plan = (key: string, objects: readonly ObjectLike[], more: TableOptions = {}): Plan =>
  persistentVolumeBinder.plan(tableView(objects, { indexes, ...more }), key, contextAt());
const written = (action: Action | undefined): ObjectLike | undefined =>
  action !== undefined && "object" in action ? action.object : undefined;
/** Name of the volume that the plan binds; undefined: none. */
const boundTo = (made: Plan): string | undefined =>
  (written(made.steps.at(-1)?.[0]) as PersistentVolumeClaim | undefined)?.spec?.volumeName;
const saying = (made: Plan): string | undefined => made.events?.[0]?.message;

describe("a claim", () => {
  const gpu = { metadata: { labels: { tier: "gpu" } } };
  it.each<[string, PersistentVolumeClaim, readonly PersistentVolume[], string | undefined]>([
    ["the smallest that is large enough", claim(), [volume("l", "9Gi"), volume("m", "6Gi"), volume("s", "1Gi")], "m"],
    ["the one kept for it, whatever its size", claim(), [volume("a", "5Gi"), volume("k", "9Gi", kept())], "k"],
    ["none that is kept for another", claim(), [volume("k", "9Gi", kept("other"))], undefined],
    ["none of another class", claim(), [volume("a", "5Gi", { storageClassName: "fast" })], undefined],
    ["none without its access mode", claim({ accessModes: ["ReadWriteMany"] }), [volume("a", "5Gi")], undefined],
    ["none of another mode", claim({ volumeMode: "Block" }), [volume("a", "5Gi")], undefined],
    [
      "only what its selector selects",
      claim({ selector: { matchLabels: { tier: "gpu" } } }),
      [volume("a", "5Gi"), volume("g", "8Gi", {}, gpu)],
      "g",
    ],
    ["none that is on its way out", claim(), [volume("a", "5Gi", {}, going())], undefined],
    ["none that was released", claim(), [volume("a", "5Gi", {}, { phase: "Released" })], undefined],
    ["the one it names", claim({ volumeName: "b" }), [volume("a", "5Gi"), volume("b", "9Gi")], "b"],
  ])("gets %s", (_what, asked, volumes, expected) => {
    expect(boundTo(plan("d/data", [asked, ...volumes]))).toBe(expected);
  });

  it("reserves the volume before it names it, and says who chose", () => {
    const made = plan("d/data", [claim(), volume("a", "5Gi")]);
    expect(made.steps.flat().map(written)).toMatchObject([
      {
        metadata: { name: "a", resourceVersion: "5", annotations: { [volumeAnnotations.boundByController]: "yes" } },
        spec: { claimRef: { kind: "PersistentVolumeClaim", namespace: "d", name: "data", uid: "C" } },
      },
      {
        metadata: {
          annotations: { [volumeAnnotations.bindCompleted]: "yes", [volumeAnnotations.boundByController]: "yes" },
        },
        spec: { volumeName: "a" },
      },
    ]);
    const named = plan("d/data", [claim({ volumeName: "a" }), volume("a", "5Gi", kept())]);
    for (const object of named.steps.flat().map(written))
      expect(object?.metadata?.annotations?.[volumeAnnotations.boundByController]).toBeUndefined();
  });

  it.each<[string, PersistentVolumeClaim, readonly ObjectLike[], string]>([
    [
      "has neither volume nor class",
      claim(),
      [],
      "no persistent volumes available for this claim and no storage class is set",
    ],
    [
      "waits for its first pod",
      claim({ storageClassName: "late" }),
      [
        storageClass("late", { volumeBindingMode: "WaitForFirstConsumer" }),
        volume("a", "5Gi", { storageClassName: "late" }),
      ],
      "waiting for first consumer to be created before binding",
    ],
    [
      "names a class that is not there",
      claim({ storageClassName: "x" }),
      [],
      'storageclass.storage.k8s.io "x" not found',
    ],
    [
      "names a volume that is too small",
      claim({ volumeName: "a" }),
      [volume("a", "1Gi")],
      'Cannot bind to requested volume "a": requested PV is too small',
    ],
    [
      "is of a class without provisioner",
      claim({ storageClassName: "static" }),
      [storageClass("static", { provisioner: "kubernetes.io/no-provisioner" })],
      "no volume plugin matched name: kubernetes.io/no-provisioner",
    ],
  ])("says that it %s", (_what, asked, others, expected) => {
    const made = plan("d/data", [asked, ...others]);
    expect([made.steps.length, saying(made)]).toEqual([0, expected]);
  });

  it("asks the provisioner of its class for a volume, at once or when its pod has a node", () => {
    const late = storageClass("late", { volumeBindingMode: "WaitForFirstConsumer" });
    const placed = { metadata: { annotations: { [volumeAnnotations.selectedNode]: "n1" } } };
    for (const made of [
      plan("d/data", [claim({ storageClassName: "now" }), storageClass("now")]),
      plan("d/data", [claim({ storageClassName: "late" }, placed), late]),
    ])
      expect(written(made.steps[0]?.[0])?.metadata?.annotations?.[volumeAnnotations.provisioner]).toBe(
        "example.com/disk",
      );
  });

  it("that was made before there was a default class gets it afterwards", () => {
    const metadata = { name: "std", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } };
    const made = plan("d/data", [claim({ storageClassName: undefined }), storageClass("std", { metadata })]);
    expect(written(made.steps[0]?.[0])).toMatchObject({ spec: { storageClassName: "std" } });
  });

  it("reports what it is bound to, and that its volume is lost only when that is certain", () => {
    const done = { metadata: { annotations: { [volumeAnnotations.bindCompleted]: "yes" } } };
    const bound = claim({ volumeName: "a" }, done);
    expect(written(plan("d/data", [bound, volume("a", "9Gi", kept("data", "C"))]).status)).toMatchObject({
      status: { phase: "Bound", capacity: { storage: "9Gi" }, accessModes: ["ReadWriteOnce"] },
    });
    expect(plan("d/data", [bound], { revision: 6 })).toMatchObject({ steps: [], needsRevision: 7 });
    expect(written(plan("d/data", [bound]).status)).toMatchObject({ status: { phase: "Lost" } });
  });
});

describe("a volume", () => {
  const phaseAfter = (objects: readonly ObjectLike[]): string | undefined =>
    (written(plan("v", objects).status) as PersistentVolume | undefined)?.status?.phase;
  const ours = kept("data", "C");

  it("is available, bound and released as its claim comes and goes", () => {
    expect(phaseAfter([volume("v", "5Gi", {}, { phase: "Pending" })])).toBe("Available");
    expect(phaseAfter([volume("v", "5Gi", ours), claim({ volumeName: "v" })])).toBe("Bound");
    expect(phaseAfter([volume("v", "5Gi", ours, { phase: "Bound" })])).toBe("Released");
    const successor = claim({ volumeName: "v" }, { metadata: { uid: "another of the same name" } });
    expect(phaseAfter([volume("v", "5Gi", ours, { phase: "Bound" }), successor])).toBe("Released");
  });

  it("keeps its data unless its policy says otherwise, and fails when nobody can delete them", () => {
    const released = (policy: string, metadata = {}): PersistentVolume =>
      volume("v", "5Gi", { ...ours, persistentVolumeReclaimPolicy: policy }, { phase: "Released", metadata });
    expect(phaseAfter([released("Retain")])).toBeUndefined();
    expect(phaseAfter([released("Delete")])).toBe("Failed");
    const annotations = { [volumeAnnotations.provisionedBy]: "example.com/disk" };
    expect(phaseAfter([released("Delete", { annotations })])).toBeUndefined();
  });

  it("that its claim did not take is free again", () => {
    const annotations = { [volumeAnnotations.boundByController]: "yes" };
    const made = plan("v", [volume("v", "5Gi", ours, { metadata: { annotations } }), claim({ volumeName: "other" })]);
    expect((written(made.steps[0]?.[0]) as PersistentVolume).spec?.claimRef).toBeUndefined();
  });
});

describe("protection", () => {
  const finalizers = ["kubernetes.io/pvc-protection", "mine"];
  const leaving = claim({}, { metadata: { ...going().metadata, finalizers } });
  const user = (more: Partial<Pod["spec"]> = {}): Pod => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { namespace: "d", name: "p", uid: "P" },
    spec: {
      containers: [],
      nodeName: "n1",
      volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }],
      ...more,
    },
    status: { phase: "Succeeded" },
  });
  const left = (objects: readonly ObjectLike[], revision?: number): readonly string[] | undefined =>
    written(planClaimProtection(tableView(objects, { indexes, revision }), "d/data").steps[0]?.[0])?.metadata
      ?.finalizers;

  it("holds a claim while a pod on a node has it, even one that has ended", () => {
    expect(left([leaving, user()])).toBeUndefined();
    expect(left([leaving, user({ nodeName: undefined })])).toEqual(["mine"]);
    expect(left([leaving])).toEqual(["mine"]);
    expect(left([leaving], 6)).toBeUndefined(); // its pods may not be in the cache yet
    expect(left([claim()])).toEqual(["kubernetes.io/pvc-protection"]);
  });

  it("holds a volume while it is bound", () => {
    const metadata = { ...going().metadata, finalizers: ["kubernetes.io/pv-protection"] };
    const steps = (phase: string): number =>
      planVolumeProtection(tableView([volume("v", "5Gi", {}, { phase, metadata })]), "v").steps.length;
    expect([steps("Bound"), steps("Released")]).toEqual([0, 1]);
  });
});

it("an ephemeral volume's claim is made for its pod and belongs to it; another's claim is left alone", () => {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const pod: Pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { namespace: "d", name: "p", uid: "P" },
    spec: { containers: [], volumes: [{ name: "v", ephemeral: { volumeClaimTemplate: { spec } } }] },
  };
  const made = planEphemeralClaims(tableView([pod], { indexes }), "d/p");
  expect(written(made.steps[0]?.[0])).toMatchObject({
    metadata: { name: "p-v", namespace: "d", ownerReferences: [{ kind: "Pod", uid: "P", controller: true }] },
    spec,
  });
  const foreign = claim({}, { metadata: { name: "p-v" } });
  expect(planEphemeralClaims(tableView([pod, foreign], { indexes }), "d/p")).toMatchObject({
    steps: [],
    events: [{ message: "ephemeral volume v: PVC d/p-v was not created for pod d/p (pod is not owner)" }],
  });
});

function kept(name = "data", uid?: string): PersistentVolume["spec"] {
  return { claimRef: { namespace: "d", name, ...(uid === undefined ? {} : { uid }) } };
}

function going(): { readonly metadata: { readonly deletionTimestamp: string } } {
  return { metadata: { deletionTimestamp: "2026-01-01T11:59:59Z" } };
}
