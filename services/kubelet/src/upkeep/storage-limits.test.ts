// Tests which disk usage gets a pod evicted. Usage is in MiB.
import type { Container, PodSpec } from "@keelson/api";
import type { UsageReport } from "@keelson/pods";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { enforceStorageLimits } from "./storage-limits.ts";

const limited = (name: string): Container => ({ name, resources: { limits: { "ephemeral-storage": "2Mi" } } });
const one = { containers: [limited("a")], volumes: [{ name: "v", emptyDir: {} }] };
const sized = (medium: string) => ({
  containers: [{ name: "a" }],
  volumes: [{ name: "v", emptyDir: { medium, sizeLimit: "1Mi" } }],
});
const total = "Pod ephemeral local storage usage exceeds the total limit of containers 2Mi. ";

test.each<[string, PodSpec, { layer?: number; logs?: number; volume?: number }, string | undefined]>([
  ["at the limit", one, { layer: 1, logs: 1 }, undefined],
  ["layer, logs and emptyDir add up", one, { layer: 1, logs: 1, volume: 1 }, total],
  [
    "one container of two",
    { containers: [limited("a"), limited("b")] },
    { layer: 3 },
    'Container a exceeded its local ephemeral storage limit "2Mi". ',
  ],
  [
    "a sidecar",
    { containers: [limited("b")], initContainers: [{ ...limited("a"), restartPolicy: "Always" }] },
    { layer: 3 },
    'Container a exceeded its local ephemeral storage limit "2Mi". ',
  ],
  ["an emptyDir", sized(""), { volume: 2 }, 'Usage of EmptyDir volume "v" exceeds the limit "1Mi". '],
  ["a tmpfs", sized("Memory"), { volume: 2 }, undefined],
  ["no limit", { containers: [{ name: "a" }] }, { layer: 9 }, undefined],
  ["a critical pod", { ...one, priority: 2_000_000_000 }, { layer: 9 }, undefined],
])("%s", async (_what, spec, { layer = 0, logs = 0, volume = 0 }, message) => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: () => undefined });
  const metadata = { name: "p", namespace: "d", uid: "u" };
  const report = {
    containers: [{ pod: metadata, name: "a", writtenBytes: layer * 2 ** 20 }],
  } as unknown as UsageReport;
  const stdout = `${logs * 1024}\t/logs/d_p_u/a\n${volume * 1024}\t/k/pods/u/volumes/kubernetes.io~empty-dir/v\n`;
  let evicted: string | undefined;
  scope.run("limits", (own) =>
    enforceStorageLimits(
      {
        meter: { measure: () => Promise.resolve(report) },
        programs: { run: () => Promise.resolve({ code: 1, stdout, stderr: "" }) },
        logger: silentTelemetry.logger,
        rootDir: "/k",
        logRoot: "/logs",
        pods: () => [{ metadata, spec }],
        evict: (_uid, verdict) => void (evicted = verdict.message),
      },
      own,
    ),
  );
  await clock.advance(11_000);
  expect(evicted).toBe(message);
  await scope.stop();
});
