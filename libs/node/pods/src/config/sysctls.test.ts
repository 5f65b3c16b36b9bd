// Tests which sysctls a pod may set, and which patterns a node may allow.
import type { PodSpec } from "@keelson/api";
import { expect, test } from "vitest";
import { sysctlPatternProblem, sysctlVerdict } from "./sysctls.ts";

test.each<[string, string[], Partial<PodSpec>, string | undefined]>([
  ["net.ipv4.tcp_syncookies", [], {}, undefined],
  ["net/ipv4/tcp_syncookies", [], {}, undefined],
  ["net.ipv4.tcp_notsent_lowat", [], {}, undefined],
  ["net.ipv4.tcp_slow_start_after_idle", [], {}, undefined],
  ["kernel.msgmax", [], {}, '"kernel.msgmax" not allowlisted'],
  ["kernel/msgmax", ["kernel.msgmnb"], {}, '"kernel.msgmax" not allowlisted'],
  ["kernel.msgmax", ["kernel.msg*"], {}, undefined],
  ["net.core.somaxconn", ["net/core/somaxconn"], {}, undefined],
  ["kernel.msgmax", ["kernel.msg*"], { hostIPC: true }, '"kernel.msgmax" not allowed with host ipc enabled'],
  ["net.ipv4.tcp_rmem", [], { hostNetwork: true }, '"net.ipv4.tcp_rmem" not allowed with host net enabled'],
])("%s with %j allowed and %j", (name, allowed, spec, why) => {
  const pod = { metadata: {}, spec: { containers: [], securityContext: { sysctls: [{ name, value: "1" }] }, ...spec } };
  expect(sysctlVerdict(pod, allowed)?.told).toBe(why === undefined ? undefined : `forbidden sysctl: ${why}`);
});

test("only namespaced sysctls can be allowed", () => {
  const patterns = ["net.*", "kernel.sem", "fs.mqueue.*", "*", "kernel.*", "vm.swappiness", "net.*.x", ""];
  expect(patterns.filter((one) => sysctlPatternProblem(one) === undefined)).toEqual(patterns.slice(0, 3));
});
