// Proves that no answer of a pod, and no probe in a stored pod, makes the prober throw, hang or keep a connection. It runs
// the real clients against a server on loopback.
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { createGrpcJsClient } from "@keelson/adapters/grpc-js";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, createNodeNetProbe } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { oddAnswer, play, type Answer } from "../../test/odd-peers.ts";
import type { ProbeTarget } from "./contract.ts";
import { createNetworkProber } from "./network-prober.ts";

const healthy: Answer = { pieces: ["HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"], then: "wait" };
const shortMs = 30;
const longMs = 60_000;
const sockets = new Set<Socket>();
let answer = healthy;
let port = 0;
const server = createServer((socket) => {
  sockets.add(socket.on("close", () => sockets.delete(socket)));
  play(socket, answer);
});

beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  ({ port } = server.address() as AddressInfo);
});
afterAll(() => void server.close());

/** Parses every origin as the real client does, but connects only to the test's server, wherever a redirect points. */
const http: HttpClient = {
  origin: (address, tls) => {
    const origin = createNodeHttpClient().origin(address, tls);
    const refuse = () => Promise.reject(new AppError("net.unreachable", "not the test's server"));
    return address.endsWith(`://127.0.0.1:${port}`) ? origin : { ...origin, request: refuse };
  },
};
const prober = createNetworkProber({
  clock: createNodeClock(),
  http,
  net: createNodeNetProbe(),
  rpc: createGrpcJsClient(),
  hostIp: "127.0.0.1",
});
const target: ProbeTarget = {
  pod: { metadata: {}, spec: { hostNetwork: true, containers: [] } },
  runtime: { uid: "u", namespace: "d", name: "p", containers: [], sandboxes: [] },
  container: { name: "c" },
  containerId: "c",
};

async function expectNoTrace(): Promise<void> {
  answer = healthy;
  expect(await prober.http(target, { port }, longMs)).toMatchObject({ passed: true });
  await vi.waitFor(() => expect(sockets.size).toBe(0), { timeout: longMs, interval: 2 });
}

test("an odd answer costs one probe", { timeout: 600_000 }, async () => {
  const probes = {
    http: () => prober.http(target, { port }, shortMs),
    https: () => prober.http(target, { port, scheme: "HTTPS" }, shortMs),
    tcp: () => prober.tcp(target, { host: undefined, port }, shortMs),
    grpc: () => prober.grpc(target, { port, service: "" }, shortMs),
  };
  const kinds = fc.constantFrom("http", "http", "http", "http", "https", "tcp", "grpc" as const);
  const badPort: Answer = {
    pieces: ["HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:99999/\r\nContent-Length: 0\r\n\r\n"],
    then: "end",
  };
  const property = fc.property(kinds, oddAnswer, async (kind, odd) => {
    answer = odd;
    const { passed, status = 0 } = await probes[kind]();
    if (kind !== "tcp") expect(passed).toBe(status >= 200 && status < 400);
    await expectNoTrace();
  });
  await fc.assert(property, { seed: 28, numRuns: 80, examples: [["http", badPort]] });
});

test("an odd path, header, host or port costs one probe", { timeout: 600_000 }, async () => {
  const word = fc.oneof(fc.string({ unit: "binary" }), fc.constantFrom("\ud800", "%", "//", "a\r\nb: c", ""));
  const name = fc.oneof(
    word,
    fc.constantFrom("Host", "__proto__", "Content-Length", "Transfer-Encoding", "Upgrade", "Expect"),
  );
  const action = fc.record({
    path: word,
    host: fc.constantFrom("", "", "", "127.0.0.1", "a b", "[::", "::::", "%", "a/b"),
    port: fc.constantFrom(port, port, port, 0, -1, 70_000, "absent"),
    httpHeaders: fc.array(fc.record({ name, value: word }), { maxLength: 3 }),
  });
  const property = fc.property(action, async (httpGet) => {
    answer = healthy;
    const { passed, output } = await prober.http(target, httpGet, longMs);
    expect(passed === true).toBe(output === "");
    await expectNoTrace();
  });
  await fc.assert(property, {
    seed: 28,
    numRuns: 60,
    examples: [[{ path: "\ud800", host: "", port, httpHeaders: [] }]],
  });
});
