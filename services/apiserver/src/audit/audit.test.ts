// Tests the audit log as an administrator uses it: flags, a policy file, and a log file that rotates by size.
import { gunzipSync } from "node:zlib";
import { AppError, text } from "@keelson/base";
import type { Disk, HttpClient } from "@keelson/ports";
import { createMemoryDisk, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, it } from "vitest";
import { createTestServer, type TestServer } from "../testing/test-server.ts";
import { LogFile } from "./log-file.ts";

const maps = "/api/v1/namespaces/default/configmaps";
const head = "apiVersion: audit.k8s.io/v1\nkind: Policy\n";

type Line = { readonly stage: string; readonly [field: string]: unknown };
type Started = { readonly test: TestServer; readonly lines: () => Promise<Line[]> };

const clockOf = () => createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));

async function contentOf(disk: Disk, path: string): Promise<Uint8Array> {
  const file = await disk.open(path);
  return file.read(0, await file.size());
}

async function start(policy: string, ...flags: readonly string[]): Promise<Started> {
  const disk = createMemoryDisk();
  const readFile = (path: string): string => {
    if (path === "/etc/policy.yaml") return policy;
    throw new AppError("file.unreadable", path);
  };
  const given = ["--audit-policy-file=/etc/policy.yaml", "--audit-log-path=/var/log/audit.log", ...flags];
  const test = await createTestServer(
    clockOf(),
    given,
    undefined,
    {},
    {
      files: { disk, readFile, print: () => undefined },
    },
  );
  const lines = async (): Promise<Line[]> =>
    text(await contentOf(disk, "/var/log/audit.log"))
      .split("\n")
      .filter((line) => line !== "")
      .map((line) => JSON.parse(line) as Line);
  return { test, lines };
}

it("each request leaves its stages in the log, with who asked, what came of it and why it was allowed", async () => {
  const { test, lines } = await start(`${head}rules: [{level: RequestResponse}]`);
  const headers = { "audit-id": "one", "user-agent": "kubectl/v1", "x-forwarded-for": "10.1.1.1, junk()" };
  await test.send({ method: "POST", path: maps, body: { metadata: { name: "m" }, data: { a: "b" } }, headers });
  const [received, complete, ...more] = await lines();
  expect(more).toEqual([]);
  expect(received).toMatchObject({
    stage: "RequestReceived",
    auditID: "one",
    verb: "create",
    user: { username: "admin" },
  });
  expect(received).not.toHaveProperty("responseStatus");
  expect(complete).toMatchObject({
    kind: "Event",
    apiVersion: "audit.k8s.io/v1",
    stage: "ResponseComplete",
    sourceIPs: ["10.1.1.1", "127.0.0.1"],
    objectRef: { resource: "configmaps", namespace: "default", name: "m", apiVersion: "v1" },
    responseStatus: { code: 201 },
    requestObject: { data: { a: "b" } },
    responseObject: { kind: "ConfigMap", data: { a: "b" } },
    annotations: { "authorization.k8s.io/decision": "allow" },
  });
});

it("refusals tell their reason, a watch that it began, and a broken credential who was not let in", async () => {
  const { test, lines } = await start(`${head}omitStages: [RequestReceived]\nrules: [{level: Metadata}]`);
  const bob = { commonName: "bob", organizations: [] };
  await test.send({ path: `${maps}/none` });
  await test.send({ path: maps, user: bob });
  await test.send({ path: maps, headers: { "impersonate-user": "eve" } });
  await test.send({ path: maps, user: null, headers: { authorization: "Bearer nonsense" } });
  const watch = await test.send({ path: `${maps}?watch=1&timeoutSeconds=1` });
  const all = await lines();
  expect(all.map(({ stage }) => stage)).toEqual([
    "ResponseComplete",
    "ResponseComplete",
    "ResponseComplete",
    "ResponseStarted",
    "ResponseStarted",
  ]);
  expect(all[0]).toMatchObject({ responseStatus: { status: "Failure", reason: "NotFound", code: 404 } });
  expect(all[1]).toMatchObject({ annotations: { "authorization.k8s.io/decision": "forbid" } });
  expect(all[2]).toMatchObject({ user: { username: "admin" }, impersonatedUser: { username: "eve" } });
  const message = "Authentication failed, attempted: bearer";
  expect(all[3]).toMatchObject({ user: {}, responseStatus: { message, code: 401 } });
  expect(all[4]).toMatchObject({ verb: "watch", responseStatus: { code: 200 } });
  watch.disconnect();
});

