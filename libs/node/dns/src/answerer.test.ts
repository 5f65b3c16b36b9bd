// Proves that every record of the Kubernetes DNS specification is served. Responses are decoded with an independent
// implementation.
import type { EndpointSlice, Service } from "@keelson/api";
import { AvoidedNodes } from "@keelson/reachability";
import packet, { type Answer as PacketAnswer, type DecodedPacket, type Packet, type RecordType } from "dns-packet";
import { expect, test } from "vitest";
import { Answerer } from "./answerer.ts";
import { ClusterZone } from "./zone/cluster-zone.ts";

type Answered = DecodedPacket & { readonly rcode: string };

function service(name: string, spec: Service["spec"]): [string, Service] {
  return [`default/${name}`, { metadata: { name, namespace: "default" }, spec }];
}

type EndpointText = { readonly address: string; readonly hostname?: string; readonly ready?: boolean };

function slice(serviceName: string, endpoints: readonly EndpointText[], id = "1"): [string, EndpointSlice] {
  const metadata = {
    name: `${serviceName}-${id}`,
    namespace: "default",
    labels: { "kubernetes.io/service-name": serviceName },
  };
  return [
    `default/${metadata.name}`,
    {
      metadata,
      addressType: endpoints[0]?.address.includes(":") === true ? "IPv6" : "IPv4",
      endpoints: endpoints.map(({ address, hostname, ready = true }) => ({
        addresses: [address],
        conditions: { ready },
        hostname,
      })),
      ports: [{ name: "http", port: 8080, protocol: "TCP" }],
    },
  ];
}

function cluster(): { readonly zone: ClusterZone; readonly answerer: Answerer } {
  const zone = new ClusterZone({ domain: "cluster.local", serverAddresses: ["10.96.0.10"] });
  const web = { clusterIP: "10.96.0.7", clusterIPs: ["10.96.0.7", "fd00::7"], ports: [{ name: "http", port: 80 }] };
  zone.setService(...service("web", web));
  zone.setService(...service("db", { clusterIP: "None", ports: [{ name: "http", port: 80 }] }));
  zone.setService(...service("empty", { clusterIP: "None" }));
  zone.setService(...service("out", { type: "ExternalName", externalName: "example.com" }));
  zone.setService(...service("in", { type: "ExternalName", externalName: "web.default.svc.cluster.local" }));
  zone.setSlice(
    ...slice("db", [
      { address: "10.244.1.2", hostname: "db-0" },
      { address: "10.244.2.2", hostname: "db-1" },
      { address: "10.244.3.2" },
      { address: "10.244.4.2", hostname: "db-3", ready: false },
    ]),
  );
  return { zone, answerer: new Answerer({ zone, isRecursive: false }) };
}

function ask(answerer: Answerer, name: string, type: RecordType, more: Partial<Packet> = {}): Answered {
  const query = packet.encode({
    type: "query",
    id: 7,
    flags: packet.RECURSION_DESIRED,
    questions: [{ name, type }],
    ...more,
  });
  const answer = answerer.answer(new Uint8Array(query), "datagram");
  if (!(answer instanceof Uint8Array)) throw new Error("no answer");
  return packet.decode(Buffer.from(answer)) as Answered;
}

function told(answers: readonly PacketAnswer[] | undefined): readonly string[] {
  return (answers ?? [])
    .map((answer) => {
      const data = "data" in answer ? answer.data : "";
      if (answer.type === "SRV") return `SRV ${answer.data.port} ${answer.data.target}`;
      return `${answer.type} ${Array.isArray(data) ? data.join("") : typeof data === "string" ? data : ""}`;
    })
    .sort();
}

