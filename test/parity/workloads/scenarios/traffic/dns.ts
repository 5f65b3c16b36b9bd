// The records of the cluster's DNS, asked for directly.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect } from "node:net";
import type { EndpointSlice, ServiceSpec } from "@keelson/api";
import {
  decodeMessage,
  type DnsRecord,
  encodeMessage,
  headerFlag,
  internetClass,
  type Message,
  recordType,
  StreamReader,
  withLength,
} from "@keelson/dns";
import type { Context, Scenario } from "../../scenario.ts";
import { addEndpoint, addOnAddress, type Address, createService, notReady, terminating } from "./support/servers.ts";
import { each, sentinelName } from "./support/settle.ts";

type Transport = { readonly isTcp?: boolean; readonly payloadBytes?: number; readonly ednsVersion?: number };
type Resolver = (question: string, transport?: Transport) => Promise<Message>;

const types: Readonly<Record<string, number>> = { ...recordType, MX: 15, HTTPS: 65, AXFR: 252 };
const codes = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"];

async function exchange(server: Address, query: Uint8Array, isTcp: boolean): Promise<Uint8Array> {
  const signal = AbortSignal.timeout(20_000);
  if (isTcp) {
    const [socket, reader] = [connect({ ...server, signal }), new StreamReader()];
    socket.write(withLength(query));
    for await (const chunk of socket) for (const message of reader.push(chunk as Buffer)) return message;
    throw new Error("the connection closed without a response");
  }
  const socket = createSocket("udp4");
  socket.send(query, server.port, server.host);
  return once(socket, "message", { signal })
    .then(([bytes]) => bytes as Buffer)
    .finally(() => socket.close());
}

/** Takes questions such as `A web.@`, where `@` is `NAMESPACE.svc.cluster.local`, once DNS has seen every earlier change. */
async function synced(t: Context): Promise<Resolver> {
  const server = await addOnAddress(t, "kube-dns", "dns");
  const resolve: Resolver = async (question, { isTcp = false, payloadBytes, ednsVersion: version = 0 } = {}) => {
    const [type = "", name = ""] = question.replace("@", `${t.namespace}.svc.cluster.local`).split(" ");
    const questions = [{ name, type: types[type] ?? 0, class: internetClass }];
    const edns = payloadBytes === undefined ? undefined : { payloadBytes, version, isDnssecOk: false };
    const query = encodeMessage({
      id: 1,
      flags: headerFlag.recursionDesired,
      questions,
      answers: [],
      authorities: [],
      additionals: [],
      edns,
    });
    const response = decodeMessage(await exchange(server, query.bytes, isTcp));
    if (response === undefined) throw new Error(`a malformed response to ${question}`);
    return response;
  };
  const name = sentinelName();
  await createService(t, name, { clusterIP: "None" });
  await addEndpoint(t, name, 80);
  await t.eventually("DNS", async () => (await resolve(`A ${name}.@`)).answers.length > 0);
  return resolve;
}

function textOf({ name, data }: DnsRecord): string {
  switch (data.kind) {
    case "address":
      return `${name} ${data.address.length === 4 ? `A ${data.address.join(".")}` : `AAAA ${Buffer.from(data.address).toString("hex")}`}`;
    case "name":
      return `${name} ${data.type} ${data.target}`;
    case "service":
      return `${name} SRV ${data.priority} ${data.weight} ${data.port} ${data.target}`;
    case "text":
      return `${name} TXT ${Buffer.concat(data.texts).toString()}`;
    case "authority":
      return `${name} SOA ${data.server} ${data.mailbox}`;
    case "raw":
      return `${name} TYPE${data.code}`;
  }
}

async function observeAnswers(t: Context, name: string, questions: readonly string[]): Promise<void> {
  const resolve = await synced(t);
  const short = (record: DnsRecord): string =>
    textOf(record).toLowerCase().replaceAll(`${t.namespace}.svc.cluster.local`, "@");
  const answers = await each(questions, async (question) => {
    const { flags, answers: records, authorities, additionals } = await resolve(question);
    const extras = additionals.map((record) => `additional ${short(record)}`);
    return [
      codes[flags & headerFlag.code],
      ...records.map(short).sort(),
      ...authorities.map(() => "authority"),
      ...extras.sort(),
    ];
  });
  t.observe(name, answers);
}

