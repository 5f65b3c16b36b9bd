// Proves how the machines of a cluster are shown, and that what a node reports stays text.
import { expect, test } from "vitest";
import type { ClusterStatus, MachineStatus } from "@keelson/machine";
import { statusJson, machinesTable } from "./render-machines.ts";

const machine: MachineStatus = {
  name: "cp-1",
  role: "control-plane",
  address: "10.0.0.1",
  version: "0.1.0",
  node: "Ready",
  report: "current",
  storeRole: "leader",
  notReady: ["dns"],
  warnings: ["\u001b[2J\nfake\u009b\u202E"],
};
const quiet = { ...machine, storeRole: undefined, notReady: [], warnings: [] };
const status: ClusterStatus = {
  server: "https://10.0.0.1:6443",
  machines: [
    machine,
    { ...quiet, name: "cp-3", report: "silent" },
    { ...quiet, name: "w", role: "worker", version: undefined, report: "none" },
  ],
  store: { hasQuorum: true, voters: ["cp-1", "cp-2", "cp-3"], up: ["cp-1", "cp-2"], unknown: [], leader: "cp-1" },
};

test("one row per machine, the quorum, then the warnings", () => {
  expect(machinesTable(status).split("\n")).toEqual([
    "NAME  ROLE           ADDRESS   VERSION  NODE   STORE   PROCESSES",
    "cp-1  control-plane  10.0.0.1  0.1.0    Ready  leader  not ready: dns",
    "cp-3  control-plane  10.0.0.1  0.1.0    Ready  -       not reporting: the machine does not answer",
    "w     worker         10.0.0.1  -        Ready  -       no report: just starting, or not a Keelson machine",
    "",
    "store: has quorum (2 of 3 needed), 2 up; leader cp-1; down: cp-3; tolerates no further failure",
    String.raw`warning: cp-1: \u001b[2J\u000afake\u009b\u202e`,
  ]);
  expect(machinesTable({ ...status, store: { ...status.store, hasQuorum: false } })).toContain("NO QUORUM");
});

test("a problem is followed by its remedy, as indented text", () => {
  const problems = [{ check: "Firewall", message: "ufw blocks\ntraffic", remedy: "Allow it:\n    ufw allow 80\u001b" }];
  expect(
    machinesTable({ ...status, machines: [{ ...quiet, problems }] })
      .split("\n")
      .slice(-3),
  ).toEqual([String.raw`problem: cp-1: ufw blocks\u000atraffic`, "  Allow it:", String.raw`      ufw allow 80\u001b`]);
});

test("JSON has the same value and no control characters", () => {
  expect(JSON.parse(statusJson(status))).toEqual(status);
  expect(statusJson(status)).toMatch(/^[ -~\n]*$/);
});
