// Writes the Service rules with iptables-restore. Each write replaces all of the proxy's chains in a table and leaves
// other rules alone.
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

export class IptablesFilter implements Forwarder {
  readonly mode = "iptables";
  readonly #programs: Programs;
  readonly #options: Omit<RuleOptions, "nodePortCidrs">;
  readonly #services = new Map<string, readonly Forward[]>();
  #nodePortCidrs: RuleOptions["nodePortCidrs"];
  #isWritten = false;

  constructor(programs: Programs, options: Omit<RuleOptions, "nodePortCidrs">) {
    this.#programs = programs;
    this.#options = options;
  }

  begin(nodePortCidrs: RuleOptions["nodePortCidrs"]): void {
    this.#nodePortCidrs = nodePortCidrs;
    this.#services.clear();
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
      // Nodes without IPv6 have no tables for it either.
      if (wanted !== undefined || one.family === 4) await restore(this.#programs, one, wanted);
    }
    this.#isWritten = true;
  }

  async check(isOutdated?: () => boolean): Promise<boolean> {
    if (!this.#isWritten) return false;
    for (const one of families) {
      const wanted = this.#wanted(one);
      for (const table of wanted === undefined ? [] : tables) {
        const present = await save(this.#programs, one, table);
        if (isOutdated?.() === true) return true;
        const count = [...(wanted?.[table].values() ?? [])].reduce((sum, rules) => sum + rules.length, 0);
        const own = ownChains(present, /^-A (\S+)/).length;
        this.#isWritten = own === count && missingHooks(present, table).length === 0;
        if (!this.#isWritten) return false;
      }
    }
    return true;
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
      await restore(programs, one, undefined);
    } catch (error) {
      if (!(error instanceof AppError)) throw error; // if it cannot be written, it holds no old rules
    }
  }
}

async function restore(programs: Programs, one: Family, wanted: IptablesTables | undefined): Promise<void> {
  for (const table of tables) {
    const present = await save(programs, one, table);
    const chains = wanted?.[table] ?? new Map<string, readonly string[]>();
    const old = ownChains(present, /^:(\S+)/);
    const gone = old.filter((name) => !chains.has(name));
    const missing = missingHooks(present, table);
    const hooks =
      wanted === undefined
        ? iptablesHooks[table].filter((hook) => !missing.includes(hook)).map((hook) => `-D ${hook}`)
        : missing.map((hook) => `-I ${hook}`);
    if (wanted === undefined && old.length === 0 && hooks.length === 0) continue;
    const input = [
      `*${table}`,
      ...[...chains.keys(), ...gone].map((name) => `:${name} - [0:0]`),
      ...hooks,
      ...[...chains].flatMap(([name, rules]) => rules.map((rule) => `-A ${name} ${rule}`)),
      ...gone.map((name) => `-X ${name}`),
      "COMMIT",
      "",
    ].join("\n");
    const command = `${one.prefix}tables-restore`;
    const { code, stderr } = await programs.run(command, ["-w", "5", "--noflush"], {
      input,
      timeoutMs: writeTimeoutMs,
    });
    if (code !== 0)
      throw new AppError("proxy.refused", `${command} refused the rules: ${stderr.trim().slice(0, 500)}`, {
        retryable: true,
      });
  }
}

async function save(programs: Programs, { prefix }: Family, table: string): Promise<readonly string[]> {
  const { stdout } = await programs.run(`${prefix}tables-save`, ["-t", table], { timeoutMs: writeTimeoutMs });
  return stdout.split("\n");
}

/** The chain that `pattern` captures in each line, where that is one of the proxy's. */
function ownChains(lines: readonly string[], pattern: RegExp): readonly string[] {
  return lines.flatMap((line) => pattern.exec(line)?.[1] ?? []).filter(isServiceChain);
}

function missingHooks(present: readonly string[], table: (typeof tables)[number]): readonly string[] {
  return iptablesHooks[table].filter((hook) => !present.includes(`-A ${hook}`));
}
