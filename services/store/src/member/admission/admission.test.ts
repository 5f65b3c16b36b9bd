// Proves that a member flooded with writes sheds only the flood, with etcd's error, and no lease request.
import { type RpcCallContext, rpcStatus } from "@keelson/ports";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, it } from "vitest";
import { Admission } from "./admission.ts";
import { writeLane } from "./limits.ts";

it("a flood of writes is refused, while leases enter and the writes of others wait their turn", async () => {
  const admission = new Admission({ clock: createVirtualClock(async () => {}), metrics: silentTelemetry.metrics });
  const { writes, leases } = admission;
  const enter = (peer: string) => admission.enter(writes, { peer, cancelled: false } as RpcCallContext, 300);
  const flood = Array.from({ length: writeLane.inFlightMax + writeLane.queuedShared }, (_, i) =>
    enter(`flood-${i % 2}`),
  );
  await expect(enter("flood-0")).rejects.toMatchObject({
    status: rpcStatus.resourceExhausted,
    message: "etcdserver: too many requests",
  });
  expect(leases.tryEnter(300)).toBe(true);
  const other = enter("other");
  for (const ticket of await Promise.all(flood.slice(0, 200))) writes.leave(ticket);
  expect(await other).toMatchObject({ client: "other" });
});
