// Tests the condition `Unused` of a PersistentVolumeClaim.
import type { ObjectLike, PersistentVolumeClaim, Pod } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { podsByClaim } from "../shared/claims.ts";
import { claimProtectionController } from "./protection.ts";

const claim = (phase: string): PersistentVolumeClaim => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data", namespace: "d", finalizers: ["kubernetes.io/pvc-protection"] },
  status: { phase, conditions: [{ type: "Resizing", status: "True" }] },
});

const pod = (phase: string): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "p", namespace: "d" },
  spec: { containers: [], volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }] },
  status: { phase },
});

function written(...objects: readonly ObjectLike[]): PersistentVolumeClaim | undefined {
  const { status } = claimProtectionController.plan(
    tableView(objects, { indexes: [podsByClaim] }),
    "d/data",
    contextAt(noon),
  );
  return status?.verb === "update" ? (status.object as PersistentVolumeClaim) : undefined;
}

it("a bound claim is Unused while no unfinished pod names it", () => {
  expect(written(claim("Pending"))).toBeUndefined();
  const unused = written(claim("Bound"), pod("Succeeded")) ?? claim("Bound");
  expect(unused.status?.conditions).toMatchObject([
    { type: "Resizing" },
    { type: "Unused", status: "True", reason: "NoPodsUsingPVC", lastTransitionTime: "2026-01-01T12:00:00Z" },
  ]);
  expect(written(unused)).toBeUndefined();
  expect(written(unused, pod("Pending"))?.status?.conditions).toMatchObject([
    { type: "Resizing" },
    { type: "Unused", status: "False", reason: "PodUsingPVC" },
  ]);
});
