// Tests that pods get upstream's cgroup parent for their QoS class, with both cgroup drivers.
import type { Pod } from "@keelson/api";
import { expect, test } from "vitest";
import { cgroupParent } from "./cgroup-parent.ts";

const podWith = (resources: object): Pod => ({
  metadata: { uid: "1b-2c" },
  spec: { containers: [{ name: "a", resources }] },
});
const amounts = { cpu: "1", memory: "1Gi" };

test.each([
  [{ requests: amounts, limits: amounts }, "/kubepods/pod1b-2c", "kubepods-pod1b_2c.slice"],
  [{ requests: amounts }, "/kubepods/burstable/pod1b-2c", "kubepods-burstable-pod1b_2c.slice"],
  [{}, "/kubepods/besteffort/pod1b-2c", "kubepods-besteffort-pod1b_2c.slice"],
])("%j", (resources, path, slice) => {
  const pod = podWith(resources);
  expect(cgroupParent(pod, { driver: "cgroupfs", root: "" })).toBe(path);
  expect(cgroupParent(pod, { driver: "cgroupfs", root: "/keelson/node-1" })).toBe(`/keelson/node-1${path}`);
  expect(cgroupParent(pod, { driver: "systemd", root: "" })).toBe(slice);
});
