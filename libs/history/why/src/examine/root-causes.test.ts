// Tests how findings become the blocks of a report, and how many small reads become few requests.
import type { Finding, Read } from "@keelson/findings";
import { builtinRef, type Change, displayName } from "@keelson/history";
import { expect, test } from "vitest";
import { causedBy } from "../diagnosis/verdict.ts";
import { combineReads } from "./combine-reads.ts";
import { chainsOf, rootCausesOf } from "./root-causes.ts";

const refOf = (id: string) => builtinRef(id.split("/")[0] ?? "", "shop", id.split("/")[1] ?? "");

/** Each entry is an object, the objects whose findings it follows from, and further fields. */
function findingsOf(...entries: readonly (readonly [string, readonly string[], Partial<Finding>?])[]): Finding[] {
  return entries.map(([id, causes, more]) => ({
    ...{ id, ref: refOf(id), owner: refOf(id), object: displayName(refOf(id)), causes },
    effects: entries.filter((other) => other[1].includes(id)).map(([other]) => other),
    ...{ reason: "NotFound", severity: "failing", summary: "fails", detail: "", field: undefined, evidence: [] },
    ...{ facts: {}, isInferred: false, similar: 0, sinceMs: undefined, next: "", ...more },
  }));
}

const web = refOf("deployments.apps/web");

test("nodes in the same state are one problem, and a workload stands for its pods", () => {
  const cordoned = { severity: "intended", summary: "is cordoned" } as const;
  const findings = findingsOf(
    ["nodes/a", [], cordoned],
    ["nodes/b", [], cordoned],
    ["nodes/idle", [], cordoned],
    ["pods/web-1", ["nodes/a", "nodes/b"], { owner: web }],
    ["deployments.apps/web", ["pods/web-1"]],
    ["services/web", ["pods/web-1"]],
  );
  expect(rootCausesOf(chainsOf(findings), [])).toMatchObject([
    {
      title: "node/a is cordoned",
      alike: [{ name: "b" }],
      symptom: { object: "pod/web-1" },
      breaks: [{ object: "deployment/web" }, { object: "service/web" }],
    },
  ]);
});

test("roots are merged only if the same change is proved to be behind them", () => {
  const chains = chainsOf(findingsOf(["pods/web-1", [], { owner: web, similar: 2 }], ["pods/b", []], ["pods/c", []]));
  const verdict = (revision: number) => causedBy({ revision } as Change, { kind: "scheduler", text: "" });
  expect(rootCausesOf(chains, [verdict(7), verdict(8), verdict(7)])).toMatchObject([
    { title: "deployment/web: each of 3 pods fails", alike: [{ name: "c" }] },
    { title: "pod/b fails", alike: [] },
  ]);
  expect(rootCausesOf(chains, [])).toHaveLength(3);
});

test.each([
  ["a few gets stay", 2, 1, [], 2],
  ["many gets become a list of the namespace", 50, 1, [], 1],
  ["many namespaces become a list of all", 50, 25, [], 1],
  ["a list of all that failed leaves the namespaces' reads", 50, 25, [""], 50],
  ["a list of the namespace that failed leaves the gets", 50, 1, ["n0"], 50],
])("%s", (_, count, namespaces, failed: readonly string[], expected) => {
  const reads = Array.from({ length: count }, (_none, index) =>
    builtinRef("secrets", `n${index % namespaces}`, `s${index}`),
  );
  expect(combineReads(reads, ({ namespace }: Read) => failed.includes(namespace))).toHaveLength(expected);
});

test("objects with the same long message are one problem, and so are those of one kind with equal findings", () => {
  const countWith = (...details: readonly string[]): number => {
    const findings = findingsOf(
      ...details.map(
        (detail, index) => [`widgets.example.com/w${index}`, [], { reason: "ConditionUnmet", detail }] as const,
      ),
    );
    return rootCausesOf(chainsOf(findings), []).length;
  };
  const long = "the node is not ready, ".repeat(4);
  expect(countWith(long, long, long)).toBe(1);
  expect(countWith(`${long}a`, `${long}a`, `${long}b`)).toBe(2);
  expect(countWith("timeout", "timeout")).toBe(1);
  expect(countWith("no disk for w0", "no disk for w1", "no disk for w1")).toBe(2);
  expect(countWith("timeout", "refused")).toBe(2);
});
