// Proves that the comparison ignores what varies without faults or only records the way to a state, and nothing else.
import type { JsonObject } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import { builtinRef, type StoredObject } from "@keelson/history";
import { expect, test } from "vitest";
import { differencesFrom, replacements } from "./differences.ts";
import { learn } from "./expectation.ts";
import { isCompared } from "./fields.ts";
import { parseIgnoreRule } from "./ignore.ts";
import { type Entries, entryOf, idOf, type Snapshot, snapshotOf } from "./snapshot.ts";

const uid = (number: number): string => `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;
const deleted = uid(999);

function stored(resource: string, name: string, rest: JsonObject = {}): StoredObject {
  return {
    ref: builtinRef(resource, "default", name),
    object: { ...rest, metadata: { name, ...(rest["metadata"] as JsonObject) } },
  };
}

function entries(objects: readonly StoredObject[]): Entries {
  return new Map(objects.filter(isCompared).map((one) => [idOf(one.ref), entryOf(one)]));
}

function snapshot(objects: readonly StoredObject[], setup: readonly StoredObject[] = []): Snapshot {
  return snapshotOf(entries(objects), { setup: entries(setup), seenUids: new Set([deleted]) });
}

/** Learns from runs 1 to 3. */
function compare(
  undisturbed: (run: number) => readonly StoredObject[],
  disturbed: readonly StoredObject[],
): readonly string[] {
  const expectation = learn([1, 2, 3].map((run) => snapshot(undisturbed(run))));
  return differencesFrom(expectation, snapshot(disturbed)).map(
    ({ object, field, expected, actual }) => `${object} ${field}: ${expected} -> ${actual}`,
  );
}

test("missing and extra objects, and changed, missing and extra fields are differences", () => {
  const expected = [stored("configmaps", "a", { data: { x: "1", y: "2" } }), stored("configmaps", "b")];
  expect(compare(() => expected, expected)).toEqual([]);
  expect(
    compare(() => expected, [stored("configmaps", "a", { data: { x: "3", z: "4" } }), stored("configmaps", "c")]),
  ).toEqual([
    'configmaps default/a data.x: "1" -> "3"',
    'configmaps default/a data.y: "2" -> absent',
    'configmaps default/a data.z: absent -> "4"',
    "configmaps default/b : present -> absent",
    "configmaps default/* : absent -> one object (c)",
  ]);
});

test("objects with random names are counted, and mentions of their names match", () => {
  const withJobs = (...names: readonly string[]): readonly StoredObject[] => [
    ...names.map((name) => stored("jobs.batch", name)),
    stored("configmaps", "last", { data: { job: `see ${names[0]}.` } }),
  ];
  const undisturbed = (run: number): readonly StoredObject[] => withJobs(`backup-x${run}`);
  expect(compare(undisturbed, withJobs("backup-q7"))).toEqual([]);
  expect(compare(undisturbed, withJobs("backup-q7", "backup-z"))).toEqual([
    "jobs.batch default/backup-* : one object (backup-x1) -> 2 objects",
  ]);
});

test("a UID or an address stands for its object, even if all undisturbed runs had the same", () => {
  const state = (own: string, address: string, named = own): readonly StoredObject[] => [
    stored("services", "web", { metadata: { uid: own }, spec: { clusterIPs: [address] } }),
    stored("configmaps", "client", { data: { owner: named, url: `http://${address}:80` } }),
  ];
  const undisturbed = (): readonly StoredObject[] => state(uid(1), "10.0.0.1");
  expect(compare(undisturbed, state(uid(2), "10.0.0.12"))).toEqual([]);
  expect(compare(undisturbed, state(uid(2), "10.0.0.1", deleted))).toEqual([
    'configmaps default/client data.owner: "<UID of services default/web>" -> "<UID of a deleted object>"',
  ]);
});

test("a random value may be anything, but must be there and agree with its copy; a Secret's is never shown", () => {
  const state = (password: string | undefined, copy: string, user = "ada"): readonly StoredObject[] => [
    stored("secrets", "server", {
      data: { user: encodeBase64(utf8(user)), password: password && encodeBase64(utf8(password)) },
    }),
    stored("configmaps", "client", { data: { url: `db://${copy}@host` } }),
  ];
  const undisturbed = (run: number): readonly StoredObject[] => state(`password${run}`, `password${run}`);
  expect(compare(undisturbed, state("something", "something"))).toEqual([]);
  expect(compare(undisturbed, state("something", "different"))).toEqual([
    "configmaps default/client data.url: the value of data.password in secrets default/server -> another value",
  ]);
  expect(compare(undisturbed, state(undefined, "different", "eve"))).toEqual([
    "secrets default/server data.user: a hidden value -> another value",
    "secrets default/server data.password: some value -> absent",
  ]);
});

