// Tests that only metadata.managedFields is removed, wherever it appears and whatever the surrounding strings contain.
import { expect, it } from "vitest";
import { podsWithoutOwners, withoutOwners } from "./managed-fields.ts";

const managedFields = [
  { manager: 'a "quoted" ]}, name', fieldsV1: { "f:spec": { 'k:{"name":"c"}': {}, "v:]\\": {} } } },
  { manager: "b", fieldsV1: {} },
];
const tricky = { note: '"managedFields":[1],', end: "\\", empty: "", list: [{ managedFields: [1] }, []] };

it.each([
  ["last", { name: "a", labels: tricky, managedFields }],
  ["first", { managedFields, name: "a", annotations: tricky }],
  ["alone", { managedFields }],
  ["between", { generation: 3, managedFields, deletionTimestamp: null, finalizers: ["x"] }],
  ["empty", { name: "a", managedFields: [] }],
  ["missing", { name: "a", annotations: tricky }],
  ["missing from empty metadata", {}],
])("%s", (_where, metadata) => {
  const rest = { spec: { template: { metadata: { managedFields } }, ...tricky } };
  const json = JSON.stringify({ kind: "Pod", apiVersion: "v1", metadata, ...rest });
  const { managedFields: _gone, ...left } = metadata as { readonly managedFields?: unknown };
  const wanted = { kind: "Pod", apiVersion: "v1", metadata: left, ...rest };
  expect(JSON.parse(withoutOwners(json))).toEqual(wanted);
  const event = `{"type":"ADDED","object":${json},"traceparent":"x"}`;
  expect(JSON.parse(withoutOwners(event))).toEqual({ type: "ADDED", object: wanted, traceparent: "x" });
});

it("a list of pods loses those of every item, and keeps the strings that look like them", () => {
  const annotations = { a: ',"managedFields":[1],', 'b,"managedFields': "[", c: "\\" };
  const listWith = (owners: object) => ({
    kind: "PodList",
    items: [
      { metadata: { name: "a", annotations, ...owners }, spec: {} },
      { metadata: { name: "b" } },
      { metadata: { name: "c", ...owners, annotations } },
    ],
  });
  expect(podsWithoutOwners(JSON.stringify(listWith({ managedFields })))).toBe(JSON.stringify(listWith({})));
});

it("what begins otherwise stays as it is", () => {
  for (const json of [
    "",
    "{}",
    "null",
    '{"metadata":{"managedFields":[]}}',
    '{"kind":"Pod","apiVersion":"v1","metadata":{"a',
  ])
    expect(withoutOwners(json)).toBe(json);
});
