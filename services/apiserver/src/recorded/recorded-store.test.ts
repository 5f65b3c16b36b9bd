// Proves that the store over an export takes the ends of a range as etcd does.
import { text, utf8 } from "@keelson/base";
import { builtinRef } from "@keelson/history";
import { expect, test } from "vitest";
import { createRecordedStore } from "./recorded-store.ts";

const prefix = "/registry/configmaps/shop/";
const objects = ["a", "b", "c"].map((name) => ({
  ref: builtinRef("configmaps", "shop", name),
  object: { metadata: { name } },
}));

test.each([
  { kind: "a key", end: `${prefix}c`, names: ["a", "b"] },
  { kind: "empty", end: "", names: ["a"] },
  { kind: "a zero byte", end: "\0", names: ["a", "b", "c"] },
])("a range whose end is $kind", async ({ end, names }) => {
  const store = createRecordedStore({ revision: 9, objects, records: [] });
  const { entries } = await store.range(utf8(`${prefix}a`), utf8(end));
  expect(entries.map(({ key }) => text(key).slice(prefix.length))).toEqual(names);
});
