// Proves over real sockets that the service resolves cluster names, forwards other queries, and publishes its endpoint.
import { createSocket } from "node:dgram";
import { type AddressInfo, connect, createServer } from "node:net";
import { buffer as readAll } from "node:stream/consumers";
import { createNodeClock, createNodeConnections, createNodeDatagrams, createNodeEntropy } from "@keelson/adapters";
import { resources } from "@keelson/api";
import { createScope } from "@keelson/process";
import { createMemoryApi, type MemoryApi } from "@keelson/control/memory-api";
import { silentTelemetry } from "@keelson/sim";
import packet, { type DecodedPacket, type Packet } from "dns-packet";
import { afterEach, expect, test } from "vitest";
import { parseDnsConfig } from "./config.ts";
import { createDnsService, type DnsService } from "./service.ts";

type Answered = DecodedPacket & { readonly rcode: string };

const closers: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function start(
  flags: readonly string[],
  connections = createNodeConnections(),
): Promise<{ readonly api: MemoryApi; readonly service: DnsService }> {
  const parsed = parseDnsConfig(["--kubeconfig=none", "--port=0", ...flags], {});
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const clock = createNodeClock();
  const api = createMemoryApi(clock);
  await api.create(resources.services, {
    metadata: { name: "web", namespace: "default" },
    spec: { clusterIP: "10.96.0.7", ports: [{ port: 80 }] },
  });
  await api.create(resources.services, {
    metadata: { name: "out", namespace: "default" },
    spec: { type: "ExternalName", externalName: "www.example.com" },
  });
  const { forward } = parsed.config;
  const service = createDnsService(
    {
      clock,
      entropy: createNodeEntropy(),
      scope: createScope("dns", {
        clock,
        onFailure: (path, error) => {
          throw new Error(path, { cause: error });
        },
      }),
      telemetry: silentTelemetry,
      datagrams: createNodeDatagrams(),
      connections,
      client: api,
      instance: "one",
      servers: () => (forward !== undefined && "servers" in forward ? forward.servers : []),
    },
    parsed.config,
  );
  await service.start();
  closers.push(() => service.stop());
  return { api, service };
}

function ask(address: string, name: string, type: "A" | "TXT" = "A"): Promise<Answered> {
  const socket = createSocket("udp4");
  const port = Number(address.split(":").at(-1));
  return new Promise((resolve) => {
    socket.once("message", (bytes) => {
      socket.close();
      resolve(packet.decode(bytes) as Answered);
    });
    socket.send(packet.encode({ type: "query", id: 5, questions: [{ name, type }] }), port, "127.0.0.1");
  });
}

/** The same over TCP. */
async function askByStream(address: string, name: string): Promise<Answered> {
  const socket = connect(Number(address.split(":").at(-1)), "127.0.0.1");
  socket.end(packet.streamEncode({ type: "query", id: 5, questions: [{ name, type: "A" }] }));
  return packet.streamDecode(await readAll(socket)) as Answered;
}

/** An upstream server that counts its queries. */
async function startOther(
  answer: (query: Packet) => Packet,
  port = 0,
): Promise<{ readonly port: number; readonly asked: string[] }> {
  const socket = createSocket("udp4");
  const asked: string[] = [];
  socket.on("message", (bytes, from) => {
    const query = packet.decode(bytes);
    asked.push(query.questions?.[0]?.name ?? "");
    socket.send(packet.encode({ ...answer(query), type: "response", id: query.id ?? 0 }), from.port, from.address);
  });
  await new Promise<void>((resolve) => socket.bind(port, "127.0.0.1", resolve));
  closers.push(() => new Promise((resolve) => void socket.close(() => resolve())));
  return { port: socket.address().port, asked };
}

const addresses = (answer: Packet): readonly string[] =>
  (answer.answers ?? []).map((record) => ("data" in record && typeof record.data === "string" ? record.data : ""));

test("names of the cluster are answered, others are refused at once when there is nobody to ask", async () => {
  const { service } = await start(["--forward=none"]);
  expect(addresses(await ask(service.address, "web.default.svc.cluster.local"))).toEqual(["10.96.0.7"]);
  expect((await ask(service.address, "example.com")).rcode).toBe("REFUSED");
  expect(service.notReady?.()).toEqual([]);
});