test("where fields or objects come and go without faults, others may too, and the stable ones still count", () => {
  const state = (key: string, fixed: string): StoredObject =>
    stored("configmaps", "a", { data: { [key]: "1", fixed } });
  const undisturbed = (run: number): readonly StoredObject[] => [
    state(`k${run}`, "1"),
    ...(run === 2 ? [stored("pods", "rare")] : []),
  ];
  expect(compare(undisturbed, [state("other", "1"), stored("pods", "rare")])).toEqual([]);
  expect(compare(undisturbed, [state("other", "2")])).toEqual(['configmaps default/a data.fixed: "1" -> "2"']);
});

test("the way to a state is not compared, but whether a status has caught up is", () => {
  const state = (generation: number, observedGeneration: number, types: readonly string[]): StoredObject =>
    stored("deployments.apps", "web", {
      metadata: {
        generation,
        finalizers: types,
        annotations: { "deployment.kubernetes.io/revision": String(generation) },
      },
      status: {
        observedGeneration,
        conditions: types.map((type) => ({
          type,
          message: `at ${generation}`,
          lastTransitionTime: `2030-01-0${generation}T00:00:00Z`,
        })),
      },
    });
  const old = stored("replicasets.apps", "web-1", {
    metadata: { ownerReferences: [{ kind: "Deployment", controller: true }] },
    spec: { replicas: 0 },
  });
  const undisturbed = (): readonly StoredObject[] => [state(3, 3, ["A", "B"]), old, stored("events", "web.1")];
  expect(compare(undisturbed, [state(2, 2, ["B", "A"])])).toEqual([]);
  expect(compare(undisturbed, [state(2, 1, ["A", "B"])])).toEqual([
    'deployments.apps default/web status.observedGeneration: "<its generation>" -> "<an older generation>"',
  ]);
  expect(compare(() => [state(3, 1, [])], [state(2, 2, [])])).toEqual([]);
});

test("of an object of the setup, only the changes count, so clusters with different keys compare equal", () => {
  const run = (key: string, entry: JsonObject): Snapshot =>
    snapshot(
      [stored("configmaps", "shared", { data: { key, ...entry } })],
      [stored("configmaps", "shared", { data: { key } })],
    );
  const expectation = learn([run("a", { shop: "1" })]);
  expect(differencesFrom(expectation, run("b", { shop: "1" }))).toEqual([]);
  expect(differencesFrom(expectation, run("b", {}))).toMatchObject([
    { field: "data.shop", actual: "as after the setup" },
  ]);
});

test("a replaced claim is a difference only if the undisturbed runs kept theirs", () => {
  const at = (expected: number, actual: number) => {
    const state = (id: number): Snapshot =>
      snapshot(
        ["persistentvolumeclaims", "services"].map((resource, at) =>
          stored(resource, "data", { metadata: { uid: uid(id + 10 * at) } }),
        ),
      );
    return { expectation: learn([state(expected)]), snapshot: state(actual) };
  };
  expect(replacements(at(1, 5), at(1, 6)).map(({ object }) => object)).toEqual(["persistentvolumeclaims default/data"]);
  expect(replacements(at(1, 5), at(1, 5))).toEqual([]);
  expect(replacements(at(1, 5), at(2, 6))).toEqual([]);
});

test.each([
  ["widgets", true],
  ["Widgets.example.com/blue", true],
  ["*:status", true],
  ["widgets/b*:status.conditions[*].reason", true],
  ["widgets:status.conditions", true],
  ["widget", false],
  ["widgets/red", false],
  ["widgets:status.cond", false],
  ["widgets:spec", false],
  ["widgets/", undefined],
  [":status", undefined],
])("--ignore %s: %s", (rule, isIgnored) => {
  const difference = {
    object: "widgets.example.com shop/blue",
    field: "status.conditions[Ready].reason",
    expected: "",
    actual: "",
  };
  expect(parseIgnoreRule(rule)?.(difference)).toBe(isIgnored);
});
