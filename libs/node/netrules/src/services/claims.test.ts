// Proves that an address belongs to one Service at a time, and that a newer Service cannot take it over.
import { describe, expect, it } from "vitest";
import { Claims } from "./claims.ts";
import type { Forward } from "./forward.ts";

function forward(clusterIp: string, externalIp: string): Forward {
  return {
    name: "default/x:",
    family: 4,
    protocol: "TCP",
    port: 80,
    clusterIp,
    externalIps: [externalIp],
    sourceRanges: new Map(),
    nodePort: 30_000,
    affinitySeconds: undefined,
    everywhere: [],
    here: [],
    isInternalLocal: false,
    isExternalLocal: false,
    healthCheckPort: undefined,
  };
}

describe("claims", () => {
  it("go to the service that was created first, and to the next when it leaves", () => {
    const claims = new Claims();
    const late = claims.claim("late", "2026-02-01", [forward("10.96.0.1", "192.0.2.1")]);
    expect(late).toMatchObject({ others: new Set(), forwards: [{ externalIps: ["192.0.2.1"], nodePort: 30_000 }] });
    const early = claims.claim("early", "2026-01-01", [forward("10.96.0.2", "192.0.2.1")]);
    expect(early).toMatchObject({ others: new Set(["late"]), forwards: [{ externalIps: ["192.0.2.1"] }] });
    const again = claims.claim("late", "2026-02-01", [forward("10.96.0.1", "192.0.2.1")]);
    expect(again).toMatchObject({ others: new Set(), forwards: [{ externalIps: [], nodePort: undefined }] });
    expect(claims.claim("early", "", []).others).toEqual(new Set(["late"]));
  });

  it("never get the cluster address of another service", () => {
    const claims = new Claims();
    claims.claim("thief", "2026-01-01", [forward("10.96.0.1", "10.96.0.2")]);
    expect(claims.claim("owner", "2026-02-01", [forward("10.96.0.2", "192.0.2.1")]).others).toEqual(new Set(["thief"]));
    const thief = claims.claim("thief", "2026-01-01", [forward("10.96.0.1", "10.96.0.2")]);
    expect(thief.forwards).toMatchObject([{ clusterIp: "10.96.0.1", externalIps: [] }]);
  });
});
