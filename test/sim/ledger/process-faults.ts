// Kills, pauses and partitions of members and API servers. Each waits for a write to leave for the store, and strikes
// while that write is being replicated. Faults may overlap, and each ends by itself.
import type { Prng } from "@keelson/base";
import type { ClusterContext } from "../cluster/cluster-context.ts";
import type { ControlPlane } from "./control-plane.ts";
import { type LedgerSimOptions, processFaults } from "./options.ts";

type ProcessFault = (typeof processFaults)[number];

/** A write through a follower crosses this many links before its sender has the response. */
const hopsPerWrite = 6;
/** These are shorter than an election, longer than one, and longer than a store client waits for a silent member. */
const outagesMs = [100, 100, 1_200, 1_200, 5_000];

export class ProcessFaults {
  readonly #context: ClusterContext;
  readonly #options: LedgerSimOptions;
  readonly #plane: ControlPlane;
  readonly #prng: Prng;
  #dueMs = 0;
  /** The functions that end the faults under way. */
  readonly #endings = new Set<() => void>();
  #isHealed = false;

  constructor(context: ClusterContext, options: LedgerSimOptions, plane: ControlPlane) {
    this.#context = context;
    this.#options = options;
    this.#plane = plane;
    this.#prng = context.prng.fork("process faults");
  }

  strikeIfDue(): void {
    const { scheduler } = this.#context;
    const { faults, faultEveryMs, delayMs } = this.#options;
    const enabled = processFaults.filter((fault) => faults.includes(fault));
    if (enabled.length === 0 || scheduler.nowMs < this.#dueMs || !this.#prng.chance(0.2)) return;
    this.#dueMs = scheduler.nowMs + this.#prng.float() * 2 * faultEveryMs;
    scheduler.schedule(this.#prng.float() * hopsPerWrite * (delayMs + 0.5), 7, () => {
      if (this.#isHealed) return;
      const end = this.#strike(this.#prng.pick(enabled));
      this.#endings.add(end);
      scheduler.schedule(this.#prng.pick(outagesMs), 7, () => {
        if (this.#endings.delete(end)) end();
      });
    });
  }

  /** Ends all faults. */
  heal(): void {
    this.#isHealed = true;
    for (const end of this.#endings) end();
    this.#endings.clear();
  }

  /** Returns the function that ends the fault. */
  #strike(fault: ProcessFault): () => void {
    const { members, apiservers } = this.#plane;
    const leader = fault.endsWith("-leader")
      ? members.find(({ node }) => node?.group.status().role === "leader")
      : undefined;
    const victim = fault.endsWith("-apiserver") ? this.#prng.pick(apiservers) : (leader ?? this.#prng.pick(members));
    this.#context.count(`fault ${fault}`);
    this.#context.story(`${fault}: ${victim.name}`);
    if (fault.startsWith("pause-")) {
      victim.process?.pause();
      return () => victim.process?.resume();
    }
    if (fault === "isolate-member") {
      this.#setIsolated(victim.name, true);
      return () => this.#setIsolated(victim.name, false);
    }
    if (fault === "power-loss") victim.powerLoss();
    else victim.kill();
    return () => victim.start();
  }

  /** Clients still reach an isolated member. */
  #setIsolated(name: string, isCut: boolean): void {
    const { members, network } = this.#plane;
    for (const other of members.filter((member) => member.name !== name)) {
      network.setCut(name, other.name, isCut);
      network.setCut(other.name, name, isCut);
    }
  }
}
