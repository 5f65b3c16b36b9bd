// Proves how the cluster status is derived from Nodes and their reports, and that no annotation can break the reader.
import { expect, test } from "vitest";
import type { Node } from "@keelson/api";
import type { ProcessState } from "@keelson/supervisor";
import { clusterStatusOf } from "./cluster-status.ts";
import { encodeReport, notReadyOf, reportAnnotation, stoppedReport, type StoreRole } from "./machine-report.ts";

function node(name: string, report: string | undefined, ready = "True"): Node {
  const labels = name.startsWith("cp-") ? { "node-role.kubernetes.io/control-plane": "" } : {};
  const metadata = { name, labels, annotations: report === undefined ? {} : { [reportAnnotation]: report } };
  return { metadata, status: { conditions: [{ type: "Ready", status: ready }] } } as Node;
}

function member(role: StoreRole): string {
  const store = { role, voters: ["cp-1", "cp-2", "cp-3", "cp-4", "cp-5"] };
  return encodeReport({
    role: "control-plane",
    address: "192.0.2.1",
    version: "1",
    notReady: ["dns"],
    warnings: ["w"],
    store,
  });
}

const statusOf = (...nodes: readonly Node[]): ReturnType<typeof clusterStatusOf> =>
  clusterStatusOf({ server: "s", nodes, unreachable: new Set(["cp-1"]), hasQuorum: true });

test("the report of a machine that does not answer is not taken for its state", () => {
  const { machines, store } = statusOf(
    node("a-worker", member("leader")),
    node("cp-1", member("leader")),
    node("cp-2", member("leader")),
    node("cp-3", undefined),
    node("cp-4", stoppedReport, "Unknown"),
  );
  expect(machines.map(({ name, report, storeRole, notReady }) => [name, report, storeRole, ...notReady])).toEqual([
    ["cp-1", "silent", undefined],
    ["cp-2", "current", "leader", "dns"],
    ["cp-3", "none", undefined],
    ["cp-4", "stopped", undefined],
    ["a-worker", "current", undefined, "dns"],
  ]);
  expect(store).toMatchObject({ up: ["cp-2"], unknown: ["cp-3"], leader: "cp-2", voters: { length: 5 } });
});

test("a machine whose firewall keeps the API server from its kubelet still shows that problem", () => {
  const problems = [{ check: "Firewall", message: "ufw blocks traffic", remedy: "ufw allow 10250" }];
  const report = encodeReport({
    role: "control-plane",
    address: "",
    version: "",
    notReady: [],
    warnings: [],
    problems,
  });
  expect(statusOf(node("cp-1", report)).machines).toMatchObject([{ report: "silent", problems }]);
});

test.each(["", "{", "null", "[]", '{"format":2}', '{"format":1,"role":"worker","address":1}'])(
  "%j is unreadable",
  (text) => {
    expect(statusOf(node("w", text)).machines[0]?.report).toBe("unreadable");
  },
);

test("lists in a report are bounded and hold only text", () => {
  const warnings = [{}, ...Array.from({ length: 99 }, () => "x".repeat(999))];
  const text = JSON.stringify({ format: 1, role: "worker", address: "", version: "", notReady: 7, warnings });
  const [machine] = statusOf(node("w", text)).machines;
  expect([machine?.notReady, machine?.warnings.join("").length]).toEqual([[], 20 * 300]);
});

test("a process that keeps crashing does not change the report", () => {
  const state = (alive: boolean, restarts: number): ProcessState =>
    ({ name: "dns", ready: false, alive, restarts }) as ProcessState;
  expect([notReadyOf([state(true, 1)]), notReadyOf([state(false, 2)])]).toEqual([["dns"], ["dns"]]);
});

test.each([
  ["leader", "current", { up: ["cp-2", "third"], leader: "third" }],
  ["down", "silent", { up: ["cp-2"], leader: undefined }],
] as const)(
  "a store-only machine whose member is %s is known from a control plane's report",
  (storeRole, report, store) => {
    const common = { address: "192.0.2.3", version: "1", notReady: [], warnings: [] };
    const third = {
      name: "third",
      address: common.address,
      storeRole,
      report: encodeReport({ ...common, role: "store" }),
    };
    const relaying = (role: "control-plane" | "worker", name: string): string =>
      encodeReport({
        ...common,
        role,
        store: { role: "follower", voters: ["cp-2", "third"] },
        storeMachines: [{ ...third, name }],
      });
    const status = statusOf(
      node("a-worker", relaying("worker", "invented")),
      node("cp-2", relaying("control-plane", "third")),
    );
    expect(status.machines.filter(({ role }) => role === "store")).toMatchObject([
      { name: "third", node: "None", version: "1", report },
    ]);
    expect(status.store).toMatchObject(store);
  },
);
