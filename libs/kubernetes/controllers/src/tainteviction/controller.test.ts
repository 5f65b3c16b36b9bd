// Proves that the pod eviction timeout replaces the default tolerations of lost nodes, and no others.
import type { Node, ObjectView, PlanContext, Pod } from "@keelson/api";
import { resources } from "@keelson/api";
import { expect, test } from "vitest";
import { taintEvictionController, taintEvictionWithTimeout } from "./controller.ts";

const key = "node.kubernetes.io/unreachable";
const epoch = "1970-01-01T00:00:00Z";

test.each([
  ["without a timeout, the default holds", taintEvictionController, 300, 300_000],
  ["the timeout replaces the default", taintEvictionWithTimeout(30_000), 300, 30_000],
  ["a pod's own time is kept", taintEvictionWithTimeout(30_000), 600, 600_000],
])("%s", (_, controller, tolerationSeconds, wakeAtMs) => {
  const node: Node = { metadata: { name: "n" }, spec: { taints: [{ key, effect: "NoExecute", timeAdded: epoch }] } };
  const tolerations = [{ key, operator: "Exists", effect: "NoExecute", tolerationSeconds }];
  const pod: Pod = { metadata: { creationTimestamp: epoch }, spec: { nodeName: "n", containers: [], tolerations } };
  const view = { get: (type: unknown) => (type === resources.pods ? pod : node) } as unknown as ObjectView;
  expect(controller.plan(view, "default/p", { nowMs: 1_000 } as PlanContext)).toMatchObject({ wakeAtMs });
});
