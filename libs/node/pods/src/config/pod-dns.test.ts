// Proves what a pod's resolv.conf says for each policy, and that `dnsConfig` adds to it.
import { expect, it } from "vitest";
import type { PodSpec } from "@keelson/api";
import { parseResolvConf, podDns } from "./pod-dns.ts";

const node = parseResolvConf(
  "# mine\nsearch a.example b.example.\nnameserver 9.9.9.9\nnameserver ::9\noptions rotate ndots:2\n",
);
const dns = (spec: Partial<PodSpec>, servers = ["10.96.0.10"]) =>
  podDns({ metadata: { namespace: "n" }, spec: { containers: [], ...spec } }, { servers, domain: "c.local", node });
const cluster = {
  servers: ["10.96.0.10"],
  searches: ["n.svc.c.local", "svc.c.local", "c.local", "a.example", "b.example"],
  options: ["ndots:5"],
};

it("each policy has its base", () => {
  expect(node).toEqual({
    servers: ["9.9.9.9", "::9"],
    searches: ["a.example", "b.example"],
    options: ["rotate", "ndots:2"],
  });
  expect(dns({})).toEqual(cluster);
  expect(dns({ hostNetwork: true })).toEqual(node);
  expect(dns({ hostNetwork: true, dnsPolicy: "ClusterFirstWithHostNet" })).toEqual(cluster);
  expect(dns({ dnsPolicy: "Default" })).toEqual(node);
  expect(dns({}, [])).toEqual(node);
  expect(dns({ dnsPolicy: "None" })).toEqual({ servers: [], searches: [], options: [] });
});

it("dnsConfig adds servers and domains, and replaces options", () => {
  const dnsConfig = { nameservers: ["1.1.1.1"], searches: ["x", "c.local"], options: [{ name: "ndots", value: "1" }, { name: "edns0" }] }; // prettier-ignore
  expect(dns({ dnsPolicy: "None", dnsConfig })).toEqual({
    servers: ["1.1.1.1"],
    searches: ["x", "c.local"],
    options: ["ndots:1", "edns0"],
  });
  expect(dns({ dnsConfig })).toEqual({
    servers: ["10.96.0.10", "1.1.1.1"],
    searches: [...cluster.searches, "x"],
    options: ["ndots:1", "edns0"],
  });
  expect(dns({ dnsPolicy: "Default", dnsConfig: { nameservers: ["1.1.1.1", "2.2.2.2"] } }).servers).toHaveLength(3);
});
