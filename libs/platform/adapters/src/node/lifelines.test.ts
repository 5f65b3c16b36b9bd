// Proves that a process's exit is reported only when it is certain (its known address refuses connections, or has a new
// process), never for an unrecognised address, which may belong to another machine; and that heartbeats arrive.
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, test, vi } from "vitest";
import type { Lifeline } from "@keelson/ports";
import { silentTelemetry } from "@keelson/sim";
import { LifelineFollowers, serveHealth } from "./health-server.ts";
import { createNodeLifelines, networkHere } from "./lifelines.ts";

const servers: Server[] = [];

afterEach(() => servers.splice(0).forEach(end));

/** Answers as a health endpoint does. Resolves with its port. */
async function live(boot: string, port = 0): Promise<number> {
  const server = createServer((_request, response) => {
    response.writeHead(200);
    response.write(`${boot}\n`);
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  return (server.address() as AddressInfo).port;
}

function end(server: Server): void {
  server.close();
  server.closeAllConnections();
}

/** Resolves with true when told, with false after `limitMs`. */
function told(
  boot: string,
  port: number,
  limitMs: number,
  { own, network }: { readonly own?: Lifeline; readonly network?: string | undefined } = {},
): Promise<boolean> {
  return new Promise((resolve) => {
    const lifeline = { address: `127.0.0.1:${port}`, boot, network };
    const held = createNodeLifelines(own).follow(lifeline, () => done(true));
    const timer = setTimeout(() => done(false), limitMs);
    function done(answer: boolean): void {
      clearTimeout(timer);
      held.close();
      resolve(answer);
    }
  });
}

/** Lets the connection be made. */
async function connected(server: Server | undefined): Promise<void> {
  await new Promise<void>((resolve) => server?.once("request", () => setImmediate(() => setImmediate(resolve))));
}

test("a process that was known and is gone has ended", async () => {
  const port = await live("one");
  const answer = told("one", port, 5_000);
  await connected(servers[0]);
  await new Promise((resolve) => setTimeout(resolve, 50));
  servers.splice(0).forEach(end);
  expect(await answer).toBe(true);
});

test("a successor at the same address means that the predecessor has ended", async () => {
  const port = await live("one");
  const answer = told("one", port, 5_000);
  await connected(servers[0]);
  await new Promise((resolve) => setTimeout(resolve, 50));
  const [first] = servers.splice(0);
  first?.close();
  const again = live("two", port);
  first?.closeAllConnections();
  await again;
  expect(await answer).toBe(true);
});

test("a broken connection to a living process proves nothing", async () => {
  const port = await live("one");
  const answer = told("one", port, 400);
  await connected(servers[0]);
  servers[0]?.closeAllConnections();
  expect(await answer).toBe(false);
});

test("in the same network nobody, or somebody else, at the address is proof enough", async () => {
  const own = { address: "127.0.0.1:1", boot: "own", network: networkHere() };
  expect(own.network).toMatch(/^[0-9a-f-]{36}\/\d+$/);
  const port = await live("other");
  const ended = (network: string | undefined): Promise<boolean> => told("one", port, 300, { own, network });
  expect([await ended(own.network), await ended("elsewhere/1"), await ended(undefined)]).toEqual([true, false, false]);
  servers.splice(0).forEach(end);
  expect([await ended(own.network), await ended("elsewhere/1")]).toEqual([true, false]);
});

test("nobody, or somebody else, at an address that was never recognised proves nothing", async () => {
  const port = await live("other");
  expect(await told("one", port, 300)).toBe(false);
  servers.splice(0).forEach(end);
  expect(await told("one", port, 300)).toBe(false);
});

test("who follows hears the beats, and is counted for as long", async () => {
  const followers = new LifelineFollowers();
  const address = "127.0.0.1:28871";
  const own = { address, boot: "one" };
  await serveHealth(address, silentTelemetry, () => [], own.boot, followers);
  const leader = createNodeLifelines(own, followers);
  const heard: (number | undefined)[] = [];
  const held = createNodeLifelines(undefined).follow(
    own,
    () => undefined,
    (patienceMs) => void heard.push(patienceMs),
  );
  await vi.waitFor(() => expect(leader.beat(3_800)).toBe(1));
  expect(leader.beat(5_000)).toBe(1);
  await vi.waitFor(() => expect(heard).toEqual([3_800, 5_000]));
  held.close();
  await vi.waitFor(() => expect(leader.beat(1)).toBe(0));
  expect(heard).toEqual([3_800, 5_000]);
});
