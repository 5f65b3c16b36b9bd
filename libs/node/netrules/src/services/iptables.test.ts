// Proves what packet tests cannot show of the iptables rules: the endpoints' probabilities, and stable names.
import { describe, expect, it } from "vitest";
import type { Forward } from "./forward.ts";
import { iptablesOf, isServiceChain, type IptablesTables } from "./iptables.ts";

const web: Forward = {
  name: "default/web:",
  family: 4,
  protocol: "TCP",
  port: 80,
  clusterIp: "10.96.0.1",
  externalIps: [],
  sourceRanges: new Map(),
  nodePort: undefined,
  affinitySeconds: undefined,
  everywhere: ["10.0.0.1", "10.0.0.2", "10.0.0.3"].map((address) => ({ address, port: 8080 })),
  here: [],
  isInternalLocal: false,
  isExternalLocal: false,
  healthCheckPort: undefined,
};

function rules(...forwards: readonly Forward[]): IptablesTables {
  return iptablesOf(forwards, 4, { clusterCidrs: [], masqueradeAll: false, nodePortCidrs: undefined });
}

describe("iptables rules", () => {
  it("are in chains that can be told from others with the prefix", () => {
    const { nat, filter } = rules({ ...web, here: web.everywhere, nodePort: 30_080, isExternalLocal: true });
    expect([...nat.keys(), ...filter.keys()].filter((name) => !isServiceChain(name))).toEqual([]);
    expect(isServiceChain("KEELSON-POD-FORWARD")).toBe(false);
  });

  it("give every endpoint the same share", () => {
    const spread = rules(web).nat.get("KEELSON-1-ALL") ?? [];
    let left = 1;
    const shares = spread.map((rule) => {
      const share = left * Number(/--probability (\S+)/.exec(rule)?.[1] ?? 1);
      left -= share;
      return share.toFixed(6);
    });
    expect(shares).toEqual(["0.333333", "0.333333", "0.333333"]);
  });

  it("remember clients under the same names when another service comes before", () => {
    const sticky = { ...web, affinitySeconds: 60 };
    const listsOf = ({ nat }: IptablesTables): readonly string[] =>
      [...nat.values()].flat().flatMap((rule) => /--name (\S+) --set/.exec(rule)?.[1] ?? []);
    const alone = listsOf(rules(sticky));
    expect(alone).toHaveLength(3);
    expect(listsOf(rules({ ...web, clusterIp: "10.96.0.2" }, sticky))).toEqual(alone);
  });

  it("are none for the other address family", () => {
    const { nat } = iptablesOf([web], 6, { clusterCidrs: [], masqueradeAll: false, nodePortCidrs: undefined });
    expect([...nat.keys()].filter((name) => /-\d/.test(name))).toEqual([]);
  });
});
