// Proves which UDP conntrack entries are stale.
import { expect, test } from "vitest";
import type { Forward } from "./forward.ts";
import { staleFlows } from "./stale-flows.ts";

const dns: Forward = {
  name: "kube-system/kube-dns:dns",
  family: 4,
  protocol: "UDP",
  port: 53,
  clusterIp: "10.96.0.10",
  externalIps: [],
  sourceRanges: new Map(),
  nodePort: 30_053,
  affinitySeconds: undefined,
  everywhere: [{ address: "10.0.0.1", port: 5353 }],
  here: [],
  isInternalLocal: false,
  isExternalLocal: false,
  healthCheckPort: undefined,
};

function line(to: string, from: string): string {
  const [address, port] = to.split(" ");
  const [endpoint, endpointPort] = from.split(" ");
  return (
    `udp      17 29 src=10.0.0.7 dst=${address} sport=40000 dport=${port} [UNREPLIED] ` +
    `src=${endpoint} dst=10.0.0.7 sport=${endpointPort} dport=40000 mark=0 use=1`
  );
}

const listing = [
  line("10.96.0.10 53", "10.0.0.1 5353"),
  line("10.96.0.10 53", "10.0.0.2 5353"),
  line("10.96.0.10 53", "10.96.0.10 53"),
  line("172.30.0.11 30053", "10.0.0.2 5353"),
  line("172.30.0.11 30053", "172.30.0.11 30053"),
  line("198.51.100.1 30053", "198.51.100.1 30053").replace("[UNREPLIED] ", ""),
  line("8.8.8.8 53", "8.8.8.8 53"),
  "",
].join("\n");

test("flows to endpoints that the service does not have are stale", () => {
  const stale = staleFlows(listing, [dns], []).map(({ address, port, endpoint }) => `${address}:${port} ${endpoint}`);
  expect(stale).toEqual([
    "10.96.0.10:53 10.0.0.2",
    "10.96.0.10:53 10.96.0.10",
    "172.30.0.11:30053 10.0.0.2",
    "172.30.0.11:30053 172.30.0.11",
  ]);
});

test("all flows to a service that is gone are stale", () => {
  expect(staleFlows(listing, [], [dns])).toHaveLength(5);
  expect(staleFlows(listing, [], [])).toEqual([]);
});
