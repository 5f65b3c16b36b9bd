// Proves that a client which reads late, and pings meanwhile, gets everything that an API server sent before it closed.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { serveFront } from "./balancer.ts";

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

test("the end of the server's connection does not discard its output", async () => {
  const output = Buffer.alloc(512 * 1024);
  const backend = createServer((socket) => void socket.resume().end(output)).listen(0, "127.0.0.1");
  await once(backend, "listening");
  const front = await serveFront(0, [{ port: portOf(backend), healthy: () => true }]);
  onTestFinished(() => {
    front.close();
    backend.close();
  });
  const client = connect(portOf(front), "127.0.0.1").pause();
  const ended = once(client, "end");
  for (let ping = 0; ping < 10; ping++) {
    await sleep(20);
    client.write("ping");
  }
  let received = 0;
  client.on("data", (bytes) => (received += bytes.length)).resume();
  await ended;
  expect(received).toBe(output.length);
});
