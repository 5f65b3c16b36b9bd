// Proves how the variable chooses components, and that Keelson's additions to upstream are off unless asked for.
import { expect, it } from "vitest";
import { choiceVariable, parseChoice } from "./choice.ts";
import { parseEnvtestConfig } from "./config.ts";

it.each([undefined, "", " ", "none", "False", "0"])("%j runs nothing", (text) => {
  expect(parseChoice(text)).toEqual({ ok: true, components: undefined });
});

it.each([
  ["all", ["*"], true, 1],
  ["TRUE", ["*"], true, 1],
  ["all, nodes=3\r\n", ["*"], true, 3],
  ["all,-scheduler,-nodes,-job", ["*", "-job"], false, 0],
  ["all,-controllers", [], true, 1],
  ["controllers", ["*"], false, 0],
  ["garbage-collector,namespace", ["garbage-collector", "namespace"], false, 0],
  ["scheduler,nodes", [], true, 1],
])("%j", (text, controllers, hasScheduler, nodes) => {
  expect(parseChoice(text)).toEqual({ ok: true, components: { controllers, hasScheduler, nodes } });
});

it.each(["nodes=many", "nodes=", "-scheduler"])("%j is rejected", (text) => {
  expect(parseChoice(text)).toEqual({ ok: false, problem: expect.stringContaining(choiceVariable) });
});

function additions(flags: readonly string[], choice = ""): readonly unknown[] {
  const parsed = parseEnvtestConfig(["--etcd-servers=a", "--cert-dir=d", ...flags], { [choiceVariable]: choice });
  if (!parsed.ok) return parsed.problems;
  const { admission, runtimeConfig, leavesStorageClasses } = parsed.config.apiserver;
  return [admission.plugins.has("NodeRestriction"), runtimeConfig.get("metrics.k8s.io/v1beta1"), !leavesStorageClasses];
}

it("NodeRestriction, the Metrics API and the default StorageClass are there only on request", () => {
  expect(additions([])).toEqual([false, false, false]);
  const flags = ["--enable-admission-plugins=NodeRestriction", "--runtime-config=metrics.k8s.io/v1beta1"];
  expect(additions(flags, "all")).toEqual([true, true, true]);
});
