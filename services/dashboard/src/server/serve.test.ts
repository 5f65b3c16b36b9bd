// Tests whom the dashboard's server admits: the checks of Host, Origin and the key.
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { json } from "node:stream/consumers";
import { afterAll, beforeAll, expect, it } from "vitest";
import { WebSocket } from "ws";
import { type Dashboard, serveDashboard } from "./serve.ts";

const key = "0123456789abcdef";
const none = { ca: undefined, certificate: undefined, key: undefined, token: undefined, namespace: undefined };
let dashboard: Dashboard;

beforeAll(async () => {
  const loadKubeconfig = () => ({ ...none, servers: ["http://127.0.0.1:1"] });
  dashboard = await serveDashboard({ access: { mode: "personal", key, loadKubeconfig }, host: "127.0.0.1", port: 0 });
}, 120_000);
afterAll(() => dashboard.close());

async function send(path: string, headers: Record<string, string>, body?: object): Promise<IncomingMessage> {
  const sent = request(dashboard.url + path, { method: body ? "POST" : "GET", headers, agent: false });
  return (await once(sent.end(JSON.stringify(body)), "response"))[0];
}

/** The type of the first message, or the code with which the server closed the socket. */
async function answerTo(first: string, origin = dashboard.url): Promise<unknown> {
  const socket = new WebSocket(`${dashboard.url}/stream`, { origin });
  await once(socket, "open");
  socket.send(first);
  const message = once(socket, "message").then(([data]) => JSON.parse(String(data)).type);
  return Promise.race([message, once(socket, "close").then(([code]) => code)]).finally(() => socket.terminate());
}

it("serves the page with a strict content security policy, and only under names of loopback", async () => {
  const policy = (await send("/objects/pods", { host: "localhost:9000" })).headers["content-security-policy"];
  expect(policy).toMatch(/^default-src 'none'; script-src 'self';.*frame-ancestors 'none'/);
  expect(policy).not.toContain("unsafe");
  for (const host of ["rebound.example", "localhost.rebound.example"])
    expect((await send("/", { host })).statusCode).toBe(421);
  expect((await send("/assets/..%2fpackage.json", {})).statusCode).toBe(404);
});

it("opens a stream only for its own origin and the key", async () => {
  const hello = (token: unknown): string => JSON.stringify({ type: "hello", token });
  expect(await answerTo(hello(key))).toBe("welcome");
  await expect(answerTo(hello(key), "http://127.0.0.1:1")).rejects.toThrow("403");
  for (const first of [hello("wrong"), hello(null), '{"type":"start","id":1,"operation":"session"}'])
    expect(await answerTo(first)).toBe(4401);
  expect(await answerTo("not JSON")).toBe(1008);
});

it("a one-time key works once, and not from another origin", async () => {
  const body = { key: dashboard.issueOneTimeKey() };
  expect((await send("/auth/key", { origin: "http://other.example" }, body)).statusCode).toBe(403);
  expect(await json(await send("/auth/key", { origin: dashboard.url }, body))).toEqual({ token: key });
  expect((await send("/auth/key", { origin: dashboard.url }, body)).statusCode).toBe(400);
  expect((await send("/auth/key", { origin: dashboard.url }, { key: "x".repeat(70_000) })).statusCode).toBe(413);
});
