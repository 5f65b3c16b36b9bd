// An in-memory `nft` that supports the proxy's commands. A transaction is atomic and is rejected for the same reasons
// as by the kernel. It models the contents of tables, not packets.
import { AppError } from "@keelson/base";
import type { ProgramResult, Programs } from "@keelson/ports";

type Container = { readonly isMap: boolean; readonly elements: Map<string, string> };

export type MemoryTable = {
  readonly containers: Map<string, Container>;
  readonly chains: Map<string, string[]>;
};

export interface MemoryNft extends Programs {
  /** By family and name: `ip keelson-proxy`. */
  readonly tables: ReadonlyMap<string, MemoryTable>;
  /** How many transactions were carried out. */
  readonly transactions: number;
  /** While set, nft fails with it. */
  failure: string | undefined;
  /** Removes everything, as `nft flush ruleset` does. */
  flush(): void;
}

export function createMemoryNft(): MemoryNft {
  return new Nft();
}

class Nft implements MemoryNft {
  tables = new Map<string, MemoryTable>();
  transactions = 0;
  failure: string | undefined;

  flush(): void {
    this.tables.clear();
  }

  run(command: string, args: readonly string[], { input = "" } = {}): Promise<ProgramResult> {
    if (command !== "nft") return Promise.reject(new AppError("program.missing", `there is no program ${command}`));
    if (this.failure !== undefined) return Promise.resolve({ code: 1, stdout: "", stderr: this.failure });
    try {
      const stdout = args.includes("-f") ? this.#transact(input) : this.#list(args);
      return Promise.resolve({ code: 0, stdout, stderr: "" });
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return Promise.resolve({ code: 1, stdout: "", stderr: error.message });
    }
  }

  #transact(input: string): string {
    const next = new Map([...this.tables].map(([name, table]) => [name, copyOf(table)]));
    const lines = input.split("\n");
    for (let at = 0; at < lines.length; at++) {
      const line = lines[at] as string;
      if (line.startsWith("table ")) at = declareTable(next, lines, at);
      else if (line !== "") obey(next, line);
    }
    for (const table of next.values()) checkReferences(table);
    this.tables = next;
    this.transactions++;
    return "";
  }

  #list(args: readonly string[]): string {
    const isOutline = args.includes("-t");
    const [kind, family, name = "", only] = args.slice(args.indexOf("list") + 1);
    const table = this.tables.get(`${family} ${name}`);
    if (table === undefined) throw new Refusal("No such file or directory");
    const nftables: unknown[] = [];
    for (const [container, { isMap, elements }] of table.containers) {
      if (kind === "set" && container !== only) continue;
      const elem = [...elements].map(([key, value]) => (isMap ? [jsonOf(key), jsonOf(value)] : jsonOf(key)));
      const content = { name: container, ...(isOutline || elem.length === 0 ? {} : { elem }) };
      nftables.push(isMap ? { map: content } : { set: content });
    }
    for (const [chain, rules] of table.chains)
      nftables.push({ chain: { name: chain } }, ...rules.map(() => ({ rule: { chain } })));
    return JSON.stringify({ nftables });
  }
}

class Refusal extends Error {}

function copyOf({ containers, chains }: MemoryTable): MemoryTable {
  return {
    containers: new Map([...containers].map(([name, one]) => [name, { ...one, elements: new Map(one.elements) }])),
    chains: new Map([...chains].map(([name, rules]) => [name, [...rules]])),
  };
}

/** Reads `table ip NAME {` up to its end; returns the last line's number. */
function declareTable(tables: Map<string, MemoryTable>, lines: readonly string[], from: number): number {
  const [, family, name] = (lines[from] as string).split(" ");
  const table: MemoryTable = tables.get(`${family} ${name}`) ?? { containers: new Map(), chains: new Map() };
  tables.set(`${family} ${name}`, table);
  let at = from + 1;
  for (; lines[at] !== "}"; at++) {
    const [kind = "", member = ""] = (lines[at] as string).trim().split(" ");
    if (kind === "map" || kind === "set") table.containers.set(member, { isMap: kind === "map", elements: new Map() });
    else if (kind === "chain") {
      const rules: string[] = [];
      for (at++; lines[at] !== "  }"; at++) rules.push((lines[at] as string).trim());
      table.chains.set(
        member,
        rules.filter((rule) => !rule.startsWith("type ")),
      );
    } else throw new Refusal(`syntax error: ${lines[at]}`);
  }
  return at;
}

