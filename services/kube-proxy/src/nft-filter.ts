// Writes the Service rules with nft, one transaction per batch of changes.
import { AppError } from "@keelson/base";
import {
  dialects,
  readListing,
  removeTable,
  ServiceLedger,
  serviceTable,
  type Forward,
  type RuleOptions,
  type TableListing,
} from "@keelson/netrules";
import type { Programs } from "@keelson/ports";
import { ownTransaction } from "@keelson/process";
import type { Forwarder } from "./forwarder.ts";
import { clientSetsKeptMax, comparedItemsMax, fullChecksEvery, writeTimeoutMs } from "./limits.ts";

export class NftFilter implements Forwarder {
  readonly mode = "nftables";
  readonly #programs: Programs;
  readonly #options: Omit<RuleOptions, "nodePortCidrs">;
  #tables: readonly { readonly ip: "ip" | "ip6"; readonly ledger: ServiceLedger }[] = [];
  /** Whether the kernel's tables match the ledgers; false at startup and after a failure. */
  #isKnown = false;
  #checks = 0;

  constructor(programs: Programs, options: Omit<RuleOptions, "nodePortCidrs">) {
    this.#programs = programs;
    this.#options = options;
  }

  begin(nodePortCidrs: RuleOptions["nodePortCidrs"]): void {
    const options = { ...this.#options, nodePortCidrs };
    this.#tables = [dialects[4], dialects[6]].map((dialect) => ({
      ip: dialect.ip,
      ledger: new ServiceLedger(dialect, options),
    }));
    this.#isKnown = false;
  }

  replace(service: string, forwards: readonly Forward[]): void {
    for (const { ledger } of this.#tables) ledger.replace(service, forwards);
  }

  async write(): Promise<void> {
    let commands = "";
    for (const { ip, ledger } of this.#tables)
      commands += this.#isKnown ? ledger.changes() : ledger.whole(await this.#clientsOf(ip, ledger));
    if (commands === "") return;
    this.#isKnown = false;
    await runNft(this.#programs, commands);
    this.#isKnown = true;
  }

  async check(isOutdated?: () => boolean): Promise<boolean> {
    if (!this.#isKnown) return false;
    this.#checks++;
    for (const { ip, ledger } of this.#tables) {
      // Listing a large table takes seconds, so compare only its chains.
      const isOutline = ledger.size > comparedItemsMax && this.#checks % fullChecksEvery !== 0;
      const { stdout } = await this.#list([...(isOutline ? ["-t"] : []), "list", "table", ip, serviceTable]);
      if (isOutdated?.() === true) return true;
      this.#isKnown = ledger.isAsListed(readListing(stdout), isOutline);
      if (!this.#isKnown) return false;
    }
    return true;
  }

  /** The session affinity entries of the existing table. */
  async #clientsOf(ip: string, ledger: ServiceLedger): Promise<TableListing["clients"]> {
    const sets = ledger.clientSets;
    const clients = new Map<string, readonly string[]>();
    // One nft run for all sets, unless the table is so large that one run per set is faster.
    const lists =
      ledger.size <= comparedItemsMax
        ? sets.slice(0, 1).map(() => ["table", ip, serviceTable])
        : sets.slice(0, clientSetsKeptMax).map((set) => ["set", ip, serviceTable, set]);
    for (const list of lists)
      for (const [name, elements] of readListing((await this.#list(["list", ...list])).stdout)?.clients ?? [])
        clients.set(name, elements);
    return clients;
  }

  #list(args: readonly string[]): ReturnType<Programs["run"]> {
    return this.#programs.run("nft", ["-j", "-n", ...args], { timeoutMs: writeTimeoutMs });
  }
}

/** Removes what any earlier proxy left. */
export function removeRules(programs: Programs): Promise<void> {
  return runNft(programs, `${removeTable(dialects[4])}${removeTable(dialects[6])}`);
}

/** Applies one transaction. Rejects with a retryable AppError. */
export async function runNft(programs: Programs, commands: string): Promise<void> {
  const input = ownTransaction(commands);
  const { code, stderr } = await programs.run("nft", ["-f", "-"], { input, timeoutMs: writeTimeoutMs });
  if (code !== 0)
    throw new AppError("proxy.refused", `nft refused the rules: ${stderr.trim().slice(0, 500)}`, { retryable: true });
}
