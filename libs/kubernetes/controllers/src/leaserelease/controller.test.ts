// Tests that a Lease is released exactly when the pod that holds it has certainly stopped.
import type { Change, Lease, Pod, PodStatus } from "@keelson/api";
import { expect, test } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { leaseReleaseController as controller } from "./controller.ts";

const leaseOf = (record: string): Lease => ({
  apiVersion: "coordination.k8s.io/v1",
  kind: "Lease",
  metadata: { namespace: "other", name: "leader", annotations: { "keelson.dev/holder-pod": record } },
  spec: { holderIdentity: "operator-0_a/b", leaseDurationSeconds: 15 },
});
const lease = leaseOf("default/operator-0/1/operator-0_a/b");

/** The Leases that are written once a pod with this last status has been deleted. */
function written(status: object, held = lease): readonly unknown[] {
  const previous: Pod = {
    metadata: { namespace: "default", name: "operator-0", uid: "1" },
    status: status as PodStatus,
  };
  const change: Change<Pod> = { kind: "deleted", key: "default/operator-0", object: undefined, previous, revision: 9 };
  const view = tableView([held], { indexes: controller.indexes });
  const keys = [...(controller.triggers[0]?.keys(change, view) ?? [])];
  return keys.flatMap((key) => controller.plan(view, key, contextAt()).steps.flat());
}

const terminated = [{ state: { terminated: { exitCode: 137 } } }];
const running = [{ state: { running: {} } }];
const because = (reason: string) => [{ type: "DisruptionTarget", status: "True", reason }];
const ended = { phase: "Failed", containerStatuses: terminated };

test.for([
  ["its kubelet has reported its end", ended],
  ["it is fenced", { phase: "Failed", containerStatuses: running, conditions: because("NodeFenced") }],
] as const)("the Lease of a pod is released when %s", ([, status]) => {
  expect(written(status)).toMatchObject([{ verb: "update", object: { spec: { holderIdentity: "" } } }]);
});

test.for([
  ["it is deleted by force", { phase: "Running", containerStatuses: running }],
  ["its node is out of service", { phase: "Failed", containerStatuses: running }],
  ["its Node is deleted", { ...ended, conditions: because("DeletionByPodGC") }],
] as const)("the Lease of a pod is left to expire when %s", ([, status]) => {
  expect(written(status)).toEqual([]);
});

test("a Lease that a later pod of the same name, or another identity, holds is left alone", () => {
  expect(written(ended, leaseOf("default/operator-0/2/operator-0_a/b"))).toEqual([]);
  expect(written(ended, leaseOf("default/operator-0/1/earlier"))).toEqual([]);
});
