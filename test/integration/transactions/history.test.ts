// Proves that the history and undo tell a request's own object from what the API server changed with it.
import type { Change, Shown } from "@keelson/history";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { askHistory, undo } from "../../../services/apiserver/src/testing/history-client.ts";
import {
  core,
  create,
  read,
  startServer,
  test,
  userWith,
  write,
} from "../../../services/apiserver/src/testing/undo-fixture.ts";

const service = `${core("services")}/s`;
let creation: number;

beforeEach(async () => {
  await startServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
  await create(core("resourcequotas"), "q", { spec: { hard: { services: "5" } } });
  creation = await create(core("services"), "s", { spec: { type: "NodePort", ports: [{ port: 80 }] } });
});

const objectsOf = (changes: readonly Change[]): string[] => changes.map(({ object }) => object);

it("undo takes back only the user's object", async () => {
  const plan = await undo(test, `revision=${creation}`, "undo");
  expect([objectsOf(plan.changes), plan.steps.length]).toEqual([["service/s"], 1]);
  expect((await test.send({ path: service })).code).toBe(404);
});

it("undo brings a deleted Service back with its address and port", async () => {
  const { spec } = await read(service);
  await undo(test, `revision=${await write("DELETE", service)}`, "undo");
  expect((await read(service)).spec).toEqual(spec);
});

it("a reader of the quota sees its change, and nothing of the request's user or object", async () => {
  const reader = await userWith(["resourcequotas"]);
  const second = await create(core("services"), "second", { spec: { ports: [{ port: 80 }] } });
  const shown = await askHistory<Shown>(test, `changes/${second}`, reader);
  expect(shown.change.object).toBe("resourcequota/q");
  expect(JSON.stringify(shown)).not.toMatch(/"ada"|service\/s/);
});

it("the API server's own writes have a time", () => {
  expect(test.store.causes.filter((cause) => (cause as { at?: number } | undefined)?.at === undefined)).toEqual([]);
});