it("a policy that is none stops the server before it serves unrecorded requests", async () => {
  await expect(start(`${head}rules: [{level: All}]`)).rejects.toThrow(
    'loading audit policy file /etc/policy.yaml: rules[0].level: Unsupported value: "All"',
  );
});

it("a log rotates at its size limit, and old files are compressed and deleted", async () => {
  const disk = createMemoryDisk();
  const clock = clockOf();
  const compress = async (bytes: Uint8Array): Promise<Uint8Array> => {
    const { gzipSync } = await import("node:zlib");
    return gzipSync(bytes);
  };
  const options = { path: "/log/audit.log", bytesMax: 10, backupsMax: 2, daysMax: 0, compress };
  const log = new LogFile(options, { disk, clock, logger: silentTelemetry.logger });
  for (const line of ["first", "second", "third", "fourth", "much longer than a file may be", "last"]) {
    await log.append([line]);
    await clock.advance(1000);
  }
  await log.close();
  const names = await disk.list("/log");
  expect(names).toHaveLength(3);
  expect(names.filter((name) => /^audit-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log\.gz$/.test(name))).toHaveLength(2);
  expect(text(await contentOf(disk, "/log/audit.log"))).toBe("last\n");
  const newest = names.filter((name) => name.endsWith(".gz")).at(-1) ?? "";
  expect(text(gunzipSync(await contentOf(disk, `/log/${newest}`)))).toBe("much longer than a file may be\n");
  // After a restart, the existing file is appended to.
  const next = new LogFile(options, { disk, clock, logger: silentTelemetry.logger });
  await next.append(["more"]);
  expect(text(await contentOf(disk, "/log/audit.log"))).toBe("last\nmore\n");
});

it("a webhook gets events many at a time, and again when it was busy", async () => {
  const bodies: { readonly kind: string; readonly items: readonly Line[] }[] = [];
  const httpClient: HttpClient = {
    origin: (url, tls) => ({
      request: async ({ target, headers, body }) => {
        expect([url, target, tls?.ca, headers?.["authorization"]]).toEqual(["https://audit", "/in", "CA", "Bearer t"]);
        bodies.push(JSON.parse(text(body ?? new Uint8Array(0))) as (typeof bodies)[number]);
        return {
          status: bodies.length === 1 ? 503 : 200,
          headers: {},
          body: (async function* () {})(),
          cancel: () => undefined,
        };
      },
      upgrade: () => Promise.reject(new AppError("net.unreachable", "no")),
      close: () => undefined,
    }),
  };
  const files: Readonly<Record<string, string>> = {
    "/etc/policy.yaml": `${head}omitStages: [RequestReceived]\nrules: [{level: Metadata, verbs: [create]}]`,
    "/etc/hook.yaml": `
clusters: [{name: a, cluster: {server: "https://audit/in", certificate-authority: ca.pem}}]
users: [{name: u, user: {token: t}}]
contexts: [{name: c, context: {cluster: a, user: u}}]
current-context: c`,
    "/etc/ca.pem": "CA",
  };
  const readFile = (path: string): string => files[path] ?? "";
  const clock = clockOf();
  const flags = ["--audit-policy-file=/etc/policy.yaml", "--audit-webhook-config-file=/etc/hook.yaml"];
  const host = { files: { disk: createMemoryDisk(), readFile, print: () => undefined } };
  const test = await createTestServer(clock, flags, httpClient, {}, host);
  for (const name of ["a", "b"]) await test.send({ method: "POST", path: maps, body: { metadata: { name } } });
  await clock.advance(29_000);
  expect(bodies).toEqual([]);
  await clock.advance(2_000);
  expect(bodies).toHaveLength(1);
  await clock.advance(10_000);
  expect(bodies).toHaveLength(2);
  expect(bodies[1]).toEqual(bodies[0]);
  expect(bodies[1]?.kind).toBe("EventList");
  expect(bodies[1]?.items.map((event) => (event["objectRef"] as { name: string }).name)).toEqual(["a", "b"]);
});

it("a request for history is recorded, but never its answer, which can hold Secrets", async () => {
  const { test, lines } = await start(`${head}rules: [{level: RequestResponse}]`);
  const path = "/apis/history.keelson.io/v1/states?showSecrets=true";
  await test.send({ path });
  const last = (await lines()).at(-1);
  expect(last).toMatchObject({ requestURI: path, objectRef: { resource: "states" }, responseStatus: { code: 200 } });
  expect(last).not.toHaveProperty("responseObject");
});
