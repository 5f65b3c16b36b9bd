// Proves that a change of Services becomes a transaction of just the elements that differ.
import { describe, expect, it } from "vitest";
import type { Forward } from "../forward.ts";
import { dialects } from "./dialect.ts";
import { ServiceLedger } from "./ledger.ts";

const options = { clusterCidrs: [], masqueradeAll: false, nodePortCidrs: undefined };

function forward(clusterIp: string, addresses: readonly string[]): Forward {
  return {
    name: "default/web:",
    family: 4,
    protocol: "TCP",
    port: 80,
    clusterIp,
    externalIps: [],
    sourceRanges: new Map(),
    nodePort: undefined,
    affinitySeconds: undefined,
    everywhere: addresses.map((address) => ({ address, port: 8080 })),
    here: [],
    isInternalLocal: false,
    isExternalLocal: false,
    healthCheckPort: undefined,
  };
}

describe("the ledger of services", () => {
  it("writes only what differs", () => {
    const ledger = new ServiceLedger(dialects[4], options);
    ledger.replace("a", [forward("10.96.0.1", ["10.0.0.1", "10.0.0.2"])]);
    expect(ledger.whole()).toContain("add element ip keelson-proxy services { 10.96.0.1 . 6 . 80 : goto cluster-2 }");
    expect(ledger.changes()).toBe("");
    ledger.replace("a", [forward("10.96.0.1", ["10.0.0.1", "10.0.0.3"])]);
    expect(ledger.changes()).toBe(
      "delete element ip keelson-proxy endpoint-everywhere-1 { 10.96.0.1 . 6 . 80 }\n" +
        "add element ip keelson-proxy endpoint-everywhere-1 { 10.96.0.1 . 6 . 80 : 10.0.0.3 . 8080 }\n",
    );
  });

  it("keeps what another service still needs", () => {
    const ledger = new ServiceLedger(dialects[4], options);
    ledger.replace("a", [forward("10.96.0.1", [])]);
    ledger.replace("b", [forward("10.96.0.1", [])]);
    ledger.whole();
    ledger.replace("a", []);
    expect(ledger.changes()).toBe("");
    ledger.replace("b", []);
    expect(ledger.changes()).toBe(
      "delete element ip keelson-proxy refusals { 10.96.0.1 . 6 . 80 }\n" +
        "delete element ip keelson-proxy cluster-ips { 10.96.0.1 }\n",
    );
  });
});
