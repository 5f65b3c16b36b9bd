// Validation that is newer than a stored object does not trap it, and an update still cannot add a mistake.
import { must } from "@keelson/base";
import { expect, it } from "vitest";
import { conform } from "../decode/conform.ts";
import { builtinKinds } from "../kinds/builtin-kinds.ts";
import { isStored } from "../kinds/kind.ts";
import { validationProblemsMax } from "../limits.ts";
import type { JsonObject } from "../object/json.ts";
import type { KubeObject } from "../object/kube-object.ts";
import { strategyOf } from "./strategies.ts";

const kindOf = (name: string) =>
  must(
    builtinKinds.all.find(({ kind }) => kind === name),
    name,
  );

function fieldsRejected(stored: KubeObject, wanted: KubeObject, subresource = ""): readonly string[] {
  const strategy = strategyOf(kindOf(stored.kind ?? ""));
  const updated = strategy.prepareForUpdate(strategy.defaults(wanted), stored, subresource);
  return strategy.validateUpdate(updated, stored, subresource).map(({ field }) => field);
}

function deploymentWith(...ports: readonly number[]): KubeObject {
  const labels = { app: "web" };
  const containers = [{ name: "web", image: "web:1", ports: ports.map((containerPort) => ({ containerPort })) }];
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } };
  const metadata = { name: "web", namespace: "default" };
  return strategyOf(kindOf("Deployment")).defaults({ kind: "Deployment", metadata, spec });
}

const portField = (index: number): string => `spec.template.spec.containers[0].ports[${index}].containerPort`;

it("an invalid field may stay, move in its list, or be fixed", () => {
  const stored = deploymentWith(70_000);
  expect(strategyOf(kindOf("Deployment")).validateCreate(stored)).toMatchObject([{ field: portField(0) }]);
  expect(fieldsRejected(stored, deploymentWith(70_000, 80))).toEqual([]);
  expect(fieldsRejected(stored, deploymentWith(80, 70_000))).toEqual([]);
  expect(fieldsRejected(stored, deploymentWith(80))).toEqual([]);
});

it("an invalid field may not be repeated, or changed to another invalid value", () => {
  const stored = deploymentWith(70_000);
  expect(fieldsRejected(stored, deploymentWith(70_001))).toEqual([portField(0)]);
  expect(fieldsRejected(stored, deploymentWith(70_000, 70_000))).toEqual([portField(1)]);
});

it("a new mistake is found behind more old ones than a response lists", () => {
  const ports = Array.from({ length: validationProblemsMax + 1 }, (_, index) => 70_000 + index);
  expect(fieldsRejected(deploymentWith(...ports), deploymentWith(...ports, -1))).toEqual([portField(ports.length)]);
});

it("immutable fields of an invalid object stay immutable", () => {
  const stored = deploymentWith(70_000);
  const selector = { matchExpressions: [{ key: "app", operator: "Exists" }] };
  const wanted = { ...stored, spec: { ...(stored["spec"] as object), selector } };
  expect(fieldsRejected(stored, wanted)).toEqual(["spec.selector"]);
});

it("a default that is newer than the stored object is not a change of an immutable field", () => {
  const spec = { containers: [{ name: "web", image: "web:1" }] };
  const stored = { kind: "Pod", metadata: { name: "web", namespace: "default" }, spec };
  expect(fieldsRejected(stored, stored)).toEqual([]);
});

const updatable = builtinKinds.all.filter((kind) => isStored(kind) && kind.verbs.includes("update"));

it.each(updatable)("an invalid $kind can be labelled and lose its finalizers, but not gain a bad label", (kind) => {
  const strategy = strategyOf(kind);
  const metadata = { name: "x", labels: { "not a key": "1" }, finalizers: ["example.com/hold"] };
  const shaped = shape({ metadata }, kind.definition);
  const stored = strategy.prepareForCreate(strategy.defaults(shaped));
  const problemsWith = (labels: Record<string, string>): readonly string[] => {
    const wanted = { ...stored, metadata: { name: "x", labels: { ...stored.metadata.labels, ...labels } } };
    return strategy.validateUpdate(strategy.prepareForUpdate(wanted, stored, ""), stored, "").map(({ field }) => field);
  };
  expect(strategy.validateCreate(stored)).not.toEqual([]);
  expect(problemsWith({ tier: "1" })).toEqual([]);
  expect(problemsWith({ "nor this": "1" })).toContain("metadata.labels");
  expect(strategy.validateUpdate(stored, stored, "status")).toEqual([]);
});

function shape(body: JsonObject, definition: string | undefined): KubeObject {
  const conformed = conform(body, must(definition, "a built-in kind"));
  if (!conformed.ok) throw new Error(conformed.message);
  return conformed.value as KubeObject;
}
