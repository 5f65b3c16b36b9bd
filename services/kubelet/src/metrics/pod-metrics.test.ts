// Tests the metrics of ended containers and deferred resizes.
import { createMetrics } from "@keelson/adapters/telemetry";
import type { PodStatus } from "@keelson/api";
import { expect, test } from "vitest";
import { PodMetrics } from "./pod-metrics.ts";

test("each run of a container is counted once when it ends", () => {
  const registry = createMetrics();
  const metrics = new PodMetrics(registry, { monoMs: () => 0 });
  const ended = (containerID: string) => ({ terminated: { containerID, exitCode: 3, reason: "Error" } });
  const states = [
    { state: ended("a") },
    { lastState: ended("a") },
    { lastState: ended("b") },
    { lastState: ended("b") },
  ];
  let before: PodStatus | undefined;
  for (const state of states) {
    const status = {
      initContainerStatuses: [{ name: "c", image: "", imageID: "", ready: false, restartCount: 0, ...state }],
    };
    metrics.statusChanged(status, before);
    before = status;
  }
  expect(registry.expose()).toContain(
    'kubelet_terminated_containers_total{container_type="init_container",exit_code="3",reason="Error"} 2\n',
  );
});

test("a deferred resize is timed until it is accepted", () => {
  const registry = createMetrics();
  let nowMs = 0;
  const metrics = new PodMetrics(registry, { monoMs: () => nowMs });
  for (; nowMs < 7_000; nowMs += 1_000)
    metrics.resizePending({ metadata: { uid: "u" }, spec: { containers: [], priority: -5 } }, "Deferred");
  expect(registry.expose()).toMatch(/^kubelet_pod_pending_resizes\{.*"deferred".*\} 1$/m);
  metrics.resizeSettled("u", "accepted");
  expect(registry.expose()).toMatch(
    /^kubelet_pod_deferred_resize_duration_seconds_sum\{(?=.*"accepted")(?=.*"low").*\} 7$/m,
  );
  expect(registry.expose()).not.toContain("kubelet_pod_pending_resizes{");
});
