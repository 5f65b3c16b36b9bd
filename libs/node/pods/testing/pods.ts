// A pod and its state in the runtime, for the tests of this package.
import type { Container, Pod, PodSpec } from "@keelson/api";
import { specHash } from "../src/pod-spec.ts";
import type { RuntimeContainer, RuntimePod, RuntimeSandbox } from "../src/runtime-view.ts";

/** The present time of the tests. */
export const now = 1_000_000;
/** The only container of the usual pod. */
export const main: Container = { name: "main", image: "nginx:1.25" };

/** Returns the usual pod, with these fields. */
export function pod(spec: Partial<PodSpec> = {}, metadata: Pod["metadata"] = {}): Pod {
  return { metadata: { name: "p", namespace: "d", uid: "u", ...metadata }, spec: { containers: [main], ...spec } };
}

/** The pod's ready sandbox. */
export const sandbox: RuntimeSandbox = { id: "s0", attempt: 0, ready: true, createdMs: 1, ips: ["10.0.0.2"] };

/** Returns the container `main` as the runtime lists it, running by default. */
export function container(overrides: Partial<RuntimeContainer> = {}): RuntimeContainer {
  return {
    id: "c0", sandboxId: "s0", name: "main", attempt: 0, phase: "running", createdMs: now - 5_000, startedMs: now - 5_000,
    finishedMs: 0, exitCode: 0, reason: "", message: "", image: "nginx:1.25", imageId: "sha", specHash: specHash(main), ...overrides,
  }; // prettier-ignore
}

/** Returns what the runtime has of the pod. */
export function runtime(
  sandboxes: readonly RuntimeSandbox[] = [sandbox],
  containers: readonly RuntimeContainer[] = [],
): RuntimePod {
  return { uid: "u", namespace: "d", name: "p", sandboxes, containers };
}
