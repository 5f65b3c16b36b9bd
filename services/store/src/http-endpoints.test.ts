// Proves the health endpoints of a member that has started but does not serve clients yet.
import type { StoreNode } from "./member/store-node.ts";
import { silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { createEndpoints } from "./http-endpoints.ts";

test("a member is ready only when clients can connect to it, and lives before", async () => {
  const node = {
    group: { status: () => ({ leader: 1n, isLearner: false }) },
    barrier: { wait: async () => undefined },
    options: { raft: { memberId: 1n } },
    snapshotProblem: () => undefined,
    overQuota: () => false,
    state: { alarms: [], range: () => ({ ok: true, value: undefined }) },
  } as unknown as StoreNode;
  let serving = false;
  const endpoints = createEndpoints({
    node: () => node,
    serving: () => serving,
    metrics: silentTelemetry.metrics,
  });
  const answers = async () =>
    Promise.all(["/livez", "/readyz", "/health"].map(async (path) => (await endpoints("GET", path)).status));
  expect(await answers()).toEqual([200, 503, 503]);
  serving = true;
  expect(await answers()).toEqual([200, 200, 200]);
});
