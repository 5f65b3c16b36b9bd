// `keelson status` names the nodes that the proxy has announced, in a text that stays the same as more of them come.
import type { ReportedNode } from "@keelson/reachability";
import { expect, test } from "vitest";
import { checkReachability } from "./reachability-problems.ts";

const node = (name: string, verdict: ReportedNode["verdict"], isAnnounced = true): ReportedNode => ({
  name,
  verdict,
  addresses: [],
  isAnnounced,
});

test("an unreachable node and a node behind a firewall are different problems", () => {
  const nodes = [node("n2", "unreachable"), node("n3", "unknown"), node("n4", "unreachable", false)];
  expect(checkReachability({ version: "a", nodes })).toMatchObject([
    { check: "NodeUnreachable", message: expect.stringContaining("cannot reach n2, and") },
    { check: "NodeProbes", message: expect.stringContaining("requests to n3 get no reply") },
  ]);
});

test("only the first three nodes are named", () => {
  const nodes = ["e", "d", "c", "b", "a"].map((name) => node(name, "unknown"));
  expect(checkReachability({ version: "a", nodes })[0]?.message).toContain("to a, b, c and other nodes get");
});

test("a proxy that cannot probe is a problem, and one that reaches every node is none", () => {
  expect(checkReachability({ version: "a", nodes: [], problem: "EPERM" })).toMatchObject([{ check: "NodeProbes" }]);
  expect(checkReachability({ version: "a", nodes: [] })).toEqual([]);
});
