// Proves the health endpoints of a member that does not serve clients yet, and of one that is slow.
import type { StoreNode } from "./member/store-node.ts";
import { silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { createEndpoints } from "./http-endpoints.ts";

function memberThatIs(health: StoreNode["group"]["health"]): StoreNode {
  return {
    group: { health, status: () => ({ leader: 1n, isLearner: false }) },
    barrier: { wait: async () => undefined },
    options: { raft: { memberId: 1n } },
    snapshotProblem: () => undefined,
    overQuota: () => false,
    state: { alarms: [], range: () => ({ ok: true, value: undefined }) },
  } as unknown as StoreNode;
}

test("a member is ready only when clients can connect to it, and lives before", async () => {
  const node = memberThatIs("healthy");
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

test("a slow member fails /health, but no check that would have it restarted or hold up an upgrade", async () => {
  const node = memberThatIs("slow");
  const endpoints = createEndpoints({ node: () => node, serving: () => true, metrics: silentTelemetry.metrics });
  expect(await endpoints("GET", "/health")).toMatchObject({ status: 503, body: '{"health":"false","reason":"SLOW"}' });
  for (const path of ["/health?exclude=SLOW", "/health?serializable=true", "/livez", "/readyz"])
    expect((await endpoints("GET", path)).status, path).toBe(200);
});
