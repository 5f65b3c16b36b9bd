// Tests that a registry receives only the credentials that match it, the most specific first.
import type { Secret } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { registryCredentials } from "./registry-credentials.ts";

const secret = (text: string, type = "kubernetes.io/dockerconfigjson"): Secret => ({
  metadata: { name: "s" },
  type,
  data: { [type === "kubernetes.io/dockercfg" ? ".dockercfg" : ".dockerconfigjson"]: encodeBase64(utf8(text)) },
});
const auth = (user: string): { readonly auth: string } => ({ auth: encodeBase64(utf8(`${user}:p:w`)) });
const config = secret(
  JSON.stringify({
    auths: {
      "https://index.docker.io/v1/": auth("docker"),
      "registry.example:5000": auth("host"),
      "registry.example:5000/team/app": auth("path"),
      "*.cloud.example": { username: "any", password: "x" },
    },
  }),
);

test.each([
  ["nginx", ["docker"]],
  ["library/nginx:1", ["docker"]],
  ["registry.example:5000/team/app:2", ["path", "host"]],
  ["registry.example:5000/team/other@sha256:ab", ["host"]],
  ["eu.cloud.example/a", ["any"]],
  ["a.eu.cloud.example/a", []],
  ["localhost/nginx", []],
])("%s", (image, users) => {
  expect(registryCredentials(image, [config]).map(({ username }) => username)).toEqual(users);
});

test("the password may hold colons, the old format works, and nonsense opens nothing", () => {
  const old = secret(JSON.stringify({ "http://r.example/v2/": auth("old") }), "kubernetes.io/dockercfg");
  expect(registryCredentials("r.example/a", [old])).toEqual([{ username: "old", password: "p:w", identityToken: "" }]);
  expect(registryCredentials("r.example/a", [secret("no json"), secret('{"auths":{"r.example":7}}')])).toEqual([]);
});
