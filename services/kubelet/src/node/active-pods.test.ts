// Proves that a pod's CPUs and devices are not given away after a reboot, before the kubelet knows all its pods.
import { emptyRuntimePod } from "@keelson/pods";
import { expect, test } from "vitest";
import { isPodActive } from "./active-pods.ts";

test.each([
  [false, ["waiting", "unknown"]],
  [true, ["waiting"]],
])("when knowing all pods is %s, the active ones are %j", (knowsAllPods, active) => {
  const world = {
    cache: { get: (uid: string) => emptyRuntimePod(uid, "", "") },
    pods: () => [{ metadata: { uid: "waiting" } }, { metadata: { uid: "done" }, status: { phase: "Succeeded" } }],
    knowsAllPods: () => knowsAllPods,
  };
  expect(["waiting", "done", "unknown"].filter((uid) => isPodActive(world, uid))).toEqual(active);
});
