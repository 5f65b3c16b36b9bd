// Options that cannot have their effect are rejected by name.
import { expect, test } from "vitest";
import { settingsOf } from "./settings.ts";

test("without controllers there are no nodes", () => {
  expect([settingsOf({}).nodes, settingsOf({ controllers: false }).nodes]).toEqual([1, 0]);
});

test.each([
  [{ controllers: false, nodes: 1 }, "simulated nodes need the controllers"],
  [{ nodes: 1_001 }, "from 0 to 1000"],
  [{ apiserverArgs: ["--etcd-compaction-interval=1m"] }, "--etcd-compaction-interval cannot be changed"],
  [{ apiserverArgs: ["-secure-port", "6443"] }, "--secure-port cannot be changed"],
])("%j is rejected", (options, message) => {
  expect(() => settingsOf(options)).toThrow(message);
});
