// Proves that a client is connected to only one API server, even when the first one refused the connection.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import { freePorts } from "../../../../test/harness/free-ports.ts";
import { serveFront } from "./balancer.ts";

const servers: Server[] = [];
afterAll(() => servers.forEach((server) => server.close()));

test("a connection goes on undisturbed after another server refused it", async () => {
  const [closed = 0, balancerPort = 0] = await freePorts(2);
  let connections = 0;
  const backend = createServer((socket) => {
    connections++;
    socket.on("error", () => undefined).pipe(socket);
  });
  await new Promise<void>((resolve) => backend.listen(0, "127.0.0.1", resolve));
  servers.push(backend);
  const { port } = backend.address() as AddressInfo;
  servers.push(
    await serveFront(
      balancerPort,
      [closed, port].map((each) => ({ port: each, healthy: () => true })),
    ),
  );
  const client = connect(balancerPort, "127.0.0.1");
  const heard: string[] = [];
  client.on("data", (chunk) => heard.push(String(chunk)));
  await once(client, "connect");
  client.write("a");
  await sleep(1_300); // longer than an attempt to connect may take
  client.write("b");
  await expect.poll(() => heard.join("")).toBe("ab");
  expect(connections).toBe(1);
  client.destroy();
});