test("other names are asked for once and remembered; an ExternalName brings the addresses of its target", async () => {
  const other = await startOther(({ questions = [] }) => ({
    questions,
    answers: [{ type: "A", name: questions[0]?.name ?? "", ttl: 60, data: "192.0.2.1" }],
  }));
  const { service } = await start([`--forward=127.0.0.1:${other.port}`]);
  for (const name of ["www.example.com", "WWW.example.com"])
    expect(addresses(await ask(service.address, name))).toEqual(["192.0.2.1"]);
  const answer = await ask(service.address, "out.default.svc.cluster.local");
  expect(addresses(answer)).toEqual(["www.example.com", "192.0.2.1"]);
  expect(other.asked).toEqual(["www.example.com"]);
});

test("an answer that is cut is fetched whole over TCP, and given so to those who connect", async () => {
  const whole = Array.from({ length: 100 }, (_, index) => `192.0.2.${index}`);
  const answers = (name: string, data: readonly string[]): Packet => ({
    questions: [{ name, type: "A" }],
    answers: data.map((address) => ({ type: "A", name, ttl: 60, data: address })),
  });
  const stream = createServer((socket) => {
    socket.once("data", (bytes) => {
      const { id = 0, questions = [] } = packet.streamDecode(bytes);
      socket.end(packet.streamEncode({ ...answers(questions[0]?.name ?? "", whole), type: "response", id }));
    });
  });
  await new Promise<void>((resolve) => void stream.listen(0, "127.0.0.1", resolve));
  closers.push(() => new Promise((resolve) => void stream.close(() => resolve())));
  const cutShort = ({ questions = [] }: Packet): Packet => ({
    ...answers(questions[0]?.name ?? "", whole.slice(0, 2)),
    flags: packet.TRUNCATED_RESPONSE,
  });
  const other = await startOther(cutShort, (stream.address() as AddressInfo).port);
  const { service } = await start([`--forward=127.0.0.1:${other.port}`]);
  const cut = await ask(service.address, "many.example.com");
  // 512 bytes less header and question; each record names its owner in full.
  expect([cut.flag_tc, addresses(cut).length]).toEqual([true, Math.floor((512 - 34) / 32)]);
  expect(addresses(await askByStream(service.address, "many.example.com"))).toEqual(whole);
  expect(other.asked).toHaveLength(1);
});

test("the queries that are queued on a connection are not forwarded after a stop", async () => {
  const other = await startOther(() => ({ questions: [{ name: "unrelated.test", type: "A" }] }));
  const { service } = await start([`--forward=127.0.0.1:${other.port}`]);
  const queries = ["a.test", "b.test"].map((name) =>
    packet.streamEncode({ type: "query", questions: [{ name, type: "A" }] }),
  );
  const socket = connect(Number(service.address.split(":").at(-1)), "127.0.0.1").on("error", () => undefined);
  socket.end(Buffer.concat(queries));
  await expect.poll(() => other.asked, { timeout: 5_000 }).toContain("a.test");
  await closers.pop()?.();
  expect(other.asked).not.toContain("b.test");
}, 60_000);

test("any free port is one that is free for datagrams and for connections", async () => {
  const connections = createNodeConnections();
  let taken = 0;
  const { service } = await start(["--forward=none"], {
    ...connections,
    listen: (address, ...rest) => {
      if (taken++ < 3) return Promise.reject(new Error(`${address} is taken`));
      return connections.listen(address, ...rest);
    },
  });
  expect(addresses(await askByStream(service.address, "web.default.svc.cluster.local"))).toEqual(["10.96.0.7"]);
  expect(taken).toBe(4);
});

test("it is reachable as Service kube-dns while it runs", async () => {
  const { api, service } = await start(["--forward=none", "--advertise-address=127.0.0.1", "--cluster-dns=10.96.0.10"]);
  await expect.poll(() => service.notReady?.()).toEqual([]);
  const found = await api.get(resources.services, "kube-system/kube-dns");
  expect(found.ok && found.object.spec?.clusterIP).toBe("10.96.0.10");
  const slices = async (): Promise<readonly unknown[]> => {
    const list = await api.list(resources.endpointslices);
    return list.ok ? list.object.items.map((slice) => [slice.endpoints[0]?.addresses, slice.ports?.[0]?.port]) : [];
  };
  expect(await slices()).toEqual([[["127.0.0.1"], Number(service.address.split(":")[1])]]);
  await closers.pop()?.();
  expect(await slices()).toEqual([]);
});
