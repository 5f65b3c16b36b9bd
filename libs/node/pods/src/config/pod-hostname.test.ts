// Tests a pod's hostname and domain when its spec sets them.
import type { PodSpec } from "@keelson/api";
import { expect, it } from "vitest";
import { kernelHostname, podDomain } from "./pod-hostname.ts";

const named = (spec: Partial<PodSpec>): readonly [hostname: string, domain: string] => {
  const pod = { metadata: { name: "p", namespace: "d" }, spec: { containers: [], ...spec } };
  return [kernelHostname(pod, "cluster.local"), podDomain(pod, "cluster.local")];
};

it("a pod has its name, its hostname, or in place of all others its hostnameOverride", () => {
  expect(named({})).toEqual(["p", ""]);
  expect(named({ hostname: "h", subdomain: "s", setHostnameAsFQDN: true })).toEqual([
    "h.s.d.svc.cluster.local",
    "s.d.svc.cluster.local",
  ]);
  expect(named({ hostname: "h", subdomain: "s", hostnameOverride: "db.example.com" })).toEqual(["db.example.com", ""]);
});
