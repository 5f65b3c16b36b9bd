// /statusz, /flagz and /configz have upstream's forms, and show no credentials.
import type { Clock } from "@keelson/ports";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { createZPages, flagTexts } from "./z-pages.ts";

let nowMs = 0;
const clock = { monoMs: () => nowMs, wallMs: () => 1_500 } as Clock;
const pages = createZPages({ component: "kubelet", flags: { b: "2", a: "1" }, configz: { kubeletconfig: {} } }, clock);
const get = (path: string, accept?: string) => pages({ path, accept, otherPaths: ["/metrics"] });
const as = (kind: string, version = "v1beta1"): string => `g=config.k8s.io;v=${version};as=${kind}`;

test("/statusz and /flagz are text, unless the client names their kind", () => {
  nowMs = 3_725_000;
  expect(get("/statusz")?.body).toMatch(/^\nkubelet statusz\n.*Up: 1 hr 02 min 05 sec\n/s);
  expect(get("/flagz", "application/json, */*")?.body).toMatch(/\n\na=1\nb=2\n$/);
  expect(JSON.parse(get("/statusz", `application/json;${as("Statusz")}`)?.body ?? "")).toMatchObject({
    apiVersion: "config.k8s.io/v1beta1",
    metadata: { name: "kubelet" },
    startTime: "1970-01-01T00:00:01Z",
    uptimeSeconds: 3725,
    emulationVersion: "1.37",
    paths: ["/configz", "/flagz", "/metrics"],
  });
  const yaml = get("/flagz", `application/yaml;${as("Flagz", "v1alpha1")}`);
  expect(parse(yaml?.body ?? "")).toMatchObject({ kind: "Flagz", flags: { a: "1", b: "2" } });
  expect(yaml?.headers.warning).toContain("deprecated");
  for (const accept of ["application/json", `application/json;${as("Statusz")}`])
    expect(get("/flagz", accept)?.status).toBe(406);
});

test("only a component with a configuration has /configz", () => {
  expect(get("/configz")?.body).toBe('{"kubeletconfig":{}}');
  expect(createZPages({ component: "c", flags: {} }, clock)({ path: "/configz", otherPaths: [] })).toBeUndefined();
});

test("flags are printed without the credentials in URLs", () => {
  const spec = {
    servers: { kind: "list", default: [], help: "" },
    image: { kind: "string", default: undefined, help: "" },
    wait: { kind: "duration", default: 0, help: "" },
  } as const;
  const values = { servers: ["tls://me:p@ss@a:4222", "token@b", "c"], image: "pause@sha256:ab", wait: 90_000 };
  expect(flagTexts(spec, values)).toEqual({
    servers: "[tls://CLASSIFIED@a:4222,CLASSIFIED@b,c]",
    image: "pause@sha256:ab",
    wait: "1m30s",
  });
});
