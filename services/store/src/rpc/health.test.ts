// Proves that a watcher of gRPC's health service hears of each change of the member's health, once.
import type { RpcCallContext, RpcSink, StreamHandler } from "@keelson/ports";
import type { RaftGroup } from "@keelson/replication";
import { healthpb } from "@keelson/wire";
import { expect, test, vi } from "vitest";
import { healthService } from "./health.ts";
import { StopSignal } from "./stop-signal.ts";

const { SERVING, NOT_SERVING } = healthpb.ServingStatus;

test("a watch follows the member's health until it stops", async () => {
  const callbacks = new Set<(health: RaftGroup["health"]) => void>();
  const group: { health: RaftGroup["health"]; onHealth: RaftGroup["onHealth"] } = {
    health: "healthy",
    onHealth: (callback) => {
      callbacks.add(callback);
      return () => callbacks.delete(callback);
    },
  };
  const stop = new StopSignal();
  const watch = healthService(group, stop).find(({ kind }) => kind === "stream")?.handler as unknown as StreamHandler<
    unknown,
    unknown
  >;
  const sent: unknown[] = [];
  const requests = (async function* () {
    yield await Promise.resolve({ service: "" });
  })();
  const sink = { send: (response: unknown) => sent.push(response) > 0 } as RpcSink<unknown>;
  const ended = watch(requests, sink, { onCancel: () => {} } as unknown as RpcCallContext);
  await vi.waitFor(() => expect(callbacks.size).toBe(1));
  for (const health of ["slow", "leaderless", "healthy"] as const) {
    group.health = health;
    for (const callback of callbacks) callback(health);
  }
  stop.stop();
  await ended;
  expect(sent).toEqual([SERVING, NOT_SERVING, SERVING, NOT_SERVING].map((status) => ({ status })));
  expect(callbacks.size).toBe(0);
});
