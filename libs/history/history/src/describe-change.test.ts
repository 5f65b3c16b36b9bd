// Proves that changes are described in the user's terms, and that fields which every write touches are left out.
import type { JsonObject } from "@keelson/api";
import { expect, test } from "vitest";
import { describeChange } from "./describe-change.ts";

let writes = 0;
const pod = (spec: JsonObject, status: JsonObject = {}, metadata: JsonObject = {}): JsonObject => ({
  metadata: { resourceVersion: String(++writes), ...metadata },
  spec,
  status,
});
const waits = (reason: string): JsonObject => ({ containerStatuses: [{ name: "c", state: { waiting: { reason } } }] });

test.each([
  ["created", undefined, pod({})],
  ["deleted", pod({}), undefined],
  ["scheduled it to node-1", pod({}), pod({ nodeName: "node-1" })],
  [
    "reported it Running, ready",
    pod({}),
    pod({}, { phase: "Running", conditions: [{ type: "Ready", status: "True" }] }),
  ],
  ["c: CrashLoopBackOff", pod({}, waits("ContainerCreating")), pod({}, waits("CrashLoopBackOff"))],
  [
    "c: ErrImagePull (no such image)",
    pod({}),
    pod(
      {},
      { containerStatuses: [{ name: "c", state: { waiting: { reason: "ErrImagePull", message: "no such image" } } }] },
    ),
  ],
  [
    "found no node: 0/3 nodes are available",
    pod({}),
    pod({}, { conditions: [{ type: "PodScheduled", status: "False", message: "0/3 nodes are available" }] }),
  ],
  ["requested its deletion", pod({}), pod({}, {}, { deletionTimestamp: "2026-01-01T00:00:00Z" })],
  ["scaled it from 1 to 3", pod({ replicas: 1 }), pod({ replicas: 3 })],
  ["changed spec.paused, metadata.labels.a", pod({}), { ...pod({ paused: true }), metadata: { labels: { a: "b" } } }],
  [
    "changed spec.containers[c].image from a:1 to a:2",
    pod({ containers: [{ name: "c", image: "a:1" }] }),
    pod({ containers: [{ name: "c", image: "a:2" }] }),
  ],
  ["added spec.tolerations", pod({}), pod({ tolerations: [{ operator: "Exists" }] })],
  ["changed spec.args", pod({ args: ["a"] }), pod({ args: ["b"] })],
  ["set spec.affinity to {}", pod({}), pod({ affinity: {} })],
  ["reordered a list", pod({ env: [{ name: "a" }, { name: "b" }] }), pod({ env: [{ name: "b" }, { name: "a" }] })],
  ["updated it without changes", pod({}), pod({})],
])("%s", (expected, before, after) => {
  const sorted = (text: string): string =>
    text
      .split(/(?<=changed) |, /)
      .sort()
      .join();
  expect(sorted(describeChange(before, after).text)).toBe(sorted(expected));
});

test("a machine's report is no change that a person looks for", () => {
  const node = (key: string, value: string): JsonObject => pod({}, {}, { annotations: { [key]: value } });
  const isReport = (key: string): boolean => describeChange(node(key, "a"), node(key, "b")).isReport;
  expect(["keelson.dev/machine-report", "keelson.dev/fence"].map(isReport)).toEqual([true, false]);
});
