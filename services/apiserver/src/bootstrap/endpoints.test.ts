// Tests that the endpoints of the `kubernetes` Service are updated when API servers stop or crash.
import type { EndpointSlice } from "@keelson/api";
import { utf8 } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import { expect, it, vi } from "vitest";
import { createTestServer } from "../testing/test-server.ts";
import { startEndpointReconciler } from "./endpoints.ts";

const otherKey = "/registry/masterleases/127.0.0.1:7000";

async function start() {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const test = await createTestServer(clock, ["--secure-port=6443"]);
  const other = await test.store.create(otherKey, utf8("{}"));
  const kept = startEndpointReconciler(test.server, test.server.world.scope);
  const ports = async (): Promise<readonly unknown[]> => {
    const list = await test.send({ path: "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices" });
    return (list.json()["items"] as EndpointSlice[]).map((slice) => slice.ports?.[0]?.port);
  };
  const withdraw = (): Promise<unknown> => Promise.all([kept.withdraw(), clock.advance(10_000)]);
  await clock.advance(100);
  expect(await ports()).toEqual([6443, 7000]);
  return { clock, ports, withdraw, loseOther: () => test.store.delete(otherKey, other.revision) };
}

it("a server that stops takes itself out", async () => {
  const { ports, withdraw } = await start();
  await withdraw();
  expect(await ports()).toEqual([7000]);
});

it("a server whose lease has expired is taken out, and the last one stays", async () => {
  const { clock, ports, withdraw, loseOther } = await start();
  await loseOther();
  await clock.advance(2_000);
  expect(await ports()).toEqual([6443]);
  await withdraw();
  expect(await ports()).toEqual([6443]);
});

it("the lease is renewed while writes and renewals take longer than it lasts", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const test = await createTestServer(clock, ["--secure-port=6443"]);
  const { store, world } = test.server;
  let renewals = 0;
  const slow: typeof store = {
    ...store,
    create: (...args) => world.scope.sleep(20_000).then(() => store.create(...args)),
    renewLease: (id) => {
      renewals++;
      return world.scope.sleep(20_000).then(() => store.renewLease(id));
    },
  };
  startEndpointReconciler({ ...test.server, store: slow }, world.scope);
  await clock.advance(19_000);
  expect(renewals).toBe(10);
});

it("the store is not read while nothing changes", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const test = await createTestServer(clock, ["--secure-port=6443"]);
  const { store, world } = test.server;
  const range = vi.fn<typeof store.range>((...args) => store.range(...args));
  startEndpointReconciler({ ...test.server, store: { ...store, range } }, world.scope);
  await clock.advance(5_000);
  range.mockClear();
  await clock.advance(20_000);
  expect(range).not.toHaveBeenCalled();
  await test.store.create(otherKey, utf8("{}"));
  await clock.advance(2_000);
  expect(range).toHaveBeenCalled();
});
