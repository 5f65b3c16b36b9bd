// Tests that Services and endpoints cannot use special addresses, and that existing ones can still be updated and
// deleted.
import { createVirtualClock } from "@keelson/sim";
import { expect, it } from "vitest";
import { ensure } from "../storage/system-writes.ts";
import { createTestServer, type TestServer } from "../testing/test-server.ts";

const core = "/api/v1/namespaces/default";
const slices = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
const headers = { "content-type": "application/merge-patch+json" };
const metadata = { name: "web", namespace: "default" };

const start = (...flags: readonly string[]): Promise<TestServer> =>
  createTestServer(
    createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))),
    flags,
  );

/** Status codes for a Service, an Endpoints object and an EndpointSlice with the address. */
async function codesFor(test: TestServer, ip: string): Promise<readonly number[]> {
  const objects = {
    [`${core}/services`]: { spec: { ports: [{ port: 7443 }], externalIPs: [ip] } },
    [`${core}/endpoints`]: { subsets: [{ notReadyAddresses: [{ ip }] }] },
    [slices]: { addressType: ip.includes(":") ? "IPv6" : "IPv4", endpoints: [{ addresses: [ip] }] },
  };
  const answers = Object.entries(objects).map(([path, object]) =>
    test.send({ method: "POST", path: `${path}?dryRun=All`, body: { metadata, ...object } }),
  );
  return (await Promise.all(answers)).map(({ code }) => code);
}

it("special addresses are invalid, and their neighbours are not", async () => {
  const test = await start("--bind-address=0.0.0.0");
  const special = [
    "127.0.0.1",
    "127.9.1.4",
    "0.0.0.0",
    "169.254.0.7",
    "224.0.0.251",
    "::",
    "::1",
    "fe80::1",
    "ff02::1",
  ];
  for (const ip of [...special, "::ffff:127.0.0.1"]) expect(await codesFor(test, ip), ip).toEqual([422, 422, 422]);
  for (const ip of ["128.0.0.1", "169.255.0.1", "224.0.1.1", "::2", "fec0::1"])
    expect(await codesFor(test, ip), ip).toEqual([201, 201, 201]);
});

it("a server on loopback admits loopback endpoints, and no such external IP", async () => {
  const test = await start();
  expect(await codesFor(test, "127.0.0.1")).toEqual([422, 201, 201]);
  expect(await codesFor(test, "169.254.0.7")).toEqual([422, 422, 422]);
});

it("a stored Service keeps its address and gets no other", async () => {
  const test = await start();
  const spec = { clusterIP: "None", externalIPs: ["127.0.0.1"] };
  await ensure(test.server, "/registry/services/specs/default/web", {
    apiVersion: "v1",
    kind: "Service",
    metadata,
    spec,
  });
  const path = `${core}/services/web`;
  const patch = async (body: object): Promise<number> =>
    (await test.send({ method: "PATCH", path, body, headers })).code;
  expect(await patch({ metadata: { labels: { a: "b" } } })).toBe(200);
  expect(await patch({ spec: { externalIPs: ["127.0.0.1", "127.0.0.2"] } })).toBe(422);
  expect((await test.send({ method: "DELETE", path })).code).toBe(200);
});

it("DenyServiceExternalIPs refuses every external IP", async () => {
  const test = await start("--enable-admission-plugins=DenyServiceExternalIPs");
  expect(await codesFor(test, "192.0.2.1")).toEqual([403, 201, 201]);
});
