// Proves that a server that is not ready is distinguished from an unreachable machine.
import { once } from "node:events";
import { createServer as createTcpServer, type Server } from "node:net";
import { createServer } from "node:https";
import { afterAll, expect, test, vi } from "vitest";
import { createCa, issueCertificate } from "@keelson/pki";
import { askApiServers } from "./ask-api-server.ts";

const ca = await createCa("test");
const leaf = await issueCertificate(ca, {
  commonName: "api",
  usage: ["server"],
  dnsNames: [],
  addresses: ["127.0.0.1"],
});
const servers: Server[] = [];
const ask = askApiServers(() => ca.certificate);

afterAll(() => servers.forEach((server) => server.close()));

async function listen(server: Server): Promise<number> {
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

test.each([
  [200, "ready"],
  [500, "unwell"],
])("an answer %d is %s", async (status, health) => {
  const server = createServer({ cert: leaf.certificate, key: leaf.key }, (_, response) =>
    response.writeHead(status).end(),
  );
  expect(await ask({ host: "127.0.0.1", port: await listen(server) })).toBe(health);
});

test.each([
  [200, 1],
  [500, 0],
])("a late answer %d is unwell, and is reported as ready %d times", async (status, times) => {
  const server = createServer({ cert: leaf.certificate, key: leaf.key });
  const [requested, onLateReady] = [once(server, "request"), vi.fn<() => void>()];
  expect(await ask({ host: "127.0.0.1", port: await listen(server) }, onLateReady)).toBe("unwell");
  const [request, response] = await requested;
  response.writeHead(status).end();
  await once(request.socket, "close");
  await vi.waitFor(() => expect(onLateReady).toHaveBeenCalledTimes(times));
});

test("a server that accepts connections but does not respond is unwell; a closed port is gone", async () => {
  const server = createTcpServer((socket) => socket.on("error", () => socket.destroy()).resume());
  const port = await listen(server);
  expect(await ask({ host: "127.0.0.1", port })).toBe("unwell");
  await new Promise((resolve) => server.close(resolve));
  expect(await ask({ host: "127.0.0.1", port })).toBe("gone");
});

test("a server is not gone because the asking process stalls", async () => {
  const port = await listen(createServer({ cert: leaf.certificate, key: leaf.key }, (_, response) => response.end()));
  // The CA is read at the start of each attempt, so the stall begins between the SYN and the event of the connection.
  const askAndStall = askApiServers(() => {
    process.nextTick(() => process.nextTick(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 250)));
    return ca.certificate;
  });
  await new Promise(setImmediate);
  expect(await askAndStall({ host: "127.0.0.1", port })).toBe("ready");
});
