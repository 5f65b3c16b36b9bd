// Proves over real sockets that the service resolves cluster names, forwards other queries, and publishes its endpoint.
import { createSocket } from "node:dgram";
import { type AddressInfo, connect, createServer } from "node:net";
import { buffer as readAll } from "node:stream/consumers";
import { createNodeClock, createNodeConnections, createNodeDatagrams, createNodeEntropy } from "@keelson/adapters";
import { resources } from "@keelson/api";
import { createMemoryApi, type MemoryApi } from "@keelson/memory-api";
import type { Connections, Datagrams } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import packet, { type DecodedPacket, type Packet } from "dns-packet";
import { afterEach, describe, expect, test } from "vitest";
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
  datagrams = createNodeDatagrams(),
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
      datagrams,
      connections,
      ownAddresses: () => ["10.0.2.15/24"],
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
    socket.once("data", (bytes: Buffer) => {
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

describe("who is answered", () => {
  const name = "web.default.svc.cluster.local";

  /** A server that sees each client of 127.0.0.N as `sources[N]`. */
  async function startWithSources(flags: readonly string[]) {
    const sources = ["", ""];
    const seen = (address: string): string => sources[Number(address.split(".")[3])] ?? "";
    const real = (address: string): string => `127.0.0.${sources.indexOf(address)}`;
    const [tcp, udp] = [createNodeConnections(), createNodeDatagrams()];
    const connections: Connections = {
      ...tcp,
      listen: (address, max, accept) => tcp.listen(address, max, (stream, from) => accept(stream, seen(from))),
    };
    const datagrams: Datagrams = {
      open: async (address, receive, only) => {
        if (address !== "127.0.0.1:0" || only !== undefined) return udp.open(address, receive, only);
        const socket = await udp.open(address, (bytes, from) =>
          receive(bytes, { ...from, address: seen(from.address) }),
        );
        return { ...socket, send: (bytes, to) => socket.send(bytes, { ...to, address: real(to.address) }) };
      },
    };
    const { api, service } = await start(flags, connections, datagrams);
    const port = Number(service.address.split(":")[1]);
    /** Resolves when the server has answered over TCP or has closed the connection. An answer over UDP may follow. */
    const askAs = async (source: string, asked = name) => {
      if (!sources.includes(source)) sources.push(source);
      const query: Packet = { type: "query", id: 5, questions: [{ name: asked, type: "A" }] };
      const seenBy = { udp: false, tcp: false };
      const datagram = createSocket("udp4").on("message", () => (seenBy.udp = true));
      closers.push(() => new Promise((resolve) => void datagram.close(() => resolve())));
      await new Promise<void>((resolve) => datagram.bind(0, real(source), resolve));
      await new Promise((resolve) => datagram.send(packet.encode(query), port, "127.0.0.1", resolve));
      const stream = connect({ port, host: "127.0.0.1", localAddress: real(source) }).end(packet.streamEncode(query));
      seenBy.tcp = (await readAll(stream).catch(() => Buffer.of())).length > 0;
      return seenBy;
    };
    const expectAnswers = async (asking: ReturnType<typeof askAs>): Promise<void> => {
      const seenBy = await asking;
      await expect.poll(() => seenBy).toEqual({ udp: true, tcp: true });
    };
    return { api, askAs, expectAnswers };
  }

  const node = {
    metadata: { name: "n", annotations: { "keelson.dev/other-addresses": "192.0.2.5" } },
    spec: { podCIDRs: ["10.1.0.0/24", "fd00:1::/64"] },
    status: { addresses: ["192.0.2.7", "2001:db8:0::7"].map((address) => ({ type: "InternalIP", address })) },
  };

  test("nodes, pods, this host and the ranges of the flags, in both families", async () => {
    const flags = ["--forward=none", "--cluster-cidr=10.244.0.0/16,fd00:244::/56", "--allow-from=198.51.100.0/24"];
    const { api, askAs, expectAnswers } = await startWithSources(flags);
    await api.create(resources.nodes, node);
    const nodes = ["192.0.2.7", "::ffff:192.0.2.7", "2001:db8::7", "192.0.2.5", "10.0.2.15", "::1"];
    const pods = ["10.1.0.9", "fd00:1::9", "10.244.7.1", "fd00:244:0:3::1"];
    for (const source of [...nodes, ...pods, "198.51.100.3"]) await expectAnswers(askAs(source));
  });

  test("a node that joins, and a pod with an address of its plug-in's own, even if they ask before the API shows them", async () => {
    const { api, askAs, expectAnswers } = await startWithSources(["--forward=none"]);
    const early = ["192.0.2.7", "10.1.0.9", "192.168.3.4", "fd00:ca::4"].map((source) => askAs(source));
    await new Promise((resolve) => setTimeout(resolve, 100));
    await api.create(resources.nodes, node);
    const status = { phase: "Pending", podIPs: [{ ip: "192.168.3.4" }, { ip: "fd00:ca::4" }] };
    await api.create(resources.pods, { metadata: { namespace: "default", name: "p" }, status });
    for (const asking of early) await expectAnswers(asking);
  });

  test("no stranger, no node that has left and no pod that has ended, and nothing is forwarded for them", async () => {
    const upstream = await startOther((query) => query);
    const { api, askAs, expectAnswers } = await startWithSources([`--forward=127.0.0.1:${upstream.port}`]);
    await api.create(resources.nodes, node);
    const status = { phase: "Succeeded", podIPs: [{ ip: "192.168.3.4" }] };
    await api.create(resources.pods, { metadata: { namespace: "default", name: "p" }, status });
    await expectAnswers(askAs("192.0.2.7"));
    await api.delete(resources.nodes, "n");
    await new Promise((resolve) => setTimeout(resolve, 100));
    const sources = ["192.0.2.8", "2001:db8::8", "192.0.2.7", "10.1.0.9", "192.168.3.4"];
    const seen = await Promise.all(sources.flatMap((source) => [askAs(source), askAs(source, "www.example.com")]));
    await expectAnswers(askAs("::1"));
    expect(seen).toEqual(seen.map(() => ({ udp: false, tcp: false })));
    expect(upstream.asked).toEqual([]);
  }, 30_000);
});
