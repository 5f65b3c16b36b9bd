// Tests that a pod is rejected exactly if the node lacks a feature that it needs.
import type { PodSpec } from "@keelson/api";
import { expect, test } from "vitest";
import { featureVerdict, mountsImages } from "./node-features.ts";

const all = { appArmor: true, imageVolumes: true, recursiveReadOnlyMounts: true, supplementalGroupsPolicy: true };

test.each<[Partial<PodSpec>, keyof typeof all, string]>([
  [{ securityContext: { appArmorProfile: { type: "RuntimeDefault" } } }, "appArmor", "AppArmor"],
  [
    { securityContext: { supplementalGroupsPolicy: "Strict" } },
    "supplementalGroupsPolicy",
    "SupplementalGroupsPolicyNotSupported",
  ],
])("%j needs %s", (spec, feature, reason) => {
  const pod = { metadata: {}, spec: { containers: [{ name: "c" }], ...spec } };
  expect(featureVerdict(pod, all)).toBeUndefined();
  expect(featureVerdict(pod, { ...all, [feature]: false })?.reason).toBe(reason);
});

test.each([
  ["containerd", "1.6.20~ds1", false],
  ["containerd", "v2.0.5", false],
  ["containerd", "v2.1.0", true],
  ["cri-o", "1.30.4", false],
  ["cri-o", "1.33.0", true],
  ["docker", "20.10.24", false],
  ["another", "0.1", true],
])("%s %s mounts images: %s", (name, version, mounts) => {
  expect(mountsImages({ name, version })).toBe(mounts);
});
