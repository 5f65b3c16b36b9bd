// Tests that validation of a Job's pod failure policy matches upstream's, including the messages.
import { expect, it } from "vitest";
import type { JobSpec, PodFailurePolicyRule } from "../../../gen/batch-v1.ts";
import { validateJobSpec } from "./validation.ts";
import { defaultTemplate } from "../../core/pod/defaults.ts";
import { Problems } from "../../../validation/problems.ts";

/** What is wrong with a job that has this one rule. */
function problemsOf(rule: PodFailurePolicyRule, more: Partial<JobSpec> = {}): readonly string[] {
  const problems = new Problems("spec");
  const template = { spec: { restartPolicy: "Never", containers: [{ name: "main", image: "main:1" }] } };
  defaultTemplate(template);
  validateJobSpec({ template, podFailurePolicy: { rules: [rule] }, ...more } as JobSpec, problems);
  return problems.found.map(
    ({ field, message }) => `${field.replace("spec.podFailurePolicy.rules[0].", "")}: ${message}`,
  );
}

const onExitCodes = { operator: "In", values: [1, 2] };

it("takes a rule about exit codes and one about conditions", () => {
  expect(problemsOf({ action: "FailJob", onExitCodes: { ...onExitCodes, containerName: "main" } })).toEqual([]);
  const onPodConditions = [{ type: "DisruptionTarget", status: "True" }];
  expect(problemsOf({ action: "Ignore", onPodConditions })).toEqual([]);
});

it("refuses rules that fit nothing or say two things", () => {
  expect(problemsOf({ action: "Count" })).toEqual([expect.stringContaining("one of OnExitCodes and OnPodConditions")]);
  const onPodConditions = [{ type: "Ready", status: "Maybe" }];
  expect(problemsOf({ action: "Count", onExitCodes, onPodConditions })).toEqual([
    expect.stringContaining("onPodConditions[0].status: Unsupported value"),
    expect.stringContaining("both OnExitCodes and OnPodConditions"),
  ]);
});

it("refuses exit codes that can never be meant", () => {
  const codes = (values: readonly number[], containerName?: string): readonly string[] =>
    problemsOf({ action: "Count", onExitCodes: { operator: "In", values, containerName } });
  expect(codes([])).toEqual([expect.stringContaining("at least one value is required")]);
  expect(codes([0])).toEqual(["onExitCodes.values[0]: Invalid value: 0: must not be 0 for the In operator"]);
  expect(codes([2, 1])).toEqual([expect.stringContaining("must be ordered")]);
  expect(codes([2, 2])).toEqual(["onExitCodes.values[1]: Duplicate value: 2"]);
  expect(codes([1], "other")).toEqual([expect.stringContaining("must be one of the container or initContainer names")]);
});

it("gives up an index only where indexes fail by themselves, and replaces no pod before it ended", () => {
  expect(problemsOf({ action: "FailIndex", onExitCodes })).toEqual([
    'action: Invalid value: "FailIndex": requires the backoffLimitPerIndex to be set',
  ]);
  expect(
    problemsOf(
      { action: "FailIndex", onExitCodes },
      { backoffLimitPerIndex: 1, completionMode: "Indexed", completions: 1 },
    ),
  ).toEqual([]);
  expect(problemsOf({ action: "Count", onExitCodes }, { podReplacementPolicy: "TerminatingOrFailed" })).toEqual([
    'spec.podReplacementPolicy: Unsupported value: "TerminatingOrFailed": supported values: "Failed"',
  ]);
});