const ports = [
  { name: "http", port: 80 },
  { name: "dns", port: 53, protocol: "UDP" },
];
const slicePorts = [
  { name: "http", port: 8_080 },
  { name: "dns", port: 5_353, protocol: "UDP" },
];

async function addSlice(t: Context, endpoints: EndpointSlice["endpoints"], more: object = {}): Promise<void> {
  const metadata = { name: sentinelName(), labels: { "kubernetes.io/service-name": "web" } };
  await t.create({ kind: "EndpointSlice", metadata, addressType: "IPv4", ports: slicePorts, endpoints, ...more });
}

/** Each scenario has its own `198.19.NET.0/24`, because reverse names are shared by the cluster. */
function records(name: string, net: number, spec: ServiceSpec, questions: readonly string[]): Scenario {
  return {
    name: `DNS: ${name}`,
    run: async (t) => {
      await createService(t, "web", { ports, ...spec });
      const at = (host: number): { readonly addresses: readonly string[] } => ({
        addresses: [`198.19.${net}.${host}`],
      });
      await addSlice(t, [
        { ...at(1), hostname: "db-0" },
        at(2),
        { ...at(3), hostname: "starting", ...notReady },
        { ...at(4), hostname: "ending", ...terminating },
      ]);
      await observeAnswers(t, "answers", questions);
    },
  };
}

const headless = { clusterIP: "None" };

