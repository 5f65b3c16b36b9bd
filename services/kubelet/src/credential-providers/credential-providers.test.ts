// Tests which images go to a credential provider, what it is told, how long its answers are kept and for whom, and that
// a bad configuration or response is named.
import { type Pod, resources } from "@keelson/api";
import { createPrng, utf8 } from "@keelson/base";
import { createMemoryApi } from "@keelson/memory-api";
import type { ProgramOptions } from "@keelson/ports";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { CredentialProviders } from "./credential-providers.ts";
import { readProviders } from "./provider-config.ts";

const apiVersion = "credentialprovider.kubelet.k8s.io/v1";
const tokenAttributes = {
  serviceAccountTokenAudience: "hub",
  cacheType: "ServiceAccount",
  requireServiceAccount: true,
};
const podOf = (uid: string, serviceAccountName = ""): Pod => ({
  metadata: { namespace: "default", name: uid, uid },
  spec: { containers: [], serviceAccountName },
});

async function setUp(provider: object = {}, response: object = {}) {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const { files } = createMemoryMachine();
  const entry = { name: "p", apiVersion, matchImages: ["*.test"], defaultCacheDuration: "1m", ...provider };
  const config = { apiVersion: "kubelet.config.k8s.io/v1", kind: "CredentialProviderConfig", providers: [entry] };
  await files.makeDirectory("/providers", 0o755);
  await files.write("/providers/p", utf8(""), 0o755);
  await files.write("/providers/p.yaml", utf8(JSON.stringify(config)), 0o644);
  const client = Object.assign(createMemoryApi(clock), {
    createSubresource: async (
      _: unknown,
      account: string,
      __: string,
      body: { spec: { audiences: string[]; boundObjectRef: { uid: string } } },
    ) => ({
      ok: true,
      object: { status: { token: `${account} ${body.spec.audiences.join()} ${body.spec.boundObjectRef.uid}` } },
    }),
  });
  for (const [name, annotations] of Object.entries({ a: { role: "r", other: "o" }, b: { role: "r" }, plain: {} }))
    await client.create(resources.serviceaccounts, { metadata: { namespace: "default", name, annotations } });
  const requests: unknown[] = [];
  const auth = {
    "*.test": { username: "any", password: "x" },
    "https://a.test/team": { username: "team", password: "x" },
  };
  const run = async (_: string, __: readonly string[], options?: ProgramOptions) => {
    requests.push(JSON.parse(options?.input ?? ""));
    const answer = { kind: "CredentialProviderResponse", apiVersion, cacheKeyType: "Image", auth, ...response };
    return { code: 0, stdout: JSON.stringify(answer), stderr: "" };
  };
  const world = { client, clock, prng: createPrng("p"), programs: { run }, telemetry: silentTelemetry, pods: () => [] };
  const providers = new CredentialProviders(
    world,
    await readProviders(files, { config: "/providers", binDir: "/providers" }),
  );
  const users = async (image: string, pod = podOf("1")) =>
    (await providers.lookUp(image, pod)).logins.map(({ credential }) => credential.username);
  return { clock, providers, requests, users };
}

test.each([
  ["*.test", "a.test/app:1", "a.test/app"],
  ["*.test", "a.b.test/app", undefined],
  ["a.*", "a.test:5000/app", undefined],
  ["a*.test:5000/te", "ab.test:5000/team/app:1@sha256:0", "ab.test:5000/team/app"],
  ["a.test/team", "a.test/other", undefined],
  ["docker.io", "nginx", "docker.io/library/nginx"],
])("with the pattern %s, the provider is asked about %s as %s", async (pattern, image, asked) => {
  const { requests, users } = await setUp({ matchImages: [pattern] });
  await users(image);
  expect(requests).toEqual(
    asked === undefined ? [] : [{ kind: "CredentialProviderRequest", apiVersion, image: asked }],
  );
});

test.each([
  [{ cacheKeyType: "Image" }, 3],
  [{ cacheKeyType: "Registry" }, 2],
  [{ cacheKeyType: "Global" }, 1],
  [{ cacheKeyType: "Global", cacheDuration: "0s" }, 4],
])("an answer with %j takes %i runs, and expires", async (response, runs) => {
  const { clock, requests, users } = await setUp({}, response);
  expect(await Promise.all([users("a.test/team/app:1"), users("a.test/team/app:2")])).toEqual([
    ["team", "any"],
    ["team", "any"],
  ]);
  for (const image of ["a.test/team/app", "a.test/other", "b.test/app"]) await users(image);
  expect(requests).toHaveLength(runs);
  await clock.advance(60_000);
  await users("b.test/app");
  expect(requests).toHaveLength(runs + 1);
});

test.each([
  ["ServiceAccount", ["default/a hub 1", "default/b hub 3"]],
  ["Token", ["default/a hub 1", "default/a hub 2", "default/b hub 3"]],
])("with the cacheType %s, no other account gets a pod's credentials", async (cacheType, tokens) => {
  const attributes = { ...tokenAttributes, cacheType, requiredServiceAccountAnnotationKeys: ["role"] };
  const { requests, users } = await setUp({ tokenAttributes: attributes }, { cacheKeyType: "Global" });
  for (const pod of [podOf("1", "a"), podOf("2", "a"), podOf("3", "b")])
    expect(await users("b.test/app", pod)).toEqual(["any"]);
  for (const pod of [podOf("4", "plain"), podOf("static")]) expect(await users("b.test/app", pod)).toEqual([]);
  const request = {
    kind: "CredentialProviderRequest",
    apiVersion,
    image: "b.test/app",
    serviceAccountAnnotations: { role: "r" },
  };
  expect(requests).toEqual(tokens.map((serviceAccountToken) => ({ ...request, serviceAccountToken })));
});

test.each([
  { apiVersion: `${apiVersion}beta1` },
  { cacheKeyType: "Pod" },
  { cacheDuration: 5 },
  { auth: { "*.test": { username: "u", password: "default/a hub 1" } } },
])("the response %j is a failure", async (response) => {
  const { providers } = await setUp({ tokenAttributes }, response);
  expect(await providers.lookUp("a.test/app", podOf("1", "a"))).toEqual({ logins: [], failed: ["p"] });
});

test.each([
  [{ name: "../p" }, "providers[0].name must be a file name"],
  [{ name: "p.yaml" }, "/providers/p.yaml is not an executable file"],
  [{ matchImages: ["https://a.test"] }, "matchImages must list patterns"],
  [{ defaultCacheDuration: undefined }, "defaultCacheDuration is required"],
  [{ arguments: [] }, 'unknown field "arguments"'],
  [{ tokenAttributes: { ...tokenAttributes, cacheType: undefined } }, "cacheType must be Token or ServiceAccount"],
  [{ tokenAttributes, apiVersion: `${apiVersion}beta1` }, "tokenAttributes needs the apiVersion"],
])("the provider %j is rejected", async (provider, message) => {
  await expect(setUp(provider)).rejects.toThrow(message);
});

test.each([
  [{}, true],
  [{ tokenAttributes }, false],
])("the credentials of the provider %j are those of the node: %s", async (provider, isNodes) => {
  const { providers } = await setUp(provider);
  expect((await providers.lookUp("a.test/app", podOf("1", "a"))).logins).toMatchObject([{ isNodes }]);
});
