// Writes the Service rules with iptables-restore. A write replaces all of the proxy's chains in each table that has changed,
// and leaves other rules alone. A table is read only if its state is unknown, because a failover waits for every program.
import { AppError } from "@keelson/base";
import {
  iptablesHooks,
  iptablesOf,
  isServiceChain,
  type Forward,
  type IptablesTables,
  type RuleOptions,
} from "@keelson/netrules";
import type { Programs } from "@keelson/ports";
import type { Forwarder } from "./forwarder.ts";
import { writeTimeoutMs } from "./limits.ts";

const tables = ["nat", "filter"] as const;
const families = [
  { family: 4, prefix: "ip" },
  { family: 6, prefix: "ip6" },
] as const;

type Family = (typeof families)[number];
type Table = (typeof tables)[number];

/** The proxy's chains in a table, and their rules as lines of iptables-restore. */
type Contents = { readonly chains: readonly string[]; readonly rules: readonly string[] };
/** The proxy's chains that the kernel has in a table, and the hooks that it lacks. */
type Present = { readonly chains: readonly string[]; readonly missingHooks: readonly string[] };
type Change = { readonly table: Table; readonly present: Present; readonly wanted: Contents | undefined };

export class IptablesFilter implements Forwarder {
  readonly mode = "iptables";
  readonly #programs: Programs;
  readonly #options: Omit<RuleOptions, "nodePortCidrs">;
  readonly #services = new Map<string, readonly Forward[]>();
  /** By family and table, as last written. A table is missing after a failed write or check. */
  readonly #known = new Map<string, Contents>();
  /** IPv4 may have those of an earlier proxy. IPv6 is left alone until it is used, because a node may lack its tables. */
  readonly #familiesWithRules = new Set<Family["family"]>([4]);
  #nodePortCidrs: RuleOptions["nodePortCidrs"];
  #isWritten = false;

  constructor(programs: Programs, options: Omit<RuleOptions, "nodePortCidrs">) {
    this.#programs = programs;
    this.#options = options;
  }

  begin(nodePortCidrs: RuleOptions["nodePortCidrs"]): void {
    this.#nodePortCidrs = nodePortCidrs;
    this.#services.clear();
    this.#known.clear();
    this.#isWritten = false;
  }

  replace(service: string, forwards: readonly Forward[]): void {
    if (forwards.length === 0) this.#services.delete(service);
    else this.#services.set(service, forwards);
    this.#isWritten = false;
  }

  async write(): Promise<void> {
    if (this.#isWritten) return;
    for (const one of families) {
      const wanted = this.#wanted(one);
      if (wanted !== undefined) this.#familiesWithRules.add(one.family);
      if (!this.#familiesWithRules.has(one.family)) continue;
      for (const table of tables) await this.#writeTable(one, table, wanted && contentsOf(wanted[table]));
      if (wanted === undefined) this.#familiesWithRules.delete(one.family);
    }
    this.#isWritten = true;
  }

  async check(isOutdated?: () => boolean): Promise<boolean> {
    if (this.#isWritten && (await this.#isIntact(isOutdated))) return true;
    this.#isWritten = false;
    this.#known.clear();
    return false;
  }

  async #isIntact(isOutdated: (() => boolean) | undefined): Promise<boolean> {
    for (const one of families) {
      const wanted = this.#wanted(one);
      for (const table of wanted === undefined ? [] : tables) {
        const present = await save(this.#programs, one, table);
        if (isOutdated?.() === true) return true;
        const count = [...(wanted?.[table].values() ?? [])].reduce((sum, rules) => sum + rules.length, 0);
        const own = ownChains(present, /^-A (\S+)/).length;
        if (own !== count || missingHooks(present, table).length > 0) return false;
      }
    }
    return true;
  }

  async #writeTable(one: Family, table: Table, wanted: Contents | undefined): Promise<void> {
    const key = `${one.family} ${table}`;
    const known = this.#known.get(key);
    if (known !== undefined && JSON.stringify(known) === JSON.stringify(wanted)) return;
    this.#known.delete(key);
    const present =
      known === undefined || wanted === undefined
        ? await inspect(this.#programs, one, table)
        : { chains: known.chains, missingHooks: [] };
    await restore(this.#programs, one, { table, present, wanted });
    if (wanted !== undefined) this.#known.set(key, wanted);
  }

  /** Undefined when the family is not in use. */
  #wanted({ family }: Family): IptablesTables | undefined {
    const forwards = [...this.#services.values()].flat();
    if (!forwards.some((forward) => forward.family === family)) return undefined;
    return iptablesOf(forwards, family, { ...this.#options, nodePortCidrs: this.#nodePortCidrs });
  }
}

/** Removes the rules of any earlier proxy; does nothing without iptables. */
export async function removeIptables(programs: Programs): Promise<void> {
  for (const one of families) {
    try {
      for (const table of tables)
        await restore(programs, one, { table, present: await inspect(programs, one, table), wanted: undefined });
    } catch (error) {
      if (!(error instanceof AppError)) throw error; // if it cannot be written, it holds no old rules
    }
  }
}

function contentsOf(chains: IptablesTables[Table]): Contents {
  const lines = [...chains].flatMap(([name, rules]) => rules.map((rule) => `-A ${name} ${rule}`));
  return { chains: [...chains.keys()], rules: lines };
}

/** Without `wanted`, it removes the proxy's chains and hooks. */
async function restore(programs: Programs, { prefix }: Family, { table, present, wanted }: Change): Promise<void> {
  const chains = new Set(wanted?.chains);
  const gone = present.chains.filter((name) => !chains.has(name));
  const hooks =
    wanted === undefined
      ? iptablesHooks[table].filter((hook) => !present.missingHooks.includes(hook)).map((hook) => `-D ${hook}`)
      : present.missingHooks.map((hook) => `-I ${hook}`);
  if (wanted === undefined && gone.length === 0 && hooks.length === 0) return;
  const input = [
    `*${table}`,
    ...[...chains, ...gone].map((name) => `:${name} - [0:0]`),
    ...hooks,
    ...(wanted?.rules ?? []),
    ...gone.map((name) => `-X ${name}`),
    "COMMIT",
    "",
  ].join("\n");
  const command = `${prefix}tables-restore`;
  const { code, stderr } = await programs.run(command, ["-w", "5", "--noflush"], { input, timeoutMs: writeTimeoutMs });
  if (code !== 0)
    throw new AppError("proxy.refused", `${command} refused the rules: ${stderr.trim().slice(0, 500)}`, {
      retryable: true,
    });
}

async function inspect(programs: Programs, one: Family, table: Table): Promise<Present> {
  const lines = await save(programs, one, table);
  return { chains: ownChains(lines, /^:(\S+)/), missingHooks: missingHooks(lines, table) };
}

async function save(programs: Programs, { prefix }: Family, table: string): Promise<readonly string[]> {
  const { stdout } = await programs.run(`${prefix}tables-save`, ["-t", table], { timeoutMs: writeTimeoutMs });
  return stdout.split("\n");
}

/** The chain that `pattern` captures in each line, where that is one of the proxy's. */
function ownChains(lines: readonly string[], pattern: RegExp): readonly string[] {
  return lines.flatMap((line) => pattern.exec(line)?.[1] ?? []).filter(isServiceChain);
}

function missingHooks(present: readonly string[], table: Table): readonly string[] {
  return iptablesHooks[table].filter((hook) => !present.includes(`-A ${hook}`));
}
