// Tests the status of ephemeral containers, and of a pod that the kubelet rejected.
import type { Container, Pod } from "@keelson/api";
import { expect, it } from "vitest";
import { markedFailed, newMemory, type PodMemory } from "../memory.ts";
import { specHash } from "../pod-spec.ts";
import type { RuntimeContainer } from "../runtime-view.ts";
import { podStatus } from "./pod-status.ts";

const now = 1_000_000;
const main: Container = { name: "main", image: "web:1" };
const debug: Container = { name: "debugger", image: "busybox:1" };
const pod: Pod = { metadata: { name: "p", namespace: "d", uid: "u" }, spec: { containers: [main] } };

const running = (container: Container): RuntimeContainer => ({
  id: container.name,
  sandboxId: "s",
  name: container.name,
  attempt: 0,
  phase: "running",
  createdMs: 1,
  startedMs: 1,
  finishedMs: 0,
  exitCode: 0,
  reason: "",
  message: "",
  image: container.image ?? "",
  imageId: "sha",
  specHash: specHash(container),
});

const statusOf = (of: Pod, containers: readonly Container[], memory: PodMemory = newMemory(now)) =>
  podStatus({
    pod: of,
    runtime: {
      uid: "u",
      namespace: "d",
      name: "p",
      sandboxes: containers.length === 0 ? [] : [{ id: "s", attempt: 0, ready: true, createdMs: 1, ips: [] }],
      containers: containers.map(running),
    },
    memory,
    nowMs: now,
    runtimeName: "hollow",
    hostIps: [],
  });

it("a container that was added to look around has a status of its own", () => {
  const looked = { ...pod, spec: { containers: [main], ephemeralContainers: [debug] } };
  expect(statusOf(looked, [main, debug])).toMatchObject({
    phase: "Running",
    containerStatuses: [{ name: "main" }],
    ephemeralContainerStatuses: [{ name: "debugger", state: { running: {} } }],
  });
});

it("a pod that its node refused has failed, and says why", () => {
  const refused = markedFailed(newMemory(now), { reason: "NodePorts", message: "Pod was rejected: no port" });
  const status = statusOf(pod, [], refused);
  expect(status).toMatchObject({ phase: "Failed", reason: "NodePorts", message: "Pod was rejected: no port" });
  // `kubectl get` would show what a container waits for in place of the reason.
  expect(status.containerStatuses).toBeUndefined();
  // A restarted kubelet, which did not reject the pod itself, reports the same.
  expect(statusOf({ ...pod, status }, []).containerStatuses).toBeUndefined();
});
