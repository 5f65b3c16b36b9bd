// Tests delegated authentication and authorization: JWT issuers, token and authorization webhooks, and paths that allow
// anonymous access.
import { generateKeyPairSync } from "node:crypto";
import { verifyJwt } from "@keelson/adapters";
import { AppError, text, utf8 } from "@keelson/base";
import type { HttpClient, HttpClientRequest } from "@keelson/ports";
import { createMemoryDisk, createVirtualClock } from "@keelson/sim";
import { exportJWK, SignJWT } from "jose";
import { expect, it } from "vitest";
import {
  createTestServer,
  type TestAnswer,
  type TestServer,
} from "../../../services/apiserver/src/testing/test-server.ts";

const issuer = "https://issuer.example.com";
const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const other = generateKeyPairSync("ec", { namedCurve: "P-256" });
const config = "apiVersion: apiserver.config.k8s.io/v1\nkind: ";

const hook = (url: string): string => `
clusters: [{name: a, cluster: {server: "${url}"}}]
users: [{name: u, user: {}}]
contexts: [{name: c, context: {cluster: a, user: u}}]
current-context: c`;

type Answering = (url: string, request: HttpClientRequest) => unknown;
type Started = TestServer & { readonly clock: ReturnType<typeof createVirtualClock>; readonly asked: string[] };

async function start(
  files: Readonly<Record<string, string>>,
  flags: readonly string[],
  answer: Answering = () => undefined,
): Promise<Started> {
  const asked: string[] = [];
  const keys = { keys: [{ ...(await exportJWK(publicKey)), kid: "1", alg: "ES256" }] };
  const httpClient: HttpClient = {
    origin: (url) => ({
      request: async (request) => {
        asked.push(`${url}${request.target}`);
        const known: Readonly<Record<string, unknown>> = {
          [`${issuer}/.well-known/openid-configuration`]: { issuer, jwks_uri: `${issuer}/keys` },
          [`${issuer}/keys`]: keys,
        };
        const body = known[`${url}${request.target}`] ?? answer(url, request);
        if (body === undefined) throw new AppError("net.unreachable", `nobody is at ${url}`, { retryable: true });
        const bytes = utf8(JSON.stringify(body));
        return {
          status: 200,
          headers: {},
          body: (async function* () {
            yield bytes;
          })(),
          cancel: () => undefined,
        };
      },
      upgrade: () => Promise.reject(new AppError("net.unreachable", "no")),
      close: () => undefined,
    }),
  };
  const readFile = (path: string): string => {
    const content = files[path];
    if (content === undefined) throw new AppError("file.unreadable", path);
    return content;
  };
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const more = { verifyJwt, files: { disk: createMemoryDisk(), readFile, print: () => undefined } };
  return Object.assign(await createTestServer(clock, flags, httpClient, {}, more), { clock, asked });
}

function sign(test: Started, claims: object, key = privateKey): Promise<string> {
  const now = Math.floor(test.clock.wallMs() / 1000);
  const usual = { iss: issuer, aud: "cluster", sub: "42", exp: now + 600 };
  return new SignJWT({ ...usual, ...claims }).setProtectedHeader({ alg: "ES256", kid: "1" }).sign(key);
}

const whoami = (test: TestServer, token: string): Promise<TestAnswer> =>
  test.send({
    method: "POST",
    path: "/apis/authentication.k8s.io/v1/selfsubjectreviews",
    body: {},
    user: null,
    headers: { authorization: `Bearer ${token}` },
  });
const userIn = (answer: TestAnswer): unknown =>
  (answer.json()["status"] as { readonly userInfo?: unknown } | undefined)?.userInfo;

it("an ID token names its user, with the flags of upstream", async () => {
  const flags = [
    `--oidc-issuer-url=${issuer}`,
    "--oidc-client-id=cluster",
    "--oidc-groups-claim=roles",
    "--oidc-signing-algs=ES256",
  ];
  const test = await start({}, [...flags, "--oidc-groups-prefix=oidc:", "--oidc-required-claim=hd=example.com"]);
  const claims = { roles: ["dev"], hd: "example.com" };
  const answer = await whoami(test, await sign(test, claims));
  expect(userIn(answer), answer.text()).toEqual({
    username: `${issuer}#42`,
    groups: ["oidc:dev", "system:authenticated"],
  });
  const codes = await Promise.all(
    [
      sign(test, { ...claims, hd: "other.com" }),
      sign(test, { ...claims, aud: "other" }),
      sign(test, { ...claims, exp: 1 }),
      sign(test, claims, other.privateKey),
      Promise.resolve("nonsense"),
    ].map(async (token) => (await whoami(test, await token)).code),
  );
  expect(codes).toEqual([401, 401, 401, 401, 401]);
  // Keys are fetched once, whatever unauthenticated clients send.
  expect(test.asked).toEqual([`${issuer}/.well-known/openid-configuration`, `${issuer}/keys`]);
});

