// An nftables table as data, and the commands that turn one state into another. nft applies the commands of one call
// atomically, so a packet never sees a half-changed table.
import { elementsPerCommandMax } from "./limits.ts";

export type NftChain = {
  /** Set for a base chain: `type filter hook forward priority filter; policy accept;`. */
  readonly hook?: string;
  readonly rules: readonly string[];
};

export type NftTable = {
  /** Name → `type ipv4_addr;` and flags; never changes for a name. */
  readonly sets: ReadonlyMap<string, string>;
  /** By set. */
  readonly elements: ReadonlyMap<string, ReadonlySet<string>>;
  readonly chains: ReadonlyMap<string, NftChain>;
};

const emptyTable: NftTable = { sets: new Map(), elements: new Map(), chains: new Map() };

/** Commands that replace the table of this name (`ip keelson-pods`) with `wanted`, whatever it holds. */
export function replaceTable(name: string, wanted: NftTable): string {
  return `add table ${name}\ndelete table ${name}\nadd table ${name}\n${changeTable(name, emptyTable, wanted)}`;
}

/** The smallest change from one to the other; empty when they are the same. */
export function changeTable(name: string, present: NftTable, wanted: NftTable): string {
  const goneChains = [...present.chains.keys()].filter((chain) => !wanted.chains.has(chain));
  const newChains = [...wanted.chains].filter(([chain]) => !present.chains.has(chain));
  const changed = [...wanted.chains].filter(([chain, { rules }]) => {
    const before = present.chains.get(chain);
    return before !== undefined && !areSame(before.rules, rules);
  });
  // Chains and sets are created before the rules that refer to them, and deleted after.
  const commands = [
    ...[...goneChains, ...changed.map(([chain]) => chain)].map((chain) => `flush chain ${name} ${chain}`),
    ...goneChains.map((chain) => `delete chain ${name} ${chain}`),
    ...[...present.sets.keys()].filter((set) => !wanted.sets.has(set)).map((set) => `delete set ${name} ${set}`),
    ...[...wanted.sets]
      .filter(([set]) => !present.sets.has(set))
      .map(([set, type]) => `add set ${name} ${set} { ${type} }`),
    ...elementChanges(name, present, wanted),
    ...newChains.map(([chain, { hook }]) => `add chain ${name} ${chain}${hook === undefined ? "" : ` { ${hook} }`}`),
    ...[...newChains, ...changed].flatMap(([chain, { rules }]) =>
      rules.map((rule) => `add rule ${name} ${chain} ${rule}`),
    ),
  ];
  return commands.map((command) => `${command}\n`).join("");
}

function elementChanges(name: string, present: NftTable, wanted: NftTable): readonly string[] {
  const none: ReadonlySet<string> = new Set();
  return [...wanted.sets.keys()].flatMap((set) => {
    const before = present.elements.get(set) ?? none;
    const after = wanted.elements.get(set) ?? none;
    return [
      ...elementCommands(`delete element ${name} ${set}`, missingIn(after, before)),
      ...elementCommands(`add element ${name} ${set}`, missingIn(before, after)),
    ];
  });
}

function missingIn(set: ReadonlySet<string>, elements: ReadonlySet<string>): readonly string[] {
  return [...elements].filter((element) => !set.has(element));
}

export function elementCommands(command: string, elements: readonly string[]): readonly string[] {
  const commands: string[] = [];
  for (let from = 0; from < elements.length; from += elementsPerCommandMax)
    commands.push(`${command} { ${elements.slice(from, from + elementsPerCommandMax).join(", ")} }`);
  return commands;
}

function areSame(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((rule, index) => rule === b[index]);
}
