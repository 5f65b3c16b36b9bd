// Proves the effect of --allow-privileged, --runtime-config, --feature-gates and the flags of requests.
import { createVirtualClock } from "@keelson/sim";
import { expect, it } from "vitest";
import { parseApiserverConfig } from "./config.ts";
import { createTestServer, type TestServer } from "./testing/test-server.ts";

const start = (...flags: string[]): Promise<TestServer> =>
  createTestServer(
    createVirtualClock(async () => undefined),
    flags,
  );

it("--allow-privileged=false rejects privileged containers, also in templates", async () => {
  const test = await start("--allow-privileged=false");
  const create = async (privileged: boolean): Promise<unknown> => {
    const spec = { containers: [{ name: "c", image: "i", securityContext: { privileged } }] };
    const body = { metadata: { name: "a" }, template: { spec } };
    return (await test.send({ method: "POST", path: "/api/v1/namespaces/default/podtemplates", body })).json();
  };
  const field = "template.spec.containers[0].securityContext.privileged";
  expect(await create(true)).toMatchObject({
    code: 422,
    details: { causes: [{ field, reason: "FieldValueForbidden" }] },
  });
  expect(await create(false)).toMatchObject({ kind: "PodTemplate" });
});

it("--runtime-config turns APIs off, and the most specific entry decides", async () => {
  const test = await start(
    "--runtime-config=batch/v1=false,batch/v1/jobs=true,apps/v1/daemonsets=false,api/beta=false",
  );
  const paths = [
    "batch/v1/cronjobs",
    "batch/v1/jobs",
    "apps/v1/daemonsets",
    "apps/v1/deployments",
    "metrics.k8s.io/v1beta1",
  ];
  const answers = await Promise.all(paths.map((path) => test.send({ path: `/apis/${path}` })));
  expect(answers.map(({ code }) => code)).toEqual([404, 200, 404, 200, 404]);
  expect((await test.send({ path: "/apis/apps/v1" })).text()).not.toContain("daemonsets");
});

it("a gate or an API that cannot be changed is named in a warning", () => {
  const needed = ["--etcd-servers=a", "--tls-cert-file=c", "--tls-private-key-file=k"];
  expect(
    parseApiserverConfig([...needed, "--feature-gates=StorageVersionAPI=true", "--runtime-config=apps/v9=true"], {}),
  ).toMatchObject({
    warnings: [
      expect.stringContaining("StorageVersionAPI=true has no effect"),
      expect.stringContaining("apps/v9 has no effect"),
    ],
  });
  expect(parseApiserverConfig([...needed, "--runtime-config=batch/v1=no"], {}).ok).toBe(false);
});

it("gates turn APIs and streamed lists off", async () => {
  const test = await start("--feature-gates=MutatingAdmissionPolicy=false,WatchList=false");
  const paths = [
    "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies",
    "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies",
    "/api/v1/pods?watch=1&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan",
  ];
  const answers = await Promise.all(paths.map((path) => test.send({ path })));
  expect(answers.map(({ code }) => code)).toEqual([404, 200, 422]);
});

it("flags set the length of watches, the HSTS header and the lifetime of tokens", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const test = await createTestServer(clock, [
    "--min-request-timeout=10",
    "--strict-transport-security-directives=max-age=5,preload",
    "--service-account-max-token-expiration=2h",
  ]);
  const watch = await test.send({ path: "/api/v1/pods?watch=1" });
  expect(watch.headers["strict-transport-security"]).toBe("max-age=5; preload");
  await clock.advance(9_000);
  expect(watch.ended).toBe(false);
  await clock.advance(12_000);
  expect(watch.ended).toBe(true);
  const path = "/api/v1/namespaces/default/serviceaccounts";
  await test.send({ method: "POST", path, body: { metadata: { name: "a" } } });
  const token = await test.send({
    method: "POST",
    path: `${path}/a/token`,
    body: { spec: { expirationSeconds: 9_000 } },
  });
  expect(token.json()).toMatchObject({ spec: { expirationSeconds: 7_200 } });
});

it("--request-timeout ends a request that waits", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const test = await createTestServer(clock, ["--request-timeout=1s"]);
  const waiting = test.send({ path: "/api/v1/pods?resourceVersion=99999&resourceVersionMatch=NotOlderThan" });
  await clock.advance(10_000);
  expect((await waiting).text()).toContain("did not complete within the allotted timeout");
});

it("the parameter timeout ends a request earlier, but not later", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const test = await createTestServer(clock, ["--request-timeout=2s"]);
  const answered: string[] = [];
  const path = "/api/v1/pods?resourceVersion=99999&resourceVersionMatch=NotOlderThan";
  const send = async (timeout: string) => {
    const response = await test.send({ path: `${path}&timeout=${timeout}` });
    answered.push(timeout);
    return response.json();
  };
  const responses = Promise.all(["soon", "500ms", "0s", "1h"].map(send));
  await clock.advance(1_000);
  expect(answered).toEqual(["soon", "500ms"]);
  await clock.advance(1_500);
  const late = { code: 504, message: expect.stringContaining("did not complete within the allotted timeout") };
  expect(await responses).toMatchObject([{ code: 400 }, late, late, late]);
});
