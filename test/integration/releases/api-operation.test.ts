// Changes of 1.35 to 1.37 in what an API server tells its administrators: audit events, metrics, pages and its Lease.
import { constants, gunzipSync } from "node:zlib";
import { GzipStream } from "@keelson/adapters/http";
import { sha256Hex } from "@keelson/adapters/node";
import { text, utf8 } from "@keelson/base";
import type { HttpClient, HttpOrigin } from "@keelson/ports";
import { createZPages } from "@keelson/process";
import { createVirtualClock } from "@keelson/sim";
import { expect, it } from "vitest";
import { holdIdentityLease } from "../../../services/apiserver/src/bootstrap/identity-lease.ts";
import { parseApiserverConfig } from "../../../services/apiserver/src/config.ts";
import { admissionApi, auditFlags, configMaps, startWith, webhookFor } from "./api-fixtures.ts";
import { core, userNamed } from "./server.ts";

function parse(...flags: string[]) {
  const parsed = parseApiserverConfig(["--etcd-servers=a", "--cert-dir=d", ...flags], {});
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  return parsed;
}

/** Webhooks that allow everything, once `called` has resolved. */
function allowing(called: (url: string) => Promise<unknown> | void): HttpClient {
  return {
    origin: (url) => {
      const request: HttpOrigin["request"] = async ({ body = utf8("") }) => {
        await called(url);
        const review = JSON.parse(text(body)) as { request: { uid: string } };
        async function* answer(): AsyncGenerator<Uint8Array> {
          yield utf8(JSON.stringify({ ...review, response: { uid: review.request.uid, allowed: true } }));
        }
        return { status: 200, headers: {}, body: answer(), cancel: () => undefined };
      };
      return { request, close: () => undefined } as HttpOrigin;
    },
  };
}

it("rotated audit logs are kept by default, and a size of 0 turns rotation off", () => {
  const logOf = (...flags: string[]) => parse("--audit-log-path=a", ...flags).config.audit.log;
  expect(logOf()).toMatchObject({ bytesMax: 100 * 2 ** 20, backupsMax: 0, daysMax: 0 });
  expect(logOf("--audit-log-maxsize=0")).toMatchObject({ bytesMax: Infinity });
});

it("the audit event of a slow request says where its time went", async () => {
  const http = allowing(() => new Promise<void>((resolve) => void test.clock.after(700, resolve)));
  const test = await startWith({ flags: auditFlags, http });
  const webhooks = ["a", "b"].map((name) => ({ ...webhookFor({ url: "https://hook" }), name: `${name}.example.com` }));
  await test.create(`${admissionApi}/validatingwebhookconfigurations`, { metadata: { name: "w" }, webhooks });
  expect(Object.keys(test.annotations()).join()).not.toContain("latency");
  const created = test.create(configMaps, { metadata: { name: "m" } });
  await test.clock.advance(700);
  await created;
  expect(test.annotations()).toMatchObject({
    "apiserver.latency.k8s.io/total": "700ms",
    "apiserver.latency.k8s.io/validating-webhook": "700ms",
  });
});

it("calls of a webhook are spread over its Service's endpoints", async () => {
  const called = new Set<string>();
  let drawn = 0;
  const entropy = { bytes: (length: number) => Buffer.from(sha256Hex(String(drawn++)), "hex").subarray(0, length) };
  const test = await startWith({ http: allowing((url) => void called.add(url)), world: { entropy } });
  await test.create(`${core}/services`, { metadata: { name: "hook" }, spec: { ports: [{ port: 443 }] } });
  const addresses = [1, 2, 3].map((last) => ({ ip: `192.0.2.${last}` }));
  await test.create(`${core}/endpoints`, {
    metadata: { name: "hook" },
    subsets: [{ addresses, ports: [{ port: 8443 }] }],
  });
  const webhooks = [webhookFor({ service: { namespace: "default", name: "hook" } })];
  await test.create(`${admissionApi}/validatingwebhookconfigurations`, { metadata: { name: "w" }, webhooks });
  for (let count = 0; count < 30; count++) await test.create(configMaps, { metadata: { name: `m${count}` } });
  expect(called.size).toBe(3);
});

