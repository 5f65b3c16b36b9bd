// Tests that a summary says what `kubectl describe` says, never a Secret's values, and copes with any custom resource.
import type { JsonObject } from "@keelson/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { detailRowsMax, detailTextLengthMax } from "../limits.ts";
import { describeObject } from "./describe.ts";
import type { Cell } from "./detail.ts";

/** A line for each row, after its section's title. */
function linesOf(resource: string, object: JsonObject, related?: readonly JsonObject[]): readonly string[] {
  const text = (cell: Cell): string => (typeof cell === "string" ? cell : `<${cell.resource}/${cell.name}>`);
  return describeObject(resource, { object, namespace: "shop", related }).flatMap((detail) => {
    const rows = detail.type === "table" ? detail.rows : detail.type === "facts" ? detail.facts : detail.files;
    return rows.map((row) => `${detail.title}: ${row.map(text).join(" | ")}`);
  });
}

test("a ConfigMap has its values, within limits", () => {
  expect(linesOf("configmaps", { data: { a: "1\n2", empty: "" }, binaryData: { b: "AAE=" }, immutable: true })).toEqual(
    ["Data: a | 1\n2", "Data: empty | ", "Binary data: b | 2 bytes", "Fields: immutable | true"],
  );
  const data = Object.fromEntries(
    Array.from({ length: detailRowsMax + 3 }, (_, i) => [`k${i}`, "x".repeat(detailTextLengthMax + 5)]),
  );
  expect(describeObject("configmaps", { object: { data }, namespace: "", related: undefined })).toMatchObject([
    { omitted: 3 },
  ]);
  expect(linesOf("configmaps", { data })[0]).toMatch(/x\n… and 5 more characters$/);
});

test("a Secret has its type, keys and sizes, and nothing of its values", () => {
  const metadata = { annotations: { copy: "hunter2" } };
  expect(
    linesOf("secrets", { metadata, type: "Opaque", data: { password: btoa("hunter2") }, stringData: { a: "hunter2" } }),
  ).toEqual(["Data (values are hidden): password | 7 bytes", "Fields: type | Opaque"]);
});

test("a Node has what its pods request, unless they may not be listed", () => {
  const resources = { cpu: "2", memory: "4194304Ki", pods: "110" };
  const node = {
    spec: { taints: [{ key: "gpu", effect: "NoSchedule" }] },
    status: { capacity: resources, allocatable: resources, addresses: [{ type: "InternalIP", address: "10.0.0.1" }] },
  };
  const container = { name: "app", resources: { requests: { cpu: "250m", memory: "1Gi" }, limits: { memory: "1Gi" } } };
  const pod = { metadata: { namespace: "shop", name: "web" }, spec: { containers: [container] } };
  expect(linesOf("nodes", node, [pod, pod]).slice(0, 5)).toEqual([
    "Resources: cpu | 2 | 2 | 500m (25%) | 0 (0%)",
    "Resources: memory | 4Gi | 4Gi | 2Gi (50%) | 2Gi (50%)",
    "Resources: pods | 110 | 110 | 2 (1%) | ",
    "Taints: gpu | NoSchedule",
    "Pods: <pods/web> | shop | 250m | 1Gi | 1Gi",
  ]);
  expect(linesOf("nodes", node)).toContain("Resources: cpu | 2 | 2");
  expect(linesOf("nodes", node)).toContain("System: InternalIP | 10.0.0.1");
});

test("a pod has its last exit, its environment and links to what it uses", () => {
  const env = [
    { name: "MODE", value: "fast" },
    { name: "KEY", valueFrom: { secretKeyRef: { name: "db", key: "k" } } },
  ];
  const spec = {
    nodeName: "n1",
    containers: [{ name: "app", env }],
    volumes: [{ name: "v", configMap: { name: "settings" } }],
  };
  const status = {
    containerStatuses: [
      { name: "app", lastState: { terminated: { exitCode: 137, reason: "OOMKilled", containerID: "x" } } },
    ],
  };
  expect(linesOf("pods", { spec, status })).toEqual([
    "Container app: lastState | terminated (exitCode: 137, reason: OOMKilled)",
    "Container app: env | MODE=fast\nKEY from secretKeyRef: {name: db, key: k}",
    "Spec: node | <nodes/n1>",
    "Volumes: v | configMap | <configmaps/settings>",
  ]);
});

test("a Service says when it has no endpoints, but not when that is unknown", () => {
  const service = { spec: { selector: { app: "web" } } };
  expect(linesOf("services", service, [])).toEqual(["Backends: Selector | app=web", "Backends: Endpoints | None"]);
  expect(linesOf("services", service)).toEqual(["Backends: Selector | app=web"]);
});

test("a NetworkPolicy tells an empty selector from an absent one, and no rule from an empty rule", () => {
  const from = [{ podSelector: {} }, { namespaceSelector: {}, podSelector: { matchLabels: { app: "web" } } }];
  const spec = {
    podSelector: {},
    policyTypes: ["Ingress", "Egress"],
    ingress: [{ from, ports: [{ port: 80, protocol: "TCP" }] }, {}],
  };
  expect(linesOf("networkpolicies.networking.k8s.io", { spec })).toEqual([
    "Allowed traffic: Ingress | all pods in this namespace\npods with app=web in all namespaces | 80/TCP",
    "Allowed traffic: Ingress | Anywhere | All",
    "Allowed traffic: Egress | Nothing | ",
    "Applies to: Pods | All in this namespace",
  ]);
});

test("a custom resource has all of its fields, whatever their types", async () => {
  const spec = {
    source: { url: "https://example.com" },
    selector: { matchLabels: { app: "web" } },
    steps: [{ weight: 5 }, { pause: {} }],
  };
  expect(linesOf("widgets.example.com", { spec })).toEqual([
    "Spec: source.url | https://example.com",
    "Spec: selector | app=web",
    "Spec: steps | weight: 5\npause: {}",
  ]);
  const key = fc.constantFrom("spec", "matchLabels", "matchExpressions", "key", "operator", "values");
  const value = fc.anything({ key, values: [fc.constantFrom(null, "In", 1, true)], maxDepth: 4 });
  await fc.assert(
    fc.property(value, (spec) =>
      linesOf("widgets.example.com", { spec } as JsonObject).every((line) => !line.includes("[object")),
    ),
    { seed: 39, numRuns: 300, examples: [[{ spec: { matchLabels: { spec: {} } } }]] },
  );
});
