// Tests the pure parts of the views: selection of rows, health and the lanes of the timeline.
import { describe, expect, it } from "vitest";
import { healthOfRow, stateOf } from "../cluster/health.ts";
import { type KindInfo, pathOf } from "../cluster/kinds.ts";
import type { Row } from "../cluster/table.ts";
import { Lanes } from "./lanes.ts";
import { selectRows } from "./select-rows.ts";

const kindOf = (id: string, kind: string): KindInfo => {
  const [resource = "", group = ""] = id.split(".");
  return { id, group, resource, kind, version: "v1", isNamespaced: true, shortNames: [], subresources: [] };
};
const kinds = [
  kindOf("pods", "Pod"),
  kindOf("replicasets.apps", "ReplicaSet"),
  kindOf("deployments.apps", "Deployment"),
];
const owner = (kind: string, name: string) => ({ apiVersion: "apps/v1", kind, name, controller: true });
const row = (name: string, more: Partial<Row> = {}): Row => ({
  ...{ namespace: "shop", name, uid: name, cells: [name], health: "ok", labels: {} },
  ...{ createdMs: 0, deletionMs: undefined, owner: undefined, ...more },
});

describe("selectRows", () => {
  const columns = ["Name", "Restarts"].map((name) => ({ name, isWide: false, isAge: false }));
  const rows = [
    row("web-b", { cells: ["web-b", "10"], labels: { app: "web" }, health: "failed", createdMs: 3 }),
    row("db", { cells: ["db", "9"], labels: { app: "webhook" }, createdMs: 1 }),
    row("web-a", { cells: ["web-a", "100"], labels: { app: "web", tier: "front" }, createdMs: 2 }),
  ];
  const select = (selection: object) => selectRows(rows, columns, { filter: "", health: "", sort: "", ...selection });

  it.each([
    [{}, "db web-a web-b"],
    [{ sort: "Restarts" }, "db web-b web-a"],
    [{ sort: "-Restarts" }, "web-a web-b db"],
    [{ sort: "Age" }, "web-b web-a db"],
    [{ filter: " app=web  -100 " }, "web-b"],
    [{ filter: "app!=web" }, "db"],
    [{ filter: "app = web, tier=front" }, "web-a"],
    [{ filter: "WEB- app in (web, db),!tier" }, "web-b"],
    [{ filter: "tier notin (front) -db" }, "web-b"],
    [{ filter: "-app=web" }, "db"],
    [{ health: "failed" }, "web-b"],
  ])("%j gives %s", (selection, names) => {
    expect(
      select(selection)
        .rows.map(({ name }) => name)
        .join(" "),
    ).toBe(names);
  });

  it("rejects a malformed selector", () => {
    expect(() => select({ filter: "app in (web" })).toThrow("is not a label selector");
  });

  it.each([
    ["Capacity", ["500m", "2", "900Mi", "1G", "1Gi", "10Gi", "<none>"]],
    ["Duration", ["9s", "100s", "2m5s", "3h", "2d4h"]],
  ])("sorts the column %s by value", (name, values) => {
    const unsorted = values.map((value) => row(value)).reverse();
    const sorted = selectRows(unsorted, [{ name, isWide: false, isAge: false }], {
      filter: "",
      health: "",
      sort: name,
    });
    expect(sorted.rows.map(({ cells }) => cells[0])).toEqual(values);
  });

  it("counts the states of the rows that match the words, whichever state is chosen", () => {
    expect(select({ filter: "web-", health: "ok" }).counts).toEqual({ ok: 1, failed: 1 });
  });
});

it.each([
  ["pods", { Ready: "1/2", Status: "Running" }, "pending"],
  ["pods", { Ready: "0/1", Status: "Init:CrashLoopBackOff" }, "failed"],
  ["pods", { Ready: "0/1", Status: "Completed" }, "done"],
  ["nodes", { Status: "NotReady,SchedulingDisabled" }, "failed"],
  ["deployments.apps", { Ready: "3/3", "Up-to-date": "1" }, "pending"],
  ["daemonsets.apps", { Desired: "2", Ready: "2" }, "ok"],
  ["certificates.cert-manager.io", { Ready: "False" }, "failed"],
  ["configmaps", { Data: "1" }, "none"],
])("a row of %s with %j is %s", (resource, cells: Record<string, string>, health) => {
  expect(healthOfRow(resource, (column) => cells[column] ?? "")).toBe(health);
});

it("a pod's state is that of its first container that does not run", () => {
  const status = {
    phase: "Pending",
    initContainerStatuses: [{ state: { terminated: { reason: "Completed" } } }],
    containerStatuses: [{ state: { waiting: { reason: "ErrImagePull" } } }],
  };
  expect(stateOf("pods", { status })).toEqual({ health: "failed", label: "ErrImagePull" });
});

it("a timeline keeps a deleted pod below its owner, with one segment for each state", () => {
  const lanes = new Lanes(kinds);
  const moment = (revision: number) => ({ revision, atMs: revision });
  const pod = (phase: string) => ({
    metadata: { namespace: "shop", name: "p", ownerReferences: [owner("ReplicaSet", "set")] },
    status: { phase },
  });
  for (const [index, phase] of ["Pending", "Pending", "Failed"].entries())
    lanes.update("pods", pod(phase), moment(index + 2));
  lanes.remove({ resource: "pods", namespace: "shop", name: "p" }, moment(5));
  lanes.update("replicasets.apps", { metadata: { namespace: "shop", name: "set" } }, moment(1));
  expect(
    lanes
      .inOrder(undefined)
      .map(({ target, depth, segments }) => [target.name, depth, segments.map(({ state }) => state?.label)]),
  ).toEqual([
    ["set", 0, ["Scaled to 0"]],
    ["p", 1, ["Pending", "Failed", undefined]],
  ]);
});

it("a name cannot leave its place in a path", () => {
  const [pods] = kinds as [KindInfo];
  expect(pathOf(pods, "shop", "a?b#c")).toBe("/api/v1/namespaces/shop/pods/a%3Fb%23c");
  for (const name of ["..", "a/exec"]) expect(() => pathOf(pods, "shop", name)).toThrow("is not a valid name");
});
