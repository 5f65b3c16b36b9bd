// Proves that a control plane counts as isolated only while another one reaches more nodes, and not for a node that is lost.
import type { Report, ReportedNode } from "@keelson/reachability";
import { expect, test } from "vitest";
import { Isolation } from "./isolation.ts";

const worker: ReportedNode = { name: "worker-1", verdict: "unreachable", addresses: [], isAnnounced: true };
const reportOf = (...nodes: readonly ReportedNode[]): Report => ({ version: "1", nodes });
const doubted = reportOf({ ...worker, isUnconfirmed: true });

test.for<[string, Report, readonly (readonly string[])[], number, boolean]>([
  ["only this machine misses a node", doubted, [["worker-1"], []], 3, true],
  ["it has only just begun to", doubted, [[]], 2, false],
  ["all control planes miss it", doubted, [["worker-1"], ["worker-1"]], 3, false],
  ["the node is lost, and another proxy has just started", reportOf(worker), [[]], 3, false],
  ["no other control plane is fit", doubted, [], 3, false],
])("%s", async ([, own, others, looks, isIsolated]) => {
  const isolation = new Isolation({
    ownReport: () => Promise.resolve(own),
    missedByOthers: () => Promise.resolve(others),
  });
  for (let i = 0; i < looks; i++) await isolation.look();
  expect(isolation.cause !== undefined).toBe(isIsolated);
});
