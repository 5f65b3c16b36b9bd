// Proves over real sockets that nothing a client or an upstream server sends ends the process or spoils a later answer.
// An exception outside a query fails this file as an unhandled error.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { createNodeClock, createNodeConnections, createNodeDatagrams, createNodeEntropy } from "@keelson/adapters";
import { resources } from "@keelson/api";
import { withLength } from "@keelson/dns";
import { createMemoryApi } from "@keelson/memory-api";
import type { Clock, DatagramPeer, Datagrams } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import packet, { type DecodedPacket, type RecordType } from "dns-packet";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { parseDnsConfig } from "./config.ts";
import { createDnsService } from "./service.ts";

const host = "127.0.0.1";
const known = "web.default.svc.cluster.local";

type Damage = { readonly length: number | undefined; readonly changes: readonly (readonly [number, number])[] };

const damage: fc.Arbitrary<Damage> = fc.record({
  length: fc.option(fc.nat(90), { nil: undefined, freq: 2 }),
  changes: fc.array(fc.tuple(fc.nat(90), fc.oneof(fc.nat(255), fc.constantFrom(0, 0xc0, 0xff, 41))), { maxLength: 3 }),
});

function damaged(bytes: Uint8Array, { length, changes }: Damage): Uint8Array {
  const copy = Uint8Array.from(bytes.subarray(0, length));
  for (const [at, value] of changes) if (at < copy.length) copy[at] = value;
  return copy;
}

function queryFor(name: string, type: RecordType = "A"): Uint8Array {
  return packet.encode({ type: "query", id: 7, questions: [{ name, type }] });
}

function responseTo(query: Uint8Array, flags = 0): Uint8Array {
  const { id, questions = [] } = packet.decode(Buffer.from(query));
  const answers = questions.map(({ name }) => ({ name, type: "A" as const, ttl: 20, data: "192.0.2.1" }));
  return packet.encode({ type: "response", id, flags, questions, answers });
}

type Rig = {
  /** What the upstream server sends before its real response, and whether that needs TCP. */
  readonly upstream: { damage: Damage | undefined; isTruncating: boolean; skippedMs: number };
  readonly port: number;
  /** Delivers a datagram as if it came from this peer. */
  readonly deliver: (bytes: Uint8Array, from: DatagramPeer) => void;
};

async function startRig(): Promise<Rig> {
  const upstream: Rig["upstream"] = { damage: undefined, isTruncating: false, skippedMs: 0 };
  const overTcp = createServer((socket) =>
    socket
      .on("error", () => undefined)
      .once("data", (bytes) => {
        const response = responseTo(Buffer.from(bytes).subarray(2));
        socket.end(withLength(upstream.damage === undefined ? response : damaged(response, upstream.damage)));
      }),
  );
  await once(overTcp.listen(0, host), "listening");
  const tcpAddress = `${host}:${(overTcp.address() as { port: number }).port}`;
  const overUdp = createSocket("udp4").on("message", (query, from) => {
    const response = responseTo(query, upstream.isTruncating ? packet.TRUNCATED_RESPONSE : 0);
    if (upstream.damage !== undefined && !upstream.isTruncating)
      overUdp.send(damaged(response, upstream.damage), from.port, host);
    overUdp.send(response, from.port, host);
  });
  await once(overUdp.bind(0, host), "listening");
  const real = { clock: createNodeClock(), datagrams: createNodeDatagrams(), connections: createNodeConnections() };
  const clock = Object.assign(Object.create(real.clock) as Clock, {
    monoMs: () => real.clock.monoMs() + upstream.skippedMs,
  });
  let deliver: Rig["deliver"] | undefined;
  const datagrams: Datagrams = {
    open: (address, onDatagram) => {
      deliver ??= onDatagram;
      return real.datagrams.open(address, onDatagram);
    },
  };
  const client = createMemoryApi(real.clock);
  await client.create(resources.services, {
    metadata: { name: "web", namespace: "default" },
    spec: { clusterIP: "10.96.0.7" },
  });
  await client.create(resources.services, {
    metadata: { name: "out", namespace: "default" },
    spec: { type: "ExternalName", externalName: "out.test" },
  });
  const parsed = parseDnsConfig(["--kubeconfig=none", "--port=0", `--forward=${host}`], {});
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const service = createDnsService(
    {
      clock,
      client,
      datagrams,
      connections: { ...real.connections, connect: (_, timeoutMs) => real.connections.connect(tcpAddress, timeoutMs) },
      entropy: createNodeEntropy(),
      scope: createScope("dns", { clock, onFailure: (where, error) => expect.fail(`${where}: ${String(error)}`) }),
      telemetry: silentTelemetry,
      instance: "one",
      servers: () => [{ address: host, port: overUdp.address().port }],
    },
    parsed.config,
  );
  await service.start();
  onTestFinished(async () => {
    await service.stop();
    overUdp.close();
    overTcp.close();
  });
  return { upstream, port: Number(service.address.split(":")[1]), deliver: (bytes, from) => deliver?.(bytes, from) };
}

