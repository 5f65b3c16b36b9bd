// No field is accepted and ignored: each has a scenario that ran on upstream, or is rejected or warned about.
import { expect, test } from "vitest";
import { loadScenarioFiles, readRecording } from "../catalog.ts";
import { coverageOf } from "./field-list.ts";

const scenarios = (await loadScenarioFiles()).flatMap((file) => {
  const recording = readRecording(file);
  return file.scenarios.filter(({ name }) => Object.hasOwn(recording, name));
});

test("no field is left", () => {
  expect(coverageOf(scenarios).left).toEqual([]);
});

test("a field whose scenarios are removed is left", () => {
  const others = scenarios.filter(({ fields = [] }) => !fields.some((path) => path.endsWith(".paused")));
  expect(coverageOf(others).left).toContain("DeploymentSpec.paused");
});

test("a scenario cannot name a field that the schema lacks", () => {
  const misspelled = { name: "a", fields: ["Pod.spec.containers.ttys"], run: () => Promise.resolve() };
  expect(() => coverageOf([misspelled])).toThrow("the schema has no field Pod.spec.containers.ttys");
});
