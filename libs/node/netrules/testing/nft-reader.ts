// An interpreter for the subset of nft's language that policies use, as strict as nft. It throws for what the kernel
// would reject, and for a command that changes nothing.

export type Packet = {
  readonly from: string;
  readonly to: string;
  readonly protocol: string;
  readonly port: number;
  /** The destination port before Service DNAT. */
  readonly asked: number;
};

type Chain = { readonly hook: string; rules: string[][] };

export class NftReader {
  #sets = new Map<string, Set<string>>();
  #chains = new Map<string, Chain>();

  run(script: string): void {
    for (const line of script.split("\n").filter((one) => one !== "")) this.#obey(line);
  }

  /** True when no filter chain of the forward hook drops a new connection's first packet. */
  passes(packet: Packet): boolean {
    return [...this.#chains]
      .filter(([, { hook }]) => hook.startsWith("type filter hook forward"))
      .every(([name]) => this.#walk(name, packet) !== "drop");
  }

  /** Everything it holds, comparable. */
  state(): unknown {
    const sorted = <T>(map: Map<string, T>): [string, T][] => [...map].sort(([a], [b]) => (a < b ? -1 : 1));
    return [sorted(this.#sets).map(([name, elements]) => [name, [...elements].sort()]), sorted(this.#chains)];
  }

  #obey(line: string): void {
    const match = /^(add|delete|flush) (table|set|element|chain|rule) ip keelson-pods ?(\S*) ?(.*)$/.exec(line);
    const [, verb = "", what = "", name = "", rest = ""] = match ?? refuse(line);
    if (what === "table") {
      this.#sets = new Map();
      this.#chains = new Map();
    } else if (what === "element") this.#changeElements(verb, name, rest);
    else if (what === "set") {
      if (verb === "add" ? this.#sets.has(name) : !this.#sets.has(name) || this.#isUsed(`@${name}`)) refuse(line);
      if (verb === "add") this.#sets.set(name, new Set());
      else this.#sets.delete(name);
    } else if (what === "rule") {
      const words = rest.split(" ");
      for (const word of words) if (word.startsWith("@") && !this.#sets.has(word.slice(1))) refuse(line);
      if (words.at(-2) === "jump" && !this.#chains.has(words.at(-1) ?? "")) refuse(line);
      this.#chain(name).rules.push(words);
    } else if (verb === "add") {
      if (this.#chains.has(name)) refuse(line);
      this.#chains.set(name, { hook: rest.replace(/^\{ | \}$/g, ""), rules: [] });
    } else if (verb === "flush") this.#chain(name).rules = [];
    else if (this.#chain(name).rules.length > 0 || this.#isUsed(name)) refuse(line);
    else this.#chains.delete(name);
  }

  #changeElements(verb: string, name: string, list: string): void {
    const set = this.#sets.get(name) ?? refuse(name);
    for (const element of list.slice(2, -2).split(", ")) {
      if (set.has(element) === (verb === "add")) refuse(`${verb} ${name} ${element}`);
      if (verb === "add") set.add(element);
      else set.delete(element);
    }
  }

  #chain(name: string): Chain {
    return this.#chains.get(name) ?? refuse(name);
  }

  #isUsed(word: string): boolean {
    return [...this.#chains.values()].some(({ rules }) => rules.some((rule) => rule.includes(word)));
  }

  #walk(chain: string, packet: Packet): "accept" | "drop" | undefined {
    for (const rule of this.#chain(chain).rules) {
      const rest = this.#matches(rule, packet);
      if (rest === undefined) continue;
      const verdict = rest[0] === "jump" ? this.#walk(rest[1] ?? "", packet) : rest.at(-1);
      if (verdict === "accept" || verdict === "drop") return verdict;
    }
    return undefined;
  }

  /** What is left of the rule after its matches; undefined when one does not hold. */
  #matches(rule: readonly string[], packet: Packet): readonly string[] | undefined {
    let rest = [...rule];
    while (!["accept", "jump", "counter"].includes(rest[0] ?? "")) {
      if (rest.join(" ").startsWith("ct state established,related ")) return undefined; // first packets only
      const values: string[] = [];
      do {
        if (rest[0] === ".") rest.shift();
        const value = fieldOf(rest.splice(0, rest[0] === "ct" ? 3 : 2).join(" "), packet);
        if (value === undefined) return undefined;
        values.push(value);
      } while (rest[0] === ".");
      const isNegated = rest[0] === "!=";
      if (isNegated) rest.shift();
      const end = rest[0] === "{" ? rest.indexOf("}") + 1 : 1;
      if (this.#holds(rest.slice(0, end), values.join(" . ")) === isNegated) return undefined;
      rest = rest.slice(end);
    }
    return rest;
  }

  #holds(operand: readonly string[], value: string): boolean {
    const [first = ""] = operand;
    if (first.startsWith("@")) return this.#sets.get(first.slice(1))?.has(value) ?? refuse(first);
    if (first.endsWith(".0/24")) return value.startsWith(first.slice(0, -"0/24".length));
    if (first !== "{") return first === value;
    const ranges = operand.slice(1, -1).map((range) => range.replace(",", "").split("-").map(sortable));
    return ranges.some(([low = "", high = low]) => low <= sortable(value) && sortable(value) <= high);
  }
}

/** Undefined where the packet has no such field: the port of another protocol. */
function fieldOf(field: string, { from, to, protocol, port, asked }: Packet): string | undefined {
  const fields: Readonly<Record<string, string>> = {
    "ip saddr": from,
    "ip daddr": to,
    "meta l4proto": protocol,
    "ct original proto-dst": String(asked),
    [`${protocol} dport`]: String(port),
  };
  if (!/^(ip [sd]addr|meta l4proto|(tcp|udp|sctp) dport|ct original proto-dst)$/.test(field)) refuse(field);
  return fields[field];
}

function sortable(value: string): string {
  return value
    .split(".")
    .map((part) => part.padStart(5, "0"))
    .join(".");
}

function refuse(what: string): never {
  throw new Error(`nft would refuse: ${what}`);
}