it("expressions map claims and refuse users", async () => {
  const file = `${config}AuthenticationConfiguration
jwt:
- issuer: {url: "${issuer}", audiences: [cluster, other]}
  claimValidationRules:
  - {expression: "claims.exp - claims.iat <= 3600", message: total token lifetime must not exceed an hour}
  claimMappings:
    username: {expression: "claims.name + ':oidc'"}
    groups: {expression: "claims.roles.split(',')"}
    uid: {claim: sub}
    extra: [{key: example.com/tenant, valueExpression: claims.tenant}]
  userValidationRules:
  - {expression: "!user.username.startsWith('system:')", message: username cannot use reserved system prefix}
anonymous: {enabled: true, conditions: [{path: /livez}]}
`;
  const test = await start({ "/etc/auth.yaml": file }, ["--authentication-config=/etc/auth.yaml"]);
  const now = Math.floor(test.clock.wallMs() / 1000);
  const claims = { name: "ann", roles: "a,b", tenant: "t1", iat: now };
  const answer = await whoami(test, await sign(test, claims));
  expect(userIn(answer), answer.text()).toEqual({
    username: "ann:oidc",
    uid: "42",
    groups: ["a", "b", "system:authenticated"],
    extra: { "example.com/tenant": ["t1"] },
  });
  expect((await whoami(test, await sign(test, { ...claims, name: "system:admin" }))).code).toBe(401);
  expect((await whoami(test, await sign(test, { ...claims, iat: now - 7200 }))).code).toBe(401);
  const nobody = async (path: string): Promise<number> => (await test.send({ path, user: null })).code;
  expect([await nobody("/livez"), await nobody("/version")]).toEqual([200, 401]);
  const wrong = file.replace("claims.name + ':oidc'", "claims.name + 1").replace("audiences", "audience");
  await expect(start({ "/etc/auth.yaml": wrong }, ["--authentication-config=/etc/auth.yaml"])).rejects.toThrow(
    'unknown field "jwt[0].issuer.audience"',
  );
});

it("the token webhook is called once per token, and not trusted for other audiences", async () => {
  const reviews: { readonly apiVersion: string; readonly spec: { readonly token: string } }[] = [];
  const flags = ["--authentication-token-webhook-config-file=/etc/hook", "--authentication-token-webhook-version=v1"];
  const test = await start({ "/etc/hook": hook("https://tokens/ask") }, flags, (_url, { body }) => {
    const review = JSON.parse(text(body ?? utf8(""))) as (typeof reviews)[number];
    reviews.push(review);
    const user = { username: "ann", uid: "7", groups: ["dev"], extra: { a: ["b"] } };
    const audiences = review.spec.token === "elsewhere" ? { audiences: ["https://other"] } : {};
    return {
      status: review.spec.token === "bad" ? { authenticated: false } : { authenticated: true, user, ...audiences },
    };
  });
  for (let i = 0; i < 3; i++) {
    const answer = await whoami(test, "good");
    expect(userIn(answer), answer.text()).toMatchObject({ username: "ann", groups: ["dev", "system:authenticated"] });
  }
  expect(reviews).toHaveLength(1);
  expect(reviews[0]).toMatchObject({ apiVersion: "authentication.k8s.io/v1", kind: "TokenReview" });
  expect([(await whoami(test, "bad")).code, (await whoami(test, "elsewhere")).code]).toEqual([401, 401]);
  await test.clock.advance(121_000);
  await whoami(test, "good");
  expect(reviews).toHaveLength(4);
});

it("a webhook decides about access where its conditions say so, and its no is final", async () => {
  const file = `${config}AuthorizationConfiguration
authorizers:
- type: Webhook
  name: guard
  webhook:
    timeout: 3s
    subjectAccessReviewVersion: v1
    matchConditionSubjectAccessReviewVersion: v1
    failurePolicy: Deny
    connectionInfo: {type: KubeConfigFile, kubeConfigFile: /etc/hook}
    matchConditions:
    - expression: has(request.resourceAttributes)
    - expression: request.resourceAttributes.namespace == 'guarded'
- {type: RBAC, name: rbac}
`;
  const specs: { readonly user: string; readonly resourceAttributes: { readonly resource: string } }[] = [];
  let isUp = true;
  const files = { "/etc/authz": file, "/etc/hook": hook("https://access") };
  const test = await start(files, ["--authorization-config=/etc/authz"], (_url, { body }) => {
    if (!isUp) return undefined;
    const { spec } = JSON.parse(text(body ?? utf8(""))) as { readonly spec: (typeof specs)[number] };
    specs.push(spec);
    const isSecret = spec.resourceAttributes.resource === "secrets";
    return { status: isSecret ? { allowed: false, denied: true, reason: "no secrets" } : { allowed: true } };
  });
  const ann = { commonName: "ann", organizations: [] };
  const get = (path: string): Promise<TestAnswer> => test.send({ path, user: ann });
  expect((await get("/api/v1/namespaces/guarded/pods")).code).toBe(200);
  const refused = await get("/api/v1/namespaces/guarded/secrets");
  expect([refused.code, refused.json()["message"]]).toEqual([403, expect.stringContaining("no secrets") as string]);
  expect((await get("/api/v1/namespaces/free/pods")).code).toBe(403);
  await get("/api/v1/namespaces/guarded/pods");
  expect(specs.map(({ resourceAttributes }) => resourceAttributes.resource)).toEqual(["pods", "secrets"]);
  isUp = false;
  const late = get("/api/v1/namespaces/guarded/services");
  await test.clock.advance(5_000);
  expect((await late).code).toBe(403);
});
