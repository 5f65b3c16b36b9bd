// Tests the pod and QoS cgroup settings for cgroup v1, cgroup v2 and systemd.
import type { Container, Pod } from "@keelson/api";
import { expect, test } from "vitest";
import { qosCgroupSettings, cgroupFiles, podCgroupSettings, sliceProperties } from "./cgroup-settings.ts";

const container = (cpu: string, memory: string, limits = true): Container => ({
  name: "c",
  resources: { requests: { cpu, memory }, ...(limits ? { limits: { cpu, memory } } : {}) },
});
const pod = (...containers: readonly Container[]): Pod => ({ metadata: { uid: "u" }, spec: { containers } });
const words = (files: ReturnType<typeof cgroupFiles>): string[] => files.map(({ name, text }) => `${name} ${text}`);

test("a pod may use what its containers may use together", () => {
  const settings = podCgroupSettings(pod(container("500m", "1Gi"), container("1", "1Gi")));
  expect(words(cgroupFiles(1, settings))).toEqual([
    "cpu.shares 1536",
    "cpu.cfs_period_us 100000",
    "cpu.cfs_quota_us 150000",
    "memory.limit_in_bytes 2147483648",
  ]);
  expect(words(cgroupFiles(2, settings))).toEqual(["cpu.weight 59", "cpu.max 150000 100000", "memory.max 2147483648"]);
  expect(sliceProperties(settings)).toEqual(["CPUWeight=59", "CPUQuota=150%", "MemoryMax=2147483648"]);
});

test("one container without limits frees the pod", () => {
  const settings = podCgroupSettings(pod(container("500m", "1Gi"), container("100m", "1Gi", false)));
  expect(words(cgroupFiles(2, settings))).toEqual(["cpu.weight 24", "cpu.max max 100000", "memory.max max"]);
  expect(sliceProperties(settings)).toEqual(["CPUWeight=24", "CPUQuota=", "MemoryMax=infinity"]);
});

test("init steps count where they need more than what follows", () => {
  const whole: Pod = {
    metadata: {},
    spec: { initContainers: [container("2", "1Gi")], containers: [container("1", "3Gi")] },
  };
  expect(podCgroupSettings(whole)).toEqual({ cpuShares: 2048, cpuLimit: 2000, memoryLimitBytes: 3 * 2 ** 30 });
});

test("pods that ask for nothing get what others leave", () => {
  const pods = [pod(container("1", "1Gi")), pod(container("2", "1Gi", false)), pod({ name: "c" })];
  const { besteffort, burstable } = qosCgroupSettings(pods);
  expect([burstable.cpuShares, besteffort.cpuShares]).toEqual([2048, 2]);
});