export const scenarios: readonly Scenario[] = [
  records("a cluster IP", 1, { clusterIP: "10.96.0.81" }, [
    "A web.@",
    "A WeB.@",
    "AAAA web.@",
    "PTR 81.0.96.10.in-addr.arpa",
  ]),
  records("types that a Service does not have", 2, {}, [
    "TXT web.@",
    "MX web.@",
    "HTTPS web.@",
    "CNAME web.@",
    "NS web.@",
    "SOA web.@",
    "PTR web.@",
  ]),
  records("names that do not exist", 3, {}, [
    "A absent.@",
    "AAAA absent.@",
    "SRV absent.@",
    "TXT absent.@",
    "A web.absent.svc.cluster.local",
    "A a.b.c.web.@",
    "A web.cluster.local",
    "A *.@",
    "A example.com.@",
  ]),
  records("names above Services", 4, {}, [
    "A @",
    "A svc.cluster.local",
    "A pod.cluster.local",
    "A cluster.local",
    "A absent.svc.cluster.local",
  ]),
  records("SRV records of a cluster IP", 5, {}, [
    "SRV _http._tcp.web.@",
    "SRV _dns._udp.web.@",
    "SRV _dns._tcp.web.@",
    "SRV web.@",
    "SRV _HTTP._TCP.web.@",
  ]),
  records("names without records of their own", 13, {}, [
    "SRV _tcp.web.@",
    "A _http._tcp.web.@",
    "A 198-19-0-1.absent.pod.cluster.local",
  ]),
  records("the endpoints of a Service with a cluster IP", 6, {}, [
    "A db-0.web.@",
    "A 198-19-6-2.web.@",
    "A starting.web.@",
    "PTR 1.6.19.198.in-addr.arpa",
  ]),
  {
    name: "DNS: the reverse names of a pod behind two Services",
    run: async (t) => {
      await createService(t, "web", { ...headless, ports });
      await createService(t, "front", { ports });
      await addSlice(t, [{ addresses: ["198.19.14.1"], hostname: "db-0" }]);
      await addSlice(t, [{ addresses: ["198.19.14.1"] }], {
        metadata: { name: "front", labels: { "kubernetes.io/service-name": "front" } },
      });
      await observeAnswers(t, "answers", ["PTR 1.14.19.198.in-addr.arpa"]);
    },
  },
  records("a headless Service", 7, headless, [
    "A web.@",
    "AAAA web.@",
    "A db-0.web.@",
    "A 198-19-7-2.web.@",
    "A 198-19-7-1.web.@",
    "A starting.web.@",
    "A ending.web.@",
  ]),
  records("SRV records of a headless Service", 8, headless, [
    "SRV _http._tcp.web.@",
    "SRV web.@",
    "SRV db-0.web.@",
    "SRV _absent._tcp.web.@",
  ]),
  records("reverse names of a headless Service", 9, headless, [
    "PTR 1.9.19.198.in-addr.arpa",
    "PTR 2.9.19.198.in-addr.arpa",
  ]),
  records("publishNotReadyAddresses does not override a slice", 10, { ...headless, publishNotReadyAddresses: true }, [
    "A web.@",
  ]),
  {
    name: "DNS: the names of pods, the zone and its version",
    run: (t) => {
      const pod = `${t.namespace}.pod.cluster.local`;
      return observeAnswers(t, "answers", [
        `A 198-19-0-1.${pod}`,
        `AAAA 198-19-0-1.${pod}`,
        `AAAA 2001-db8--1.${pod}`,
        `A 198-19-0.${pod}`,
        "TXT dns-version.cluster.local",
        "SOA cluster.local",
        "A kubernetes.default.svc.cluster.local",
      ]);
    },
  },
  {
    name: "DNS: ExternalName",
    fields: ["Service.spec.externalName"],
    run: async (t) => {
      await createService(t, "web");
      const targets = {
        inside: `web.${t.namespace}.svc.cluster.local`,
        chained: `inside.${t.namespace}.svc.cluster.local.`,
        dangling: `absent.${t.namespace}.svc.cluster.local`,
        outside: "db.example.test",
      };
      for (const [name, externalName] of Object.entries(targets))
        await createService(t, name, { type: "ExternalName", externalName });
      await observeAnswers(t, "answers", [
        "A inside.@",
        "A chained.@",
        "CNAME inside.@",
        "CNAME outside.@",
        "SRV _http._tcp.inside.@",
      ]);
      await observeAnswers(t, "dangling", ["A dangling.@"]);
    },
  },
  {
    name: "DNS: a headless Service gains and loses endpoints, and is created again with a cluster IP",
    run: async (t) => {
      await createService(t, "web", headless);
      await observeAnswers(t, "no endpoints", ["A web.@"]);
      const { metadata } = await addEndpoint(t, "web", 80);
      await observeAnswers(t, "one", ["A web.@"]);
      await t.delete("Service", "web");
      await observeAnswers(t, "only the slice", ["A web.@"]);
      await t.delete("EndpointSlice", metadata.name ?? "");
      await createService(t, "web");
      await observeAnswers(t, "cluster IP", ["A web.@"]);
    },
  },
  {
    name: "DNS: IPv6 endpoints, and an endpoint in two slices",
    run: async (t) => {
      await createService(t, "web", { ...headless, ports });
      for (let copy = 0; copy < 2; copy++) await addSlice(t, [{ addresses: ["198.19.11.1"], hostname: "db-0" }]);
      await addSlice(t, [{ addresses: ["2001:db8::11"], hostname: "db-0" }], { addressType: "IPv6" });
      await observeAnswers(t, "answers", ["A web.@", "AAAA web.@", "AAAA db-0.web.@"]);
      await observeAnswers(t, "SRV", ["SRV _http._tcp.web.@"]);
    },
  },
  {
    name: "DNS: a large answer over UDP, EDNS and TCP",
    run: async (t) => {
      await createService(t, "web", { ...headless, ports });
      await addSlice(
        t,
        Array.from({ length: 60 }, (_, at) => ({ addresses: [`198.19.12.${at + 1}`] })),
      );
      const resolve = await synced(t);
      const transports = {
        UDP: {},
        "EDNS 1232": { payloadBytes: 1_232 },
        "EDNS 600": { payloadBytes: 600 },
        TCP: { isTcp: true },
      };
      for (const [name, transport] of Object.entries(transports)) {
        const { flags, answers, edns } = await resolve("A web.@", transport);
        t.observe(name, {
          isTruncated: (flags & headerFlag.truncated) !== 0,
          hasSome: answers.length > 0,
          hasAll: answers.length === 60,
          hasEdns: edns !== undefined,
        });
      }
    },
  },
  {
    name: "DNS: flags, time to live, and queries that are not served",
    run: async (t) => {
      const resolve = await synced(t);
      const { flags, answers } = await resolve("A kubernetes.default.svc.cluster.local");
      t.observe("authoritative", (flags & headerFlag.authoritative) !== 0);
      t.observe("time to live", answers[0]?.ttlSeconds);
      t.observe(
        "records for EDNS version 1",
        (await resolve("A kubernetes.default.svc.cluster.local", { payloadBytes: 1_232, ednsVersion: 1 })).answers
          .length,
      );
      t.observe("zone transfer", codes[(await resolve("AXFR cluster.local", { isTcp: true })).flags & headerFlag.code]);
    },
  },
];
