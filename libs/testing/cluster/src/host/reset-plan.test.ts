// A reset's writes lead to the tagged state, by changes that a watcher could also see without a reset.
import { expect, test } from "vitest";
import { createPrng, type Prng, text, utf8 } from "@keelson/base";
import { holdsPrefix } from "@keelson/wire";
import { planReset, type State } from "./reset-plan.ts";

const stateOf = (objects: Readonly<Record<string, unknown>>): State =>
  new Map(
    Object.entries(objects).map(([key, object], index) => [
      key,
      { value: utf8(JSON.stringify(object)), createRevision: index + 2, modRevision: index + 100 },
    ]),
  );

const stepsOf = (present: State, tagged: State): string[][] =>
  planReset(present, tagged).map((stage) =>
    stage.map(
      ({ key, value, replaces }) => `${value === undefined ? "delete" : replaces === 0 ? "create" : "update"} ${key}`,
    ),
  );

const [namespace, definition] = [
  "/registry/namespaces/n",
  "/registry/apiextensions.k8s.io/customresourcedefinitions/d",
];

test("namespaces and definitions go after their objects and come before them, and owners go first", () => {
  const full = stateOf({ [namespace]: {}, [definition]: {}, "/registry/x/n/owner": {}, "/registry/x/n/child": {} });
  expect(stepsOf(full, new Map())).toEqual([
    ["delete /registry/x/n/owner", "delete /registry/x/n/child"],
    [`delete ${namespace}`, `delete ${definition}`],
  ]);
  expect(stepsOf(new Map(), full)).toEqual([
    [`create ${namespace}`, `create ${definition}`],
    ["create /registry/x/n/owner", "create /registry/x/n/child"],
  ]);
});

test.each([
  ["another UID", { metadata: { uid: "b" } }],
  ["a deletion under way", { metadata: { uid: "a", deletionTimestamp: "2030-01-01T00:00:00Z" } }],
  ["a node", { metadata: { uid: "a" }, spec: { nodeName: "node-1" } }],
  ["a later phase", { metadata: { uid: "a" }, status: { phase: "Succeeded" } }],
  ["unreadable contents", "k8s:enc:aescbc:v1:"],
])("a pod with %s is deleted and created again", (_, present) => {
  const key = "/registry/pods/n/p";
  expect(stepsOf(stateOf({ [key]: present }), stateOf({ [key]: { metadata: { uid: "a" } } }))).toEqual([
    [`delete ${key}`],
    [`create ${key}`],
  ]);
});

test("tags and the API server's address stay", () => {
  const present = stateOf({ [`${holdsPrefix}later`]: {}, "/registry/masterleases/127.0.0.1:1": {} });
  expect(stepsOf(present, stateOf({ [`${holdsPrefix}deleted`]: {} }))).toEqual([]);
});

function randomState(prng: Prng): State {
  const keys = [namespace, definition, "/registry/pods/n/a", "/registry/pods/n/b", "/registry/secrets/n/a"];
  const object = () => ({ metadata: { uid: prng.pick(["a", "b"]) }, data: prng.below(2) });
  return stateOf(Object.fromEntries(keys.filter(() => prng.chance(0.7)).map((key) => [key, object()])));
}

test("from any state the writes apply, change something each, and end in the tagged state", () => {
  const prng = createPrng("reset");
  const valuesOf = (state: State) => new Map([...state].map(([key, { value }]) => [key, text(value)]));
  for (let round = 0; round < 200; round++) {
    const [present, tagged] = [randomState(prng), randomState(prng)];
    const state = new Map(present);
    for (const { key, value, replaces } of planReset(present, tagged).flat()) {
      expect(state.get(key)?.modRevision ?? 0).toBe(replaces);
      if (value === undefined) state.delete(key);
      else state.set(key, { value, createRevision: 0, modRevision: -1 });
    }
    expect(valuesOf(state)).toEqual(valuesOf(tagged));
    expect(planReset(state, tagged)).toEqual([]);
  }
});
