// The advice for a pod of a lost node is one that can help that pod, and follows what was done already.
import type { JsonObject } from "@keelson/api";
import { expect, test } from "vitest";
import { inputOf, type Parts, rootsOf } from "../../testing/cases.ts";
import { ago, condition, node, object, ownedBy, states } from "../../testing/objects.ts";
import { diagnose } from "../diagnose.ts";

const taints = [{ key: "node.kubernetes.io/out-of-service", value: "nodeshutdown", effect: "NoExecute" }];
const silent = condition("Ready", "Unknown");
const lost = node("n9", { status: silent });
const tainted = node("n9", { status: silent, spec: { taints } });
const fenced = node("n9", {
  status: silent,
  metadata: { annotations: { "keelson.dev/fence": '{"id":"1","phase":"revoking"}' } },
});

function pinned(key: string, value: string): JsonObject {
  const matchExpressions = [{ key, operator: "In", values: [value] }];
  return { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } };
}
const local = pinned("kubernetes.io/hostname", "n9");
const zonal = pinned("topology.kubernetes.io/zone", "a");

type Options = {
  readonly owner?: string;
  readonly spec?: JsonObject;
  readonly isPending?: boolean;
  readonly asksFence?: boolean;
};

function database(volume: JsonObject, { owner = "StatefulSet", spec, isPending, asksFence }: Options = {}): Parts {
  const set = object(owner, "db");
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  const annotations = asksFence === true ? { "keelson.dev/failover": "fence" } : {};
  const place = isPending
    ? { status: states.unschedulable("0/2 nodes are available") }
    : {
        metadata: { ...ownedBy(set), annotations, deletionTimestamp: ago(600) },
        spec: { volumes, nodeName: "n9", ...spec },
      };
  return [
    set,
    object("Pod", "db-0", { metadata: ownedBy(set), spec: { volumes }, ...place }),
    object("PersistentVolumeClaim", "data", { spec: { volumeName: "pv" }, status: { phase: "Bound" } }),
    object("PersistentVolume", "pv", { spec: { accessModes: ["ReadWriteOnce"], ...volume } }),
  ];
}

function adviceFor(parts: Parts): string {
  const scope = { type: "object", ref: object("Pod", "db-0").ref } as const;
  return diagnose(inputOf(parts), scope)
    .findings.flatMap(({ advice }) => advice ?? [])
    .join("\n");
}

const addsTaint = "out-of-service=nodeshutdown:NoExecute";

test.for<readonly [string, Parts, RegExp]>([
  [
    "a volume on its disk",
    [lost, ...database(local)],
    /on the disk of n9.*Bring the machine back\. Only if the disk is lost/,
  ],
  ["the same after the taint", [tainted, ...database(local, { isPending: true })], /disk of n9.*remove its taint/],
  [
    "the same without its Node",
    database(local, { isPending: true }),
    /join a machine named n9.*good, delete the claim/,
  ],
  ["a network volume after the taint", [tainted, ...database(zonal)], /^n9 is already marked out of service/],
  [
    "a toleration of every taint",
    [lost, ...database({}, { spec: { tolerations: [{ operator: "Exists" }] } })],
    /--force/,
  ],
  ["a fence that is under way", [fenced, ...database(zonal, { asksFence: true })], /^$/],
  ["a DaemonSet", [lost, ...database({}, { owner: "DaemonSet" })], /^$/],
  ["a shared volume", [lost, ...database({ accessModes: ["ReadWriteMany"] }, { owner: "ReplicaSet" })], /^$/],
])("the taint is not advised for a pod with %s", ([, parts, expected]) => {
  expect(adviceFor(parts)).toMatch(expected);
  expect(adviceFor(parts)).not.toContain(addsTaint);
});

test.for<readonly [string, Parts]>([
  ["a zone's disk", [lost, ...database(zonal)]],
  ["a Deployment's single-node volume", [lost, ...database({}, { owner: "ReplicaSet" })]],
  ["no fence of its own", [fenced, ...database(zonal)]],
])("the taint is advised for a pod with %s", ([, parts]) => expect(adviceFor(parts)).toContain(addsTaint));

test("the taint is a problem once its node is back", () => {
  expect(rootsOf([node("n9", { spec: { taints } })])).toEqual([
    "OutOfService node/n9 is back, but is still marked out of service, so no pod can run on it",
  ]);
  expect(rootsOf([node("n9")])).toEqual([]);
});
