// Tests that a manifest becomes a defaulted static pod, and that its mirror pod follows each change.
import { isMirrorPod } from "@keelson/api";
import { utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { isStatic, mirrorOf, mirrors, staticPod } from "./static-pod.ts";

const manifest = `\ufeffapiVersion: v1\r
kind: Pod\r
metadata: {name: web, labels: {app: web}}\r
spec: {containers: [{name: c, image: "nginx:1"}]}\r
`;
const read = (text: string) =>
  staticPod({ manifest: utf8(text), path: "/m/web.yaml", nodeName: "node-1", nowMs: Date.UTC(2026, 0) });

test("the pod runs on its node, under its node's name", () => {
  const { pod } = read(manifest) as Extract<ReturnType<typeof read>, { ok: true }>;
  expect(pod.metadata).toMatchObject({ name: "web-node-1", namespace: "default" });
  expect(pod.spec).toMatchObject({ nodeName: "node-1", restartPolicy: "Always" });
  expect([isStatic(pod), isMirrorPod(pod)]).toEqual([true, false]);
});

test("its mirror shows it until the file changes", () => {
  const [one, two] = [read(manifest), read(manifest.replace("nginx:1", "nginx:2"))];
  if (!one.ok || !two.ok) return expect.unreachable("both are pods");
  const mirror = mirrorOf(one.pod, { name: "node-1", uid: "n" });
  expect([isMirrorPod(mirror), isStatic(mirror)]).toEqual([true, false]);
  expect([mirrors(mirror, one.pod), mirrors(mirror, two.pod)]).toEqual([true, false]);
  expect(mirror.metadata?.ownerReferences).toMatchObject([{ kind: "Node", name: "node-1" }]);
});

test.each([
  ["kind: Service\napiVersion: v1\nmetadata: {name: a}", /Service|Pod/],
  ["apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {containers: []}", /spec.containers/],
  ["", /./],
])("%j is refused with a reason", (text, problem) => {
  const answer = read(text);
  expect(answer.ok ? "" : answer.problem).toMatch(problem);
});

test("a pod that refers to an API object is refused", () => {
  const withSecret = manifest.replace("spec: {", "spec: {imagePullSecrets: [{name: login}], ");
  expect(read(withSecret)).toEqual({ ok: false, problem: "static pods may not reference secrets" });
});
