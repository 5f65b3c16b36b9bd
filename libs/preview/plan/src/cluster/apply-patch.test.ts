// Proves that the patch of a client-side apply deletes what the previous apply had, and keeps what others have set.
import { type JsonObject, mergePatch, strategicMergePatch } from "@keelson/api";
import { expect, test } from "vitest";
import { mergePatchBetween, threeWayPatch } from "./apply-patch.ts";

function applied(previous: JsonObject, live: JsonObject, wanted: JsonObject, definition = "core.v1.PodSpec"): unknown {
  const merged = strategicMergePatch(live, threeWayPatch({ previous, live, wanted }, definition), definition);
  return merged.ok ? merged.value : merged.message;
}

test("list items are merged by their key, in the wanted order", () => {
  const withEnv = (...names: readonly string[]): JsonObject => ({ name: "app", env: names.map((name) => ({ name })) });
  const live = { hostname: "a", priority: 1, containers: [withEnv("A", "B", "C"), { name: "injected" }] };
  expect(
    applied({ hostname: "a", containers: [withEnv("A", "B", "C")] }, live, { containers: [withEnv("C", "D", "A")] }),
  ).toEqual({
    priority: 1,
    containers: [withEnv("C", "D", "A"), { name: "injected" }],
  });
});

test("a union loses the defaults of its former member", () => {
  const live = { strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: "25%" } } };
  const wanted = { strategy: { type: "Recreate" } };
  expect(applied({}, live, wanted, "apps.v1.DeploymentSpec")).toEqual(wanted);
});

test("a port that is there for two protocols is left alone", () => {
  const spec = { ports: ["TCP", "UDP"].map((protocol) => ({ port: 53, protocol })) };
  expect(threeWayPatch({ previous: spec, live: spec, wanted: spec }, "core.v1.ServiceSpec")).toEqual({});
});

test("a merge patch turns one object into the other", () => {
  const [before, after] = [{ a: { b: 1, c: [1] }, d: 1 }, { a: { c: [2], constructor: "x" } }];
  expect(mergePatch(before, mergePatchBetween(before, after))).toEqual(after);
});

test("53/TCP before 53/UDP takes its place, as with kubectl", () => {
  const tcp = { port: 53, protocol: "TCP" };
  const udp = { port: 53, protocol: "UDP" };
  expect(applied({ ports: [udp] }, { ports: [udp] }, { ports: [tcp, udp] }, "core.v1.ServiceSpec")).toEqual({
    ports: [tcp],
  });
});
