// Tests what a pod reserves at each stage of a resize.
import type { Pod } from "@keelson/api";
import { expect, it } from "vitest";
import { podInfo, renewedInfo } from "./pod-info.ts";

function pod(wanted: string, granted: string, reason?: string): Pod {
  const status = { name: "c", image: "", imageID: "", ready: true, restartCount: 0 };
  return {
    metadata: { name: "p", uid: "p" },
    spec: { containers: [{ name: "c", resources: { requests: { cpu: wanted } } }] },
    status: {
      conditions: reason === undefined ? [] : [{ type: "PodResizePending", status: "True", reason }],
      containerStatuses: [{ ...status, allocatedResources: { cpu: granted } }],
    },
  };
}

it.each([
  ["2", "500m", "Deferred", 2_000],
  ["2", "500m", "Infeasible", 500],
  ["500m", "2", undefined, 2_000],
  ["500m", "500m", undefined, 500],
])("wanting %s with %s granted (%s) reserves %i millicores", (wanted, granted, reason, cpuMilli) => {
  expect(podInfo(pod(wanted, granted, reason)).request.cpuMilli).toBe(cpuMilli);
});

it("pod-level requests that are being lowered stay reserved until the node has lowered them", () => {
  const { metadata, spec, status } = pod("100m", "100m");
  const shrinking = {
    metadata,
    spec: { containers: spec?.containers ?? [], resources: { requests: { cpu: "1" } } },
    status: { ...status, allocatedResources: { cpu: "2" } },
  };
  expect(podInfo(shrinking).request.cpuMilli).toBe(2_000);
});

it("a change of the status alone can change the reservation", () => {
  const shrinking = podInfo(pod("1", "2"));
  expect(renewedInfo(shrinking, pod("1", "2"))).toBeDefined();
  expect(renewedInfo(shrinking, pod("1", "1"))).toBeUndefined();
});
