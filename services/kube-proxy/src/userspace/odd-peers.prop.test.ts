// Proves over real sockets that no client, endpoint or change of endpoints throws outside its own connection in the
// userspace mode. That would end the process, and fails this file as an unhandled error.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { createNodeClock, createNodeConnections, createNodeDatagrams } from "@keelson/adapters";
import type { Connections, DatagramPeer, Datagrams } from "@keelson/ports";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import type { Frontend } from "./frontends.ts";
import { TcpProxy } from "./tcp-proxy.ts";
import { UdpProxy } from "./udp-proxy.ts";

const host = "127.0.0.1";
const clock = createNodeClock();

function frontend(protocol: Frontend["protocol"], ...ports: readonly number[]): Frontend {
  const endpoints = ports.map((port) => ({ address: host, port }));
  return { protocol, address: `${host}:0`, endpoints, affinitySeconds: undefined, lets: () => true };
}

const behaviour = fc.record({
  bytes: fc.constantFrom(0, 1, 300_000),
  isReading: fc.boolean(),
  ending: fc.constantFrom("end", "destroy", "resetAndDestroy"),
});
type Behaviour = typeof behaviour extends fc.Arbitrary<infer T> ? T : never;

function act(socket: Socket, { bytes, isReading, ending }: Behaviour): Promise<unknown> {
  if (isReading) socket.resume();
  socket.write(Buffer.alloc(bytes));
  socket[ending]();
  setImmediate(() => socket.destroy());
  return new Promise((resolve) => socket.once("close", resolve));
}

test("TCP peers that flood, do not read, half-close or reset", { timeout: 60_000 }, async () => {
  let serving: Behaviour | undefined;
  const endpoint = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on("error", () => undefined);
    if (serving === undefined) socket.resume().end("ok");
    else void act(socket, serving);
  });
  await once(endpoint.listen(0, host), "listening");
  const real = createNodeConnections();
  let port = 0;
  const connections: Connections = {
    ...real,
    listen: async (...args) => {
      const listener = await real.listen(...args);
      port = Number(listener.address.split(":")[1]);
      onTestFinished(() => listener.close());
      return listener;
    },
  };
  onTestFinished(() => void endpoint.close());
  await new TcpProxy({ clock, connections }, frontend("TCP", (endpoint.address() as AddressInfo).port)).open();
  await fc.assert(
    fc.property(behaviour, behaviour, async (client, server) => {
      serving = server;
      const socket = connect({ host, port, allowHalfOpen: true }).on("error", () => undefined);
      await once(socket, "connect");
      await act(socket, client);
    }),
    { numRuns: 100, seed: 1, endOnFailure: true },
  );
  serving = undefined;
  const socket = connect(port, host);
  expect(String((await once(socket, "data"))[0])).toBe("ok");
  socket.destroy();
});

test("UDP clients with any source port, while endpoints change and the Service goes", { timeout: 60_000 }, async () => {
  const [first, second, sink] = [createSocket("udp4"), createSocket("udp4"), createSocket("udp4")];
  for (const socket of [first, second]) socket.on("message", (bytes, from) => socket.send(bytes, from.port, host));
  for (const socket of [first, second, sink]) {
    await once(socket.bind(0, host), "listening");
    onTestFinished(() => void socket.close());
  }
  const ports = [first, second].map((socket) => socket.address().port);
  const datagram = fc.record({ from: fc.constantFrom(0, sink.address().port), bytes: fc.constantFrom(0, 1, 65_507) });
  const step = fc.oneof(datagram, fc.subarray(ports, { minLength: 1 }), fc.constant("pause"));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 8 }), async (steps) => {
      const real = createNodeDatagrams();
      let deliver: ((bytes: Uint8Array, from: DatagramPeer) => void) | undefined;
      const datagrams: Datagrams = {
        open: (address, onDatagram) => {
          deliver ??= onDatagram;
          return real.open(address, onDatagram);
        },
      };
      const proxy = new UdpProxy({ clock, datagrams }, frontend("UDP", ...ports));
      await proxy.open();
      for (const one of steps) {
        if (one === "pause") await new Promise((resolve) => void setTimeout(resolve, 1));
        else if (Array.isArray(one)) proxy.setFrontend(frontend("UDP", ...one));
        else deliver?.(new Uint8Array(one.bytes), { address: host, port: one.from });
      }
      const marker = `after ${clock.monoMs()}`;
      const echoed: string[] = [];
      sink.removeAllListeners("message").on("message", (bytes) => echoed.push(bytes.toString()));
      const sendMarker = (): readonly string[] => {
        deliver?.(Buffer.from(marker), { address: host, port: sink.address().port });
        return echoed;
      };
      await expect.poll(sendMarker, { interval: 2, timeout: 20_000 }).toContain(marker);
      proxy.stopListening();
    }),
    { numRuns: 100, seed: 1, endOnFailure: true },
  );
});
