// Asks each voter of the store for its status, over connections that stay open. It needs no quorum. Each voter has a loop of its
// own, so one that does not answer delays no other.
import { setTimeout as sleep } from "node:timers/promises";
import type { VoterState } from "@keelson/findings/problems";
import { accepts } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import type { MachineFiles } from "../files.ts";
import { machinePorts } from "../listeners.ts";
import { OwnMember } from "../store/own-member.ts";
import { addressOf } from "../store/store-access.ts";
import { memberListEveryMs, patientCall, probeAgainMs, probeCall, probeEveryMs } from "./limits.ts";

const { Cluster, Maintenance } = etcdserverpb;

/** A voter and where it is. */
export type Voter = VoterState & { readonly address: string };

type Probe = {
  name: string;
  /** Undefined until the first probe has ended. */
  state: VoterState["state"] | undefined;
  upAtMs: number;
  readonly stopping: AbortController;
};

export class VoterWatch {
  readonly #files: MachineFiles;
  /** By address. */
  readonly #probes = new Map<string, Probe>();
  #listedMs = -Infinity;
  #hasAskedAll = false;
  #isStopped = false;

  /**
   * `guessed` has names by address, which stand for the voters until a member has listed them. None of them has been seen up
   * for `downMs`.
   */
  constructor(files: MachineFiles, guessed: ReadonlyMap<string, string>, downMs: number) {
    this.#files = files;
    this.#watch(guessed, performance.now() - downMs);
  }

  /** Undefined until each has been asked once. One that joins later is left out until it has. */
  voters(): readonly Voter[] | undefined {
    const nowMs = performance.now();
    const voters = [...this.#probes].flatMap(([address, { name, state, upAtMs }]) =>
      state === undefined ? [] : { name, address, state, downMs: nowMs - upAtMs },
    );
    this.#hasAskedAll ||= voters.length === this.#probes.size;
    return this.#hasAskedAll && voters.length > 0 ? voters : undefined;
  }

  stop(): void {
    this.#isStopped = true;
    for (const { stopping } of this.#probes.values()) stopping.abort();
  }

  #watch(names: ReadonlyMap<string, string>, upAtMs: number): void {
    if (this.#isStopped) return;
    for (const [address, probe] of this.#probes) {
      if (names.has(address)) continue;
      probe.stopping.abort();
      this.#probes.delete(address);
    }
    for (const [address, name] of names) {
      const known = this.#probes.get(address);
      const probe = known ?? { name, state: undefined, upAtMs, stopping: new AbortController() };
      probe.name = name;
      this.#probes.set(address, probe);
      if (known === undefined) void this.#run(address, probe);
    }
  }

  async #run(address: string, probe: Probe): Promise<void> {
    const member = new OwnMember(this.#files, address);
    const { signal } = probe.stopping;
    while (!signal.aborted) {
      const isConnected = probe.state === "up" || probe.state === "leaderless";
      const isListening = isConnected || (await accepts(storePort(address)));
      if (isListening && !isConnected && probe.state !== undefined) probe.state = "stalled";
      const answer = isListening ? await this.#ask(member, isConnected ? probeCall : patientCall) : undefined;
      probe.state = answer ?? (await whySilent(address));
      if (probe.state === "up") probe.upAtMs = performance.now();
      const pauseMs = probe.state === "up" ? probeEveryMs : probeAgainMs;
      await sleep(pauseMs, undefined, { signal, ref: false }).catch(() => undefined);
    }
    member.close();
  }

  /** Undefined if the member does not answer. */
  async #ask(member: OwnMember, call: { readonly timeoutMs: number }): Promise<"up" | "leaderless" | undefined> {
    try {
      return await member.call(async (channel) => {
        const { leader } = await channel.unary(Maintenance.Status, {}, call);
        // A member without a leader may have an old list.
        const isBestSource = leader !== 0n || ![...this.#probes.values()].some(({ state }) => state === "up");
        if (isBestSource && this.#isListDue()) this.#take(await channel.unary(Cluster.MemberList, {}, call));
        return leader === 0n ? "leaderless" : "up";
      });
    } catch {
      return undefined; // also without readable certificates, which the member's own start reports
    }
  }

  #isListDue(): boolean {
    const areAllUp = [...this.#probes.values()].every(({ state }) => state === "up");
    return !areAllUp || performance.now() - this.#listedMs > memberListEveryMs;
  }

  #take({ members }: etcdserverpb.MemberListResponse): void {
    const voters = members.filter(({ isLearner }) => !isLearner);
    if (voters.length === 0) return;
    const isFirst = this.#listedMs === -Infinity;
    const upAtMs = isFirst ? Math.min(...[...this.#probes.values()].map((probe) => probe.upAtMs)) : performance.now();
    this.#listedMs = performance.now();
    this.#watch(new Map(voters.map((voter) => [addressOf(voter), voter.name || addressOf(voter)])), upAtMs);
  }
}

function storePort(host: string): { readonly host: string; readonly port: number } {
  return { host, port: machinePorts.storeClient };
}

/** The agent's port may be closed by a firewall, and a store-only machine has no API server, so both are tried. */
async function whySilent(host: string): Promise<VoterState["state"]> {
  const ports = [machinePorts.storeClient, machinePorts.rollout, machinePorts.apiserver];
  const [store, ...others] = await Promise.all(ports.map((port) => accepts({ host, port })));
  if (store === true) return "stalled";
  return others.includes(true) ? "absent" : "unreachable";
}
