// Tests that invalid NetworkPolicies are rejected with upstream's field paths and messages.
import { expect, it } from "vitest";
import type { NetworkPolicySpec } from "../../gen/networking-v1.ts";
import { validateNetworkPolicy } from "./network-policy.ts";
import { Problems } from "../../validation/problems.ts";

function problemsOf(spec: NetworkPolicySpec): readonly string[] {
  const problems = new Problems();
  validateNetworkPolicy({ metadata: {}, spec }, problems);
  return problems.found.map(({ field, message }) => `${field}: ${message}`);
}

it("accepts every form of peer and port", () => {
  const to = [
    { ipBlock: { cidr: "10.0.0.0/8", except: ["10.1.0.0/16"] } },
    { ipBlock: { cidr: "2001:db8::/32", except: ["2001:db8:1::/48"] } },
    { podSelector: {}, namespaceSelector: {} },
  ];
  const ports = [{}, { port: 80, endPort: 90 }, { port: "http", protocol: "SCTP" }];
  expect(problemsOf({ podSelector: {}, egress: [{ to, ports }], policyTypes: ["Egress"] })).toEqual([]);
});

it("names the place of everything that is wrong", () => {
  const ports = [
    { protocol: "ICMP" },
    { port: 0 },
    { port: 90, endPort: 80 },
    { port: "http", endPort: 80 },
    { endPort: 80 },
  ];
  expect(problemsOf({ podSelector: {}, ingress: [{ ports }], policyTypes: ["Both"] })).toEqual([
    'spec.ingress[0].ports[0].protocol: Unsupported value: "ICMP": supported values: "TCP", "UDP", "SCTP"',
    "spec.ingress[0].ports[1].port: Invalid value: 0: must be between 1 and 65535, inclusive",
    "spec.ingress[0].ports[2].endPort: Invalid value: 90: must be greater than or equal to `port`",
    "spec.ingress[0].ports[3].endPort: Invalid value: 80: may not be specified when `port` is non-numeric",
    "spec.ingress[0].ports[4].endPort: Invalid value: 80: may not be specified when `port` is not specified",
    'spec.policyTypes[0]: Unsupported value: "Both": supported values: "Ingress", "Egress"',
  ]);
  const from = [
    {},
    { ipBlock: { cidr: "10.0.0.0/8" }, podSelector: {} },
    { ipBlock: { cidr: "10.0.0.0/8", except: ["10.0.0.0/8", "11.0.0.0/16", "x"] } },
  ];
  expect(problemsOf({ podSelector: {}, ingress: [{ from }] })).toEqual([
    "spec.ingress[0].from[0]: Required value: must specify a peer",
    "spec.ingress[0].from[1]: Forbidden: may not specify both ipBlock and another peer",
    'spec.ingress[0].from[2].ipBlock.except[0]: Invalid value: "10.0.0.0/8": must be a strict subset of `cidr`',
    'spec.ingress[0].from[2].ipBlock.except[1]: Invalid value: "11.0.0.0/16": must be a strict subset of `cidr`',
    'spec.ingress[0].from[2].ipBlock.except[2]: Invalid value: "x": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)',
  ]);
});
