// Proves each rule of the judge with the smallest log that breaks it, beside a similar one that does not.
import { type JsonObject, textAt } from "@keelson/api";
import { expect, test } from "vitest";
import type { Effect, LedgerChange, LedgerRequest } from "./contract.ts";
import { judgeLog } from "./judge.ts";
import { createWorkload, type WorkloadName } from "./workloads/catalogue.ts";

/** The request, `RESOURCE/NAME` and the new object. The first step has revision 1. */
type Step = readonly [request: string, key: string, object?: JsonObject];

/** The request `own` is the one under test. Those whose IDs begin with `other` have an unknown outcome. */
function rulesBrokenBy(workload: WorkloadName, steps: readonly Step[], own: Partial<LedgerRequest> = {}): string[] {
  const changes = steps.map(([request, key, object], i): LedgerChange => {
    const [resource = "", name = ""] = key.split("/");
    return { revision: i + 1, resource, name, request, object };
  });
  const unknown = {
    workload,
    what: "a write",
    resource: "configmaps",
    effect: { kind: "write" },
    outcome: "unknown",
    status: 0,
    response: {},
    knownRevision: 0,
    sentMs: 0,
    endedMs: 0,
  } as const;
  const others = steps.filter(([id]) => id.startsWith("other")).map(([id]) => ({ ...unknown, id }));
  const requests = [...others, { ...unknown, id: "own", ...own }];
  const workloads = new Map([[workload, createWorkload(workload, {})]]);
  return judgeLog({ requests, changes, workloads }).map(({ rule }) => rule);
}

const key = "configmaps/reused";
const red = { metadata: { uid: "1" }, colour: "red" };
const blue = { metadata: { uid: "2" }, colour: "blue" };
const isRed = (object: JsonObject): boolean => textAt(object, "colour") === "red";
const acceptedAt = (revision: number): Partial<LedgerRequest> => ({
  outcome: "accepted",
  response: { metadata: { name: "reused", resourceVersion: String(revision) } },
});

test("a success has one effect, a refusal none, and an unknown outcome at most one", () => {
  const write: Step = ["own", key, red];
  const byEffects = (own: Partial<LedgerRequest>): string[] =>
    [[], [write], [write, write]].map((log) => rulesBrokenBy("reused", log, own).join());
  expect(byEffects(acceptedAt(1))).toEqual(["lost", "", "applied-twice"]);
  expect(byEffects(acceptedAt(2))).toEqual(["lost", "wrong-response", "applied-twice"]);
  expect(byEffects({ outcome: "refused" })).toEqual(["", "refused-but-applied", "refused-but-applied"]);
  expect(byEffects({ outcome: "unknown" })).toEqual(["", "", "applied-twice"]);
});

test("a change of a workload's object needs a request", () => {
  expect(rulesBrokenBy("reused", [["", key, red]])).toEqual(["unrequested"]);
  expect(rulesBrokenBy("reused", [["", "configmaps/kube-root-ca.crt", red]])).toEqual([]);
});

test("a success without a change returns a current version that needed none", () => {
  const log: Step[] = [
    ["other-1", key, red],
    ["other-2", key, blue],
  ];
  const effect: Effect = { kind: "set", isSet: isRed };
  expect(rulesBrokenBy("reused", log, { ...acceptedAt(1), effect, knownRevision: 1 })).toEqual([]);
  expect(rulesBrokenBy("reused", log, { ...acceptedAt(1), effect, knownRevision: 2 })).toEqual(["lost"]);
  expect(rulesBrokenBy("reused", log, { ...acceptedAt(2), effect })).toEqual(["lost"]);
});

test("a delete may mark its object first, but leaves the successor alone", () => {
  const own = { outcome: "accepted", effect: { kind: "delete" } } as const;
  const log: Step[] = [
    ["other-1", key, red],
    ["own", key, red],
    ["own", key],
    ["other-2", key, blue],
    ["own", key],
  ];
  expect(rulesBrokenBy("reused", log.slice(0, 2), own)).toEqual(["lost"]);
  expect(rulesBrokenBy("reused", log.slice(0, 4), own)).toEqual([]);
  expect(rulesBrokenBy("reused", log, own)).toEqual(["applied-twice"]);
});

test("a deletecollection deletes what it selects, and returns that", () => {
  const effect: Effect = { kind: "delete-collection", selects: isRed };
  const rules = (deleted: JsonObject, items: JsonObject[]): string[] =>
    rulesBrokenBy(
      "reused",
      [
        ["other", key, deleted],
        ["own", key],
      ],
      { outcome: "accepted", effect, response: { items } },
    );
  expect(rules(red, [red])).toEqual([]);
  expect(rules(blue, [blue])).toEqual(["wrong-object"]);
  expect(rules(red, [])).toEqual(["wrong-response"]);
  expect(rules(red, [red, blue])).toEqual(["lost"]);
});

const service = (clusterIP: string, nodePort: number): JsonObject => ({ spec: { clusterIP, ports: [{ nodePort }] } });
const readyPod = { status: { conditions: [{ type: "Ready", status: "True" }] } };
const crd = "customresourcedefinitions/definitions";

test.each<[WorkloadName, string, Step[]]>([
  [
    "counter",
    "invariant",
    [0, 1, 1].map((count, i) => [`other-${i}`, "configmaps/counter", { data: { count: `${count}` } }]),
  ],
  ["quota", "invariant", [0, 1, 2].map((i) => ["other", `secrets/quota-${i}`, {}])],
  ["services", "invariant", [1, 2, 1].map((port, i) => ["other", `services/services-${i}`, service(`::${i}`, port)])],
  ["services", "invariant", [1, 2, 1].map((ip, i) => ["other", `services/services-${i}`, service(`::${ip}`, i)])],
  [
    "evictions",
    "invariant",
    [
      ["other", "pods/evictions", readyPod],
      ["own", "pods/evictions"],
    ],
  ],
  ["definitions", "invariant", [["other", "definitions/definitions", {}]]],
  [
    "definitions",
    "unrequested",
    [
      ["other", crd, {}],
      ["other", "definitions/definitions", {}],
      ["", "definitions/definitions"],
    ],
  ],
])("%s: the last change breaks the rule %s", (workload, rule, log) => {
  expect(rulesBrokenBy(workload, log.slice(0, -1))).toEqual([]);
  expect(rulesBrokenBy(workload, log)).toEqual([rule]);
});
