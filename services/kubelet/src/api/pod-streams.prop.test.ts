// Proves that no request to the kubelet's stream endpoints, and no answer of the runtime's streaming server, causes an
// internal error or leaves a connection open. It runs the real server and client on loopback.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { createNodeHttpClient, createNodeHttpServer } from "@keelson/adapters/http";
import { createNodeClock } from "@keelson/adapters/node";
import type { HttpListener } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createMemoryDisk, silentTelemetry } from "@keelson/sim";
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { oddAnswer, play, type Answer } from "../../test/odd-peers.ts";
import { serveKubeletApi, type ApiPort, type KubeletApiOptions } from "./api-server.ts";

const switched: Answer = {
  pieces: ["HTTP/1.1 101 X\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\noutput"],
  then: "end",
};
const upgrade = "Connection: Upgrade\r\nUpgrade: SPDY/3.1";
const clock = createNodeClock();
const failures: unknown[] = [];
const scope = createScope("test", { clock, onFailure: (_path, error) => void failures.push(error) });
const sockets = new Set<Socket>();
let answer = switched;
let url = "";
let api: HttpListener;
const streamingServer = createServer((socket) => {
  sockets.add(socket.on("close", () => sockets.delete(socket)));
  play(socket, answer);
});
const ownUrl = (): string => `http://127.0.0.1:${(streamingServer.address() as AddressInfo).port}/exec/token`;

beforeAll(async () => {
  await once(streamingServer.listen(0, "127.0.0.1"), "listening");
  const log = (level: string, _message: string, fields: object): unknown => level === "error" && failures.push(fields);
  const streamUrl = () => Promise.resolve(url);
  const options = {
    clock,
    scope,
    disk: createMemoryDisk(),
    telemetry: { ...silentTelemetry, logger: { ...silentTelemetry.logger, log } },
    logRoot: "/logs",
    hasDebuggingHandlers: true,
    components: { find: () => undefined },
    nodeMetrics: { expose: () => Promise.resolve(undefined), recent: () => ({ node: [], containers: [] }) },
    pods: () => [{ metadata: { namespace: "d", name: "p", uid: "u" }, spec: { containers: [{ name: "c" }] } }],
    runtimePod: () => ({
      sandboxes: [{ id: "s", ready: true }],
      containers: [{ id: "c", name: "c", attempt: 0, phase: "running" }],
    }),
    runtime: { exec: streamUrl, attach: streamUrl, portForward: streamUrl },
    http: createNodeHttpClient(),
    access: { authorize: () => Promise.resolve({ kind: "allowed" }) },
  };
  const plainText = { httpServer: createNodeHttpServer(), address: "127.0.0.1:0" } as ApiPort;
  api = await serveKubeletApi(options as unknown as KubeletApiOptions, plainText);
});

afterAll(async () => {
  await api.close(0);
  await scope.stop();
  streamingServer.close();
});

/** Sends a request. Returns what arrives until the server closes the connection, or until the client leaves. */
async function send(request: string, leaves?: { readonly afterMs: number; readonly resets: boolean }): Promise<string> {
  const socket = connect(Number(api.address.split(":")[1]), "127.0.0.1");
  await once(socket, "connect");
  let received = "";
  socket.setEncoding("latin1").on("data", (text: string) => (received += text));
  socket.on("error", () => socket.destroy()).write(request, "latin1");
  const timer =
    leaves && setTimeout(() => (leaves.resets ? socket.resetAndDestroy() : socket.destroy()), leaves.afterMs);
  await new Promise((resolve) => socket.on("close", resolve));
  clearTimeout(timer);
  return received;
}

const path = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.constantFrom("/exec/d/p/c", "/attach/d/p/u/c", "/portForward/d/p", "/containerLogs/d/p/c"),
  },
  {
    weight: 1,
    arbitrary: fc
      .array(
        fc.constantFrom(
          "exec",
          "portForward",
          "containerLogs",
          "d",
          "p",
          "c",
          "..",
          "%",
          "%00",
          "%2f",
          "",
          "__proto__",
        ),
        { maxLength: 6 },
      )
      .map((parts) => `/${parts.join("/")}`),
  },
);
const parameter = fc.tuple(
  fc.constantFrom(
    "command",
    "input",
    "output",
    "tty",
    "port",
    "follow",
    "previous",
    "tailLines",
    "limitBytes",
    "sinceSeconds",
    "sinceTime",
    "__proto__",
    "%",
  ),
  fc.constantFrom("1", "true", "0", "", "-1", "1e99", "999999999999999", "80,x", "%ff", "%", "0000-00-00T00:00:00Z"),
);
const oddRequest = fc
  .tuple(
    fc.constantFrom("GET", "GET", "POST", "HEAD", "PUT"),
    path,
    fc.array(parameter, { maxLength: 4 }),
    fc.constantFrom(
      upgrade,
      upgrade,
      upgrade,
      "Connection: Upgrade\r\nUpgrade: websocket",
      "Upgrade: x",
      "X: y",
      `${upgrade}\r\nContent-Length: 9`,
      `${upgrade}\r\nTransfer-Encoding: chunked`,
    ),
    fc.string({ unit: "binary-ascii" }),
  )
  .map(
    ([method, target, query, headers, rest]) =>
      `${method} ${target}?${query.map((pair) => pair.join("=")).join("&")} HTTP/1.1\r\nHost: k\r\n${headers}\r\n\r\n${rest}`,
  );

test("an odd client or runtime costs one request", { timeout: 600_000 }, async () => {
  const leaves = fc.record({ afterMs: fc.constantFrom(0, 5, 25), resets: fc.boolean() });
  const oddUrl = fc.constantFrom("", "/exec/token", "http://", "http://[/x");
  const runtime = fc.record({
    says: fc.oneof(oddAnswer, fc.constant({ ...switched, then: "wait" as const })),
    url: fc.oneof({ weight: 8, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary: oddUrl }),
  });
  const property = fc.property(oddRequest, leaves, runtime, async (request, leaving, peer) => {
    [answer, url] = [peer.says, peer.url ?? ownUrl()];
    await send(request, leaving);
    [answer, url] = [switched, ownUrl()];
    expect(await send(`POST /exec/d/p/c?command=true HTTP/1.1\r\nHost: k\r\n${upgrade}\r\n\r\n`)).toMatch(
      /^HTTP\/1.1 101 .*output$/s,
    );
    // The kubelet waits 30 s for a runtime that does not answer, also after the client has left.
    await vi.waitFor(() => expect(sockets.size).toBe(0), { timeout: 40_000, interval: 2 });
    expect(failures.splice(0)).toEqual([]);
  });
  await fc.assert(property, { seed: 28, numRuns: 100, endOnFailure: true });
});