const inCluster = "svc.cluster.local";
const table: readonly (readonly [name: string, type: RecordType, code: string, answers: readonly string[]])[] = [
  ["dns-version.cluster.local", "TXT", "NOERROR", ["TXT 1.1.0"]],
  [`web.default.${inCluster}`, "A", "NOERROR", ["A 10.96.0.7"]],
  [`web.default.${inCluster}`, "AAAA", "NOERROR", ["AAAA fd00::7"]],
  [`web.default.${inCluster}`, "TXT", "NOERROR", []],
  [`_http._tcp.web.default.${inCluster}`, "SRV", "NOERROR", [`SRV 80 web.default.${inCluster}`]],
  [`_http._udp.web.default.${inCluster}`, "SRV", "NXDOMAIN", []],
  [`_http._tcp.web.default.${inCluster}`, "A", "NOERROR", []],
  [`_tcp.web.default.${inCluster}`, "SRV", "NOERROR", []],
  ["7.0.96.10.in-addr.arpa", "PTR", "NOERROR", [`PTR web.default.${inCluster}`]],
  [`7${".0".repeat(29)}.d.f.ip6.arpa`, "PTR", "NOERROR", [`PTR web.default.${inCluster}`]],
  [`db.default.${inCluster}`, "A", "NOERROR", ["A 10.244.1.2", "A 10.244.2.2", "A 10.244.3.2"]],
  [`db-1.db.default.${inCluster}`, "A", "NOERROR", ["A 10.244.2.2"]],
  [`10-244-3-2.db.default.${inCluster}`, "A", "NOERROR", ["A 10.244.3.2"]],
  [`db-3.db.default.${inCluster}`, "A", "NXDOMAIN", []],
  [
    `_http._tcp.db.default.${inCluster}`,
    "SRV",
    "NOERROR",
    [
      `SRV 8080 10-244-3-2.db.default.${inCluster}`,
      `SRV 8080 db-0.db.default.${inCluster}`,
      `SRV 8080 db-1.db.default.${inCluster}`,
    ],
  ],
  ["2.1.244.10.in-addr.arpa", "PTR", "NOERROR", [`PTR db-0.db.default.${inCluster}`]],
  [`empty.default.${inCluster}`, "A", "NXDOMAIN", []],
  [`out.default.${inCluster}`, "CNAME", "NOERROR", ["CNAME example.com"]],
  [`out.default.${inCluster}`, "A", "NOERROR", ["CNAME example.com"]],
  [`in.default.${inCluster}`, "A", "NOERROR", ["A 10.96.0.7", `CNAME web.default.${inCluster}`]],
  ["10-1-2-3.default.pod.cluster.local", "A", "NOERROR", ["A 10.1.2.3"]],
  ["10-1-2.default.pod.cluster.local", "A", "NXDOMAIN", []],
  [`default.${inCluster}`, "A", "NOERROR", []],
  [`nowhere.${inCluster}`, "A", "NXDOMAIN", []],
  [`absent.default.${inCluster}`, "A", "NXDOMAIN", []],
  [`example.com.default.${inCluster}`, "A", "NXDOMAIN", []],
  ["cluster.local", "NS", "NOERROR", ["NS ns.dns.cluster.local"]],
  ["ns.dns.cluster.local", "A", "NOERROR", ["A 10.96.0.10"]],
];

test.each(table)("%s %s: %s", (name, type, code, answers) => {
  const { answerer } = cluster();
  const answer = ask(answerer, name, type);
  expect([answer.rcode, told(answer.answers)]).toEqual([code, answers]);
  // A negative response carries an SOA record, which gives the negative-caching TTL.
  if (answers.length === 0) expect(answer.authorities?.map((record) => record.type)).toEqual(["SOA"]);
});

test("an answer repeats the letter case, id and EDNS of its query, also from encoded bytes", () => {
  const { answerer } = cluster();
  for (const name of ["web.default.svc.cluster.local", "wEb.DEFAULT.svc.Cluster.LOCAL"]) {
    const edns = {
      type: "OPT",
      name: ".",
      udpPayloadSize: 4096,
      flags: 0,
      extendedRcode: 0,
      ednsVersion: 0,
      options: [],
    };
    const answer = ask(answerer, name, "A", { id: 4711, additionals: [edns as unknown as PacketAnswer] });
    expect(answer.id).toBe(4711);
    expect(answer.questions?.[0]?.name).toBe(name);
    expect(answer.answers?.[0]?.name).toBe(name);
    expect(answer.additionals?.map(({ type }) => type)).toEqual(["OPT"]);
  }
});

