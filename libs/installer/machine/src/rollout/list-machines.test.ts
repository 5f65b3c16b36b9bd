// Proves that a Node cannot make itself a store member or redirect one, and that a silent machine gets its remedy.
import type { Node } from "@keelson/api";
import { expect, test } from "vitest";
import { encodeReport, reportAnnotation } from "../status/machine-report.ts";
import { listMachines } from "./list-machines.ts";

function node(name: string, version: string | undefined, address = "10.0.0.9"): Node {
  const report =
    version &&
    encodeReport({
      role: "control-plane",
      address,
      version,
      notReady: [],
      warnings: [],
    });
  return {
    metadata: { name, annotations: report === undefined ? {} : { [reportAnnotation]: report } },
    status: { conditions: [{ type: "Ready", status: "True" }] },
  };
}

test("the store says which machines have a member, and where they are", () => {
  const members = ["cp", "small"].map((name, i) => ({
    id: name,
    name,
    address: `10.0.0.${i}`,
    isLearner: false,
    isUp: true,
  }));
  const nodes = [node("cp", "0.8.0"), node("worker", "0.8.0"), node("odd", "0.8.0", "example.com/")];
  expect(listMachines(members, nodes, "cp")).toMatchObject([
    { name: "cp", address: "10.0.0.0", hasNode: true, hasStoreMember: true, isStoreLeader: true },
    { name: "small", address: "10.0.0.1", hasNode: false, hasStoreMember: true, isStoreLeader: false },
    { name: "worker", address: "10.0.0.9", hasNode: true, hasStoreMember: false },
    { name: "odd", address: "" },
  ]);
});

test.each([
  ["0.8.0", "allow TCP port 7444"],
  [undefined, "skip it if it is not a Keelson machine"],
])("the remedy for a silent machine of %s", (version, remedy) => {
  expect(listMachines([], [node("worker", version)], undefined)[0]?.remedy).toContain(remedy);
});
