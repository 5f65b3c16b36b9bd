// Tests the identity that a bootstrap token yields, and that a deleted or expired token, or one for another usage, is
// rejected.
import { encodeBase64, utf8 } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestServer } from "../../testing/test-server.ts";

const secrets = "/api/v1/namespaces/kube-system/secrets";
const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(clock, ["--enable-bootstrap-token-auth"]);
});

const usual = {
  "token-id": "abcdef",
  "token-secret": "0123456789abcdef",
  "usage-bootstrap-authentication": "true",
  "auth-extra-groups": "system:bootstrappers:kubeadm:default-node-token",
};

async function make(more: Readonly<Record<string, string>> = {}, type = "bootstrap.kubernetes.io/token") {
  const data = Object.fromEntries(
    Object.entries({ ...usual, ...more }).map(([key, value]) => [key, encodeBase64(utf8(value))]),
  );
  const body = { metadata: { name: "bootstrap-token-abcdef" }, type, data };
  expect((await test.send({ method: "POST", path: secrets, body })).code).toBe(201);
}

async function whoIs(token: string): Promise<unknown> {
  const answer = await test.send({
    method: "POST",
    path: "/apis/authentication.k8s.io/v1/selfsubjectreviews",
    body: {},
    headers: { authorization: `Bearer ${token}` },
    user: null,
  });
  if (answer.code !== 201) return answer.code;
  return (answer.json()["status"] as { readonly userInfo: unknown }).userInfo;
}

it("a machine with a token is one of those that join, until the token ends or is deleted", async () => {
  await make({ expiration: new Date(clock.wallMs() + 3_600_000).toISOString() });
  expect(await whoIs("abcdef.0123456789abcdef")).toEqual({
    username: "system:bootstrap:abcdef",
    groups: ["system:bootstrappers", "system:bootstrappers:kubeadm:default-node-token", "system:authenticated"],
  });
  expect(await whoIs("abcdef.0123456789abcdee")).toBe(401);
  expect(await whoIs("abcdeg.0123456789abcdef")).toBe(401);
  await clock.advance(3_600_001);
  expect(await whoIs("abcdef.0123456789abcdef")).toBe(401);
  await test.send({ method: "DELETE", path: `${secrets}/bootstrap-token-abcdef` });
  await make();
  expect(await whoIs("abcdef.0123456789abcdef")).toMatchObject({ username: "system:bootstrap:abcdef" });
  await test.send({ method: "DELETE", path: `${secrets}/bootstrap-token-abcdef` });
  expect(await whoIs("abcdef.0123456789abcdef")).toBe(401);
});

it.each<[string, Readonly<Record<string, string>>, string | undefined]>([
  ["is not for this", { "usage-bootstrap-authentication": "false" }, undefined],
  ["has a group of others", { "auth-extra-groups": "system:masters" }, undefined],
  ["ends at no time", { expiration: "tomorrow" }, undefined],
  ["names another id", { "token-id": "ghijkl" }, undefined],
  ["has a Secret of another type", {}, "Opaque"],
])("nobody is believed whose token %s", async (_why, more, type) => {
  await make(more, type);
  expect(await whoIs("abcdef.0123456789abcdef")).toBe(401);
});

it("without the flag nobody is believed", async () => {
  test = await createTestServer(clock);
  await make();
  expect(await whoIs("abcdef.0123456789abcdef")).toBe(401);
});