async function exchange({ port }: Rig, query: Uint8Array): Promise<Buffer> {
  const socket = createSocket("udp4");
  socket.send(query, port, host);
  const [response] = (await once(socket, "message")) as [Buffer];
  socket.close();
  return response;
}

async function ask(rig: Rig, name: string): Promise<DecodedPacket["answers"]> {
  return packet.decode(await exchange(rig, queryFor(name))).answers;
}

test("odd clients cost only their own query", { timeout: 120_000 }, async () => {
  const rig = await startRig();
  const names = fc.constantFrom(
    known,
    `_a._tcp.${known}`,
    "out.default.svc.cluster.local",
    "7.0.96.10.in-addr.arpa",
    "x.test",
  );
  const types = fc.constantFrom<RecordType>("A", "SRV", "PTR", "AXFR");
  const query = fc.tuple(names, types, damage).map(([name, type, harm]) => damaged(queryFor(name, type), harm));
  const ending = fc.constantFrom("end", "destroy", "resetAndDestroy");
  const sink = createSocket("udp4");
  await once(sink.bind(0, host), "listening");
  onTestFinished(() => void sink.close());
  await fc.assert(
    fc.property(fc.array(query, { maxLength: 3 }), damage, ending, async (queries, framing, end) => {
      // A sender that wants no reply may use port 0 (RFC 768).
      for (const bytes of queries)
        for (const port of [0, sink.address().port]) rig.deliver(bytes, { address: host, port });
      const socket = connect(rig.port, host).on("error", () => undefined);
      await once(socket, "connect");
      await new Promise((resolve) =>
        socket.resume().write(damaged(Buffer.concat(queries.map(withLength)), framing), resolve),
      );
      socket[end]();
      expect(await ask(rig, known)).toMatchObject([{ data: "10.96.0.7" }]);
    }),
    { numRuns: 150, seed: 1, endOnFailure: true },
  );
});

test("every query gets a response, whatever the upstream server sends", { timeout: 120_000 }, async () => {
  const rig = await startRig();
  let queries = 0;
  await fc.assert(
    fc.property(damage, fc.boolean(), fc.boolean(), async (harm, isTruncating, isAlias) => {
      Object.assign(rig.upstream, { damage: harm, isTruncating });
      const query = queryFor(isAlias ? "out.default.svc.cluster.local" : `${++queries}.test`);
      for (const skippedMs of [31_000, 1_000]) {
        rig.upstream.skippedMs += skippedMs;
        expect((await exchange(rig, query)).readUInt16BE(0)).toBe(7);
      }
    }),
    { numRuns: 150, seed: 1, endOnFailure: true },
  );
});

test.each([false, true])("a cached response only grows older (over TCP: %s)", async (isTruncating) => {
  const rig = await startRig();
  rig.upstream.isTruncating = isTruncating;
  await ask(rig, "a.test");
  rig.upstream.skippedMs = 2_000;
  for (let repeat = 0; repeat < 12; repeat++) await ask(rig, "a.test");
  const ttl = expect.toSatisfy((seconds: number) => seconds > 0 && seconds <= 18) as unknown;
  expect(await ask(rig, "a.test")).toMatchObject([{ class: "IN", ttl, data: "192.0.2.1" }]);
});
