// Tests that each recent repair of a store member becomes one Event, however many servers ask.
import { createVirtualClock } from "@keelson/sim";
import { expect, it } from "vitest";
import { createTestServer } from "../testing/test-server.ts";
import { recordStoreRepairs } from "./store-repair-events.ts";

it("a recent repair is recorded once, and an old one is not", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const test = await createTestServer(clock, []);
  const repairs = [
    { member: "cp-1", kind: "value", cause: "long ago", atMs: clock.wallMs() - 7_200_000 },
    { member: "cp-2", kind: "database", cause: "data/data.mdb is damaged", atMs: clock.wallMs() },
  ];
  const parts = { ...test.server, store: { repairs: () => Promise.resolve(repairs) } };
  const scope = test.server.world.scope.child("repairs");
  for (const server of ["one", "another"]) scope.run(server, () => recordStoreRepairs(parts, scope));
  await clock.advance(40_000);
  await scope.stop();
  const list = await test.send({ path: "/api/v1/namespaces/kube-system/events" });
  expect(list.json()["items"]).toMatchObject([
    {
      type: "Warning",
      reason: "StoreMemberRepaired",
      message: "The store member cp-2 has rebuilt its database: data/data.mdb is damaged",
    },
  ]);
});
