// Writes the nftables table that filters and masquerades one family's pod traffic.
// Updates are incremental. The whole table is
// rewritten at startup, after a failure, and after an external change.
import { changeTable, type Family, replaceTable, type NftTable } from "@keelson/netrules";
import type { Clock, Programs } from "@keelson/ports";
import { ownTransaction } from "@keelson/process";
import { resyncMs, rewriteMs } from "./limits.ts";
import { run } from "./machine/run.ts";

export const podTables = { 4: "ip keelson-pods", 6: "ip6 keelson-pods" } as const;

/** By chain: denied by ingress or egress policies, or sent with a spoofed source address (`borrowed`). */
export type DroppedPackets = { readonly ingress: number; readonly egress: number; readonly borrowed: number };

const noPackets: DroppedPackets = { ingress: 0, egress: 0, borrowed: 0 };

export class PacketFilter {
  readonly #programs: Programs;
  readonly #clock: Clock;
  readonly #table: string;
  /** What the kernel holds; undefined when that is not certain. */
  #written: NftTable | undefined;
  /** The kernel's listing of the chains after the last write. */
  #listing = "";
  #lookAtMs = 0;
  #rewriteAtMs = 0;
  /** Set by `invalidate`, which may be called during a write. */
  #isDamaged = false;
  #counted = noPackets;
  /** Since this process started, as of the last check. */
  dropped = noPackets;

  constructor(programs: Programs, clock: Clock, family: Family) {
    this.#table = podTables[family];
    this.#programs = programs;
    this.#clock = clock;
  }

  /** The family and name of the table. */
  get table(): string {
    return this.#table;
  }

  /** The next write first compares the kernel's chains with ours. */
  checkSoon(): void {
    this.#lookAtMs = 0;
  }

  /** Another program has changed the table. The next write replaces it whole. */
  invalidate(): void {
    this.#isDamaged = true;
  }

  /** Brings the kernel's table to `wanted` in one transaction. */
  async write(wanted: NftTable): Promise<void> {
    const nowMs = this.#clock.monoMs();
    if (this.#isDamaged) this.#written = undefined;
    this.#isDamaged = false;
    if (nowMs >= this.#lookAtMs) await this.#look(nowMs);
    if (nowMs >= this.#rewriteAtMs) this.#written = undefined;
    const present = this.#written;
    const commands =
      present === undefined ? replaceTable(this.#table, wanted) : changeTable(this.#table, present, wanted);
    if (commands === "") return;
    this.#written = undefined;
    await run(this.#programs, "nft", ["-f", "-"], ownTransaction(commands));
    if (present === undefined) {
      this.#rewriteAtMs = nowMs + rewriteMs;
      this.#counted = noPackets;
    }
    if (/^(?!(add|delete) element)/m.test(commands)) this.#listing = withoutCounts(await this.#list());
    this.#written = wanted;
  }

  async #look(nowMs: number): Promise<void> {
    this.#lookAtMs = nowMs + resyncMs;
    if (this.#written === undefined) return;
    const listing = await this.#list();
    if (withoutCounts(listing) !== this.#listing) this.#written = undefined;
    else this.#count(listing);
  }

  /** Empty when there is no such table. */
  async #list(): Promise<string> {
    return (await this.#programs.run("nft", ["-t", "list", "table", ...this.#table.split(" ")])).stdout;
  }

  #count(listing: string): void {
    const count = (chain: keyof DroppedPackets): number =>
      Number(new RegExp(`chain ${chain} \\{[^}]*counter packets (\\d+)`).exec(listing)?.[1] ?? 0);
    const now = { ingress: count("ingress"), egress: count("egress"), borrowed: count("borrowed") };
    // The counters of a rewritten chain restart at 0.
    const total = (chain: keyof DroppedPackets): number =>
      this.dropped[chain] + now[chain] - (now[chain] >= this.#counted[chain] ? this.#counted[chain] : 0);
    this.dropped = { ingress: total("ingress"), egress: total("egress"), borrowed: total("borrowed") };
    this.#counted = now;
  }
}

function withoutCounts(listing: string): string {
  return listing.replace(/ packets \d+ bytes \d+/g, "");
}

/** Removes the tables, regardless of which process created them. */
export async function removeTables(programs: Programs, names: readonly string[]): Promise<void> {
  const present = (await run(programs, "nft", ["list", "tables"])).split("\n");
  for (const table of names)
    if (present.includes(`table ${table}`))
      await run(programs, "nft", ["-f", "-"], ownTransaction(`delete table ${table}\n`));
}
