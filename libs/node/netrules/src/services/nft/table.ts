// The fixed part of the table: maps, sets and base chains.
import { masqueradeMark, serviceTable, type Dialect, type RuleOptions } from "./dialect.ts";

type FixedChain = {
  /** The hook of a base chain; absent for a regular chain. */
  readonly hook?: string;
  readonly rules: readonly string[];
};

/** Chains that are always there, by name. */
export function fixedChains(
  { ip, loopback }: Dialect,
  { nodePortCidrs }: RuleOptions,
): Readonly<Record<string, FixedChain>> {
  const found = `${ip} daddr . meta l4proto . th dport`;
  // With `meta l4proto` in the key of a set of ranges, nft 1.0.6 swaps two bytes of that one, which newer kernels refuse.
  const foundFrom = `${ip} daddr . ct protocol . th dport . ${ip} saddr`;
  const places = nodePortCidrs === undefined ? "" : ` ${ip} daddr { ${nodePortCidrs.join(", ")} }`;
  const toThisNode = `fib daddr type local ${ip} daddr != ${loopback}${places}`;
  const atNodePort = (verdicts: string): readonly string[] =>
    nodePortCidrs?.length === 0 ? [] : [`${toThisNode} meta l4proto . th dport vmap @${verdicts}`];
  const refusal: readonly string[] = ["ct state new jump find-refusal"];
  const sourceRanges = [
    `ct state new ${found} @guarded ${foundFrom} != @allowed drop comment "loadBalancerSourceRanges"`,
  ];
  return {
    refuse: { rules: ["meta l4proto tcp reject with tcp reset", "reject"] },
    "find-service": {
      rules: [`${found} vmap @services`, ...atNodePort("node-ports")],
    },
    "find-refusal": {
      rules: [
        `${found} vmap @refusals`,
        ...atNodePort("node-port-refusals"),
        `${ip} daddr @cluster-ips goto refuse comment "a port that the service does not have"`,
      ],
    },
    "filter-prerouting": { hook: "filter hook prerouting priority -110", rules: sourceRanges },
    "filter-output-before-nat": { hook: "filter hook output priority -110", rules: sourceRanges },
    "nat-prerouting": { hook: "nat hook prerouting priority -100", rules: ["jump find-service"] },
    "nat-output": { hook: "nat hook output priority -100", rules: ["jump find-service"] },
    "nat-postrouting": {
      hook: "nat hook postrouting priority 100",
      rules: [
        `ct status dnat ${ip} saddr . ${ip} daddr @hairpins masquerade comment "a pod that reached itself"`,
        `meta mark & ${masqueradeMark} == 0 return`,
        `meta mark set meta mark ^ ${masqueradeMark}`,
        "masquerade fully-random",
      ],
    },
    "filter-input": { hook: "filter hook input priority -10", rules: refusal },
    "filter-forward": { hook: "filter hook forward priority -10", rules: refusal },
    "filter-output": { hook: "filter hook output priority -10", rules: refusal },
  };
}

/** Declares the table with its fixed contents. */
export function fixedTable(dialect: Dialect, options: RuleOptions): string {
  const { ip, address } = dialect;
  const target = `${address} . inet_proto . inet_service`;
  const chains = Object.entries(fixedChains(dialect, options)).map(([name, { hook, rules }]) => {
    const type = hook === undefined ? [] : [`type ${hook};`];
    return `  chain ${name} {\n${[...type, ...rules].map((line) => `    ${line}\n`).join("")}  }\n`;
  });
  return `table ${ip} ${serviceTable} {
  map services { type ${target} : verdict; }
  map refusals { type ${target} : verdict; }
  map node-ports { type inet_proto . inet_service : verdict; }
  map node-port-refusals { type inet_proto . inet_service : verdict; }
  set cluster-ips { type ${address}; }
  set hairpins { type ${address} . ${address}; }
  set guarded { type ${target}; }
  set allowed { type ${target} . ${address}; flags interval; }
${chains.join("")}}
`;
}
