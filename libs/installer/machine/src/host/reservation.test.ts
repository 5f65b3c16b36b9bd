// Proves that machines of every size keep room for Keelson and for pods, and that the operator's settings win.
import { expect, test } from "vitest";
import { kubeletProtection, protectionDropIns, reservationOf } from "./reservation.ts";

const sizeOf = (gibibytes: number, cpus: number) => ({
  memoryBytes: gibibytes * 2 ** 30,
  cpus,
  tasks: gibibytes * 8_000,
});
const small = reservationOf("control-plane", sizeOf(2, 2));

test("a small control plane", () => {
  expect(kubeletProtection(small, { flags: [], configText: "" })).toEqual({
    flags: {
      "kube-reserved": ["cpu=220m", "memory=844Mi", "pid=3200"],
      "system-reserved": ["cpu=50m", "memory=168Mi", "pid=1000"],
      "pod-max-pids": 4_000,
      "set-kernel-tunables": true,
      "shutdown-grace-period": "45s",
      "shutdown-grace-period-critical-pods": "15s",
    },
    drainMs: 60_000,
  });
  expect(protectionDropIns(small, 2)).toEqual({
    "system.slice": "[Slice]\nMemoryMin=1012M\nCPUWeight=500\n",
    "keelson.service": "[Service]\nMemoryMin=844M\nCPUWeight=1000\n",
  });
});

test.each([0.5, 1, 2, 8, 64, 1_024])("with %d GiB, pods keep over a third of the memory and the pids", (gibibytes) => {
  const size = sizeOf(gibibytes, 1);
  for (const role of ["control-plane", "worker"] as const) {
    const { kube, system, podPidsMax } = reservationOf(role, size);
    expect(kube.memoryMebibytes + system.memoryMebibytes).toBeLessThan((gibibytes * 1_024 * 2) / 3);
    expect(kube.pids + system.pids + podPidsMax).toBeLessThan((size.tasks * 2) / 3);
  }
});

test("what the operator has set, by flag or by file, is left to them", () => {
  const flags = ["kube-reserved", "system-reserved-cgroup", "shutdown-grace-period"];
  const chosen = kubeletProtection(small, { flags, configText: "# systemReserved: {}\npodPidsLimit: 100\n" });
  expect(Object.keys(chosen.flags)).toEqual(["system-reserved", "set-kernel-tunables"]);
  expect(chosen.drainMs).toBeGreaterThan(60_000);
});