it("a watch that begins with the current objects is compressed, and no other", async () => {
  const test = await startWith({ world: { gzipStream: () => new GzipStream() } });
  const create = (name: string) => test.create(configMaps, { metadata: { name }, data: { a: "x".repeat(70_000) } });
  await create("a");
  await create("b");
  const headers = { "accept-encoding": "gzip" };
  const path = `${configMaps}?watch=1&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan&timeoutSeconds=5`;
  const watch = await test.send({ path, headers });
  const typesOf = (finishFlush: number) =>
    text(gunzipSync(Buffer.concat(watch.writes), { finishFlush }))
      .trim()
      .split("\n")
      .map((line) => (JSON.parse(line) as { type: string }).type);
  await test.clock.advance(1);
  expect(watch.headers["content-encoding"]).toBe("gzip");
  expect(Buffer.concat(watch.writes).length).toBeLessThan(5_000);
  expect(typesOf(constants.Z_SYNC_FLUSH)).toEqual(["ADDED", "ADDED", "BOOKMARK"]);
  await create("c");
  await test.clock.advance(1);
  expect(typesOf(constants.Z_SYNC_FLUSH).slice(3)).toEqual(["ADDED"]);
  await test.clock.advance(6_000);
  expect(typesOf(constants.Z_FINISH).length).toBeGreaterThanOrEqual(4);
  for (const other of [{ path }, { path: `${configMaps}?watch=1`, headers }])
    expect((await test.send(other)).headers["content-encoding"]).toBeUndefined();
});

it("each API server holds a Lease, and deletes those of servers that are gone", async () => {
  const test = await startWith({ world: { hostname: "one", sha256: sha256Hex } });
  const path = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
  const labels = { "apiserver.kubernetes.io/identity": "kube-apiserver" };
  const renewTime = new Date(test.clock.wallMs()).toISOString().replace("Z", "000Z");
  const spec = { leaseDurationSeconds: 25, renewTime };
  await test.create(path, { metadata: { name: "apiserver-gone", labels }, spec });
  await test.create(path, { metadata: { name: "apiserver-unrelated" }, spec });
  const leases = async () => (await test.send({ path })).json()["items"] as { spec: { renewTime: string } }[];
  test.server.world.scope.run("lease", (scope) => holdIdentityLease(test.server, scope));
  await test.clock.advance(1_000);
  expect(await leases()).toHaveLength(3);
  await test.clock.advance(30_000);
  const [own] = await leases();
  expect(await leases()).toMatchObject([
    { metadata: { labels: { ...labels, "kubernetes.io/hostname": "one" } }, spec: { leaseDurationSeconds: 3600 } },
    { metadata: { name: "apiserver-unrelated" } },
  ]);
  expect(Date.parse(own?.spec.renewTime ?? "") - Date.parse(renewTime)).toBe(30_000);
});

it("the API server shows /flagz and /statusz to those who are authorized", async () => {
  const zPages = createZPages(
    parse("--event-ttl=2h").description,
    createVirtualClock(async () => undefined),
  );
  const test = await startWith({ world: { zPages } });
  expect((await test.send({ path: "/flagz" })).text()).toContain("\nevent-ttl=2h0m0s\n");
  expect((await test.send({ path: "/statusz" })).text()).toContain("apiserver statusz");
  expect((await test.send({ path: "/flagz", user: userNamed("ann") })).code).toBe(403);
  expect((await test.send({ path: "/configz" })).code).toBe(404);
});

it("/version has the --min-compatibility-version", async () => {
  const test = await startWith({ flags: ["--min-compatibility-version=kube=1.35"] });
  expect((await test.send({ path: "/version" })).json()).toMatchObject({ minor: "37", minCompatibilityMinor: "35" });
});

it("metrics count impersonation and the changes that the cache receives", async () => {
  const test = await startWith();
  const headers = { "impersonate-user": "ann" };
  await test.send({ path: "/version", headers });
  await test.send({ path: "/version", headers, user: userNamed("bob") });
  for (const name of ["a", "b"]) {
    await test.create(`${core}/secrets`, { metadata: { name } });
    test.metrics();
  }
  const lines = test.metrics().split("\n");
  const valueOf = (...parts: string[]) =>
    lines
      .find((line) => parts.every((part) => line.includes(part)))
      ?.split(" ")
      .at(-1);
  expect(valueOf("apiserver_impersonation_attempts_total{", 'mode="user-info"', '"allowed"')).toBe("1");
  expect(valueOf("apiserver_impersonation_attempts_total{", '"denied"')).toBe("1");
  expect(valueOf("apiserver_impersonation_authorization_attempts_total{", 'mode="legacy"', '"denied"')).toBe("1");
  expect(valueOf("apiserver_storage_events_received_total{", '"secrets"')).toBe("2");
});