function obey(tables: Map<string, MemoryTable>, line: string): void {
  const [, verb = "", kind = "", family = "", name = "", rest = ""] =
    /^(\w+) (\w+) (\w+) (\S+) ?(.*)$/.exec(line) ?? [];
  const id = `${family} ${name}`;
  if (kind === "table") {
    if (verb === "add") tables.set(id, tables.get(id) ?? { containers: new Map(), chains: new Map() });
    else if (!tables.delete(id)) throw new Refusal(`No such table: ${line}`);
    return;
  }
  const table = tables.get(id);
  if (table === undefined) throw new Refusal(`No such table: ${line}`);
  const space = rest.indexOf(" ");
  const [member, argument] = space < 0 ? [rest, ""] : [rest.slice(0, space), rest.slice(space + 1)];
  if (kind === "element") changeElements(table, { verb, member, argument });
  else if (kind === "map" || kind === "set") {
    if (verb === "delete" && !table.containers.delete(member)) throw new Refusal(`No such set: ${line}`);
    if (verb === "add" && !table.containers.has(member))
      table.containers.set(member, { isMap: kind === "map", elements: new Map() });
  } else changeChain(table, { verb, kind, member, argument });
}

type Change = { readonly verb: string; readonly member: string; readonly argument: string };

function changeChain(
  { chains }: MemoryTable,
  { verb, kind, member, argument }: Change & { readonly kind: string },
): void {
  const rules = chains.get(member);
  if (verb === "add" && kind === "chain") chains.set(member, rules ?? []);
  else if (rules === undefined) throw new Refusal(`No such chain: ${member}`);
  else if (kind === "rule") rules.push(argument);
  else if (verb === "flush") rules.length = 0;
  else if (rules.length > 0) throw new Refusal(`Device or resource busy: ${member}`);
  else chains.delete(member);
}

function changeElements({ containers }: MemoryTable, { verb, member, argument }: Change): void {
  const container = containers.get(member);
  if (container === undefined) throw new Refusal(`No such set: ${member}`);
  for (const element of argument.slice(2, -2).split(", ")) {
    const [key = "", value = ""] = element.split(" : ");
    const present = container.elements.get(key);
    if (verb === "add") {
      if (present !== undefined && present !== value) throw new Refusal(`File exists: ${member} ${key}`);
      container.elements.set(key, value);
    } else if (!container.elements.delete(key)) throw new Refusal(`No such element: ${member} ${key}`);
  }
}

function checkReferences({ containers, chains }: MemoryTable): void {
  const texts = [
    ...[...chains.values()].flat(),
    ...[...containers.values()].flatMap(({ elements }) => [...elements.values()]),
  ];
  for (const text of texts) {
    for (const [, chain = ""] of text.matchAll(/\b(?:goto|jump) ([^\s,]+)/g))
      if (!chains.has(chain)) throw new Refusal(`No such chain: ${chain}`);
    for (const [, set = ""] of text.matchAll(/@([^\s,]+)/g))
      if (!containers.has(set)) throw new Refusal(`No such set: ${set}`);
  }
}

/** As `nft --json --numeric` writes a key, a verdict or an endpoint. */
function jsonOf(text: string): unknown {
  if (text.startsWith("goto ")) return { goto: { target: text.slice(5) } };
  if (text === "drop") return { drop: null };
  if (text.includes(" . ")) return { concat: text.split(" . ").map(jsonOf) };
  const [addr = "", len] = text.split("/");
  if (len !== undefined) return { prefix: { addr, len: Number(len) } };
  return /^\d+$/.test(text) ? Number(text) : text;
}