test("an answer changes with the cluster, and each address comes first in turn", () => {
  const { zone, answerer } = cluster();
  const name = `db.default.${inCluster}`;
  const first = (): string => told(ask(answerer, name, "A").answers?.slice(0, 1))[0] ?? "";
  expect(new Set([first(), first(), first()]).size).toBe(3);
  zone.setSlice(...slice("db", [{ address: "10.244.9.9" }]));
  expect(told(ask(answerer, name, "A").answers)).toEqual(["A 10.244.9.9"]);
  zone.setSlice("default/db-1", undefined);
  expect(ask(answerer, name, "A").rcode).toBe("NXDOMAIN");
  zone.setService("default/db", undefined);
  expect(ask(answerer, name, "A").rcode).toBe("NXDOMAIN");
  expect(zone.find("9.9.244.10.in-addr.arpa", 12)).toEqual({ kind: "elsewhere" });
});

test("an answer that is too long keeps what fits and says so; over TCP it is whole", () => {
  const { zone, answerer } = cluster();
  const endpoints = Array.from({ length: 200 }, (_, index) => ({ address: `10.244.7.${index}` }));
  zone.setSlice(...slice("db", endpoints));
  const answer = ask(answerer, `db.default.${inCluster}`, "A");
  expect(answer.answers?.length).toBe(Math.floor((512 - 12 - `db.default.${inCluster}`.length - 6) / 16));
  expect(answer.flag_tc).toBe(true);
  const query = packet.encode({ type: "query", id: 1, questions: [{ name: `db.default.${inCluster}`, type: "A" }] });
  const whole = answerer.answer(new Uint8Array(query), "stream") as Uint8Array;
  expect(packet.decode(Buffer.from(whole)).answers?.length).toBe(200);
});

test("the endpoints of a Service with a cluster IP have names, which follow the endpoints", () => {
  const { zone, answerer } = cluster();
  const addressOf = (name: string): readonly string[] =>
    told(ask(answerer, `${name}.default.${inCluster}`, "A").answers);
  expect(addressOf("web-0.web")).toEqual([]);
  zone.setSlice(...slice("web", [{ address: "10.244.7.2", hostname: "web-0" }, { address: "10.244.7.3" }]));
  expect(addressOf("web-0.web")).toEqual(["A 10.244.7.2"]);
  expect(addressOf("10-244-7-3.web")).toEqual(["A 10.244.7.3"]);
  expect(addressOf("web")).toEqual(["A 10.96.0.7"]);
  zone.setSlice(...slice("web", [{ address: "10.244.7.2", hostname: "web-0", ready: false }]));
  expect(addressOf("web-0.web")).toEqual([]);
});

test("a headless Service leaves out the endpoints on unreachable nodes, unless it publishes all or has no others", () => {
  const { zone, answerer } = cluster();
  const addresses = (name: string): readonly string[] =>
    (ask(answerer, `${name}.default.svc.cluster.local`, "A").answers ?? [])
      .map((one) => String((one as { data: string }).data))
      .sort();
  const avoid = (...own: string[]): void =>
    zone.avoid(new AvoidedNodes([{ name: "lost", verdict: "unreachable", addresses: own, isAnnounced: true }]));
  const all = addresses("db");
  avoid("10.244.1.2");
  expect(addresses("db")).toEqual(all.filter((address) => address !== "10.244.1.2"));
  expect(addresses("db-0.db")).toEqual(["10.244.1.2"]);
  const parted = { name: "parted", verdict: "unreachable", addresses: ["10.244.1.2"], isAnnounced: true } as const;
  zone.avoid(new AvoidedNodes([{ ...parted, isUnconfirmed: true }]));
  expect(addresses("db"), "other nodes may reach it").toEqual(all);
  avoid(...all);
  expect(addresses("db")).toEqual(all);
  avoid("10.244.1.2");
  zone.setService(...service("db", { clusterIP: "None", publishNotReadyAddresses: true }));
  expect(addresses("db")).toEqual(all);
});
