// Proves that the comparison finds every difference, and that scenarios, recordings and listed differences belong together.
import { expect, test } from "vitest";
import { loadScenarioFiles, readRecording } from "./catalog.ts";
import { masked } from "./harness/masks.ts";
import { differences, intendedIn, judge } from "./verdict.ts";

test.each([
  [{ a: [1] }, { a: [1] }, {}, "equal"],
  [{ a: [1] }, { a: [2] }, {}, "different"],
  [{ a: 1, b: null }, { a: 1 }, {}, "different"],
  [{ a: 1 }, { a: 1, b: null }, {}, "different"],
  [{ a: 1 }, { a: 2 }, { a: 2 }, "known"],
  [{ a: 1 }, { a: 3 }, { a: 2 }, "different"],
  [{ a: 1 }, { a: 1 }, { a: 1 }, "different"],
  [{ a: 1 }, { a: 1 }, { b: 1 }, "different"],
  [{ a: 1, b: 1 }, { a: 2, b: 2 }, { a: 2 }, "different"],
])("upstream %j, Keelson %j, listed %j: %s", (upstream, keelson, listed, kind) => {
  const intended = intendedIn("s", [{ reason: "", observed: { s: listed } }]);
  expect(judge({ upstream, keelson, intended }).kind).toBe(kind);
});

test("masks hide what is allocated or generated, and nothing else", () => {
  const varying = "web-7d9c5b8f6d-x2k4z 10.244.2.7 10.96.3.4 172.30.0.12 2026-01-02T03:04:05.678Z";
  expect(masked(varying)).toBe("web-<hash>-<random> <pod-ip> <cluster-ip> <node-ip> <time>");
  const fixed = "db-0 node-1 read-only to-https 10.96.0.10 127.0.0.1 192.0.2.1 Error 137";
  expect(masked(fixed)).toBe(fixed);
});

test(
  "every scenario has its own name and a recording, and every listed difference a recorded observation",
  { timeout: 120_000 },
  async () => {
    const files = await loadScenarioFiles();
    const names = files.flatMap(({ scenarios }) => scenarios.map(({ name }) => name));
    const recorded = new Map(files.flatMap((file) => Object.entries(readRecording(file))));
    expect([...recorded.keys()].toSorted()).toEqual(names.toSorted());
    const listed = Object.values(differences)
      .flat()
      .flatMap(({ observed }) => Object.entries(observed))
      .flatMap(([scenario, values]) => Object.keys(values).map((name) => [scenario, name] as const));
    expect(listed.filter(([scenario, name]) => !Object.hasOwn(recorded.get(scenario) ?? {}, name))).toEqual([]);
  },
);
