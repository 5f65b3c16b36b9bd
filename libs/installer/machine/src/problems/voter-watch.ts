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

type OwnMachine = Pick<Voter, "name" | "address">;

/** Where a watch begins. */
export type FirstGuess = {
  readonly own: OwnMachine;
  /** Names by address. They and the own machine stand for the voters until a member has listed them. */
  readonly others: ReadonlyMap<string, string>;
  /** For how long none of them has been seen up. */
  readonly downMs: number;
};

type Probe = {
  name: string;
  /** Undefined until the first probe has ended. */
  state: VoterState["state"] | undefined;
  upAtMs: number;
  wasUnreachable: boolean;
  readonly stopping: AbortController;
};

export class VoterWatch {
  readonly #files: MachineFiles;
  readonly #own: OwnMachine;
  /** By address. */
  readonly #probes = new Map<string, Probe>();
  #listedMs = -Infinity;
  /** Whether a member was joining when they were listed, or two voters waited for a third. */
  #isGrowing = false;
  #hasAskedAll = false;
  #isStopped = false;

  constructor(files: MachineFiles, { own, others, downMs }: FirstGuess) {
    this.#files = files;
    this.#own = own;
    const guessed = new Map([...others].filter(([, name]) => name !== own.name)).set(own.address, own.name);
    this.#watch(guessed, performance.now() - downMs);
  }

  /** Undefined until each has been asked once. One that joins later is left out until it has. */
  voters(): readonly Voter[] | undefined {
    const nowMs = performance.now();
    const voters = [...this.#probes].flatMap(([address, { name, state, upAtMs, wasUnreachable }]) =>
      state === undefined ? [] : { name, address, state, downMs: nowMs - upAtMs, wasUnreachable },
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
    const left: Probe[] = [];
    for (const [address, probe] of this.#probes) {
      if (names.has(address)) continue;
      left.push(probe);
      probe.stopping.abort();
      this.#probes.delete(address);
    }
    const isOneDown = this.#probes.values().some(({ state }) => state === "unreachable" || state === "absent");
    for (const [address, name] of names) {
      const known = this.#probes.get(address);
      // A member that replaces another has no name until it has started. The outage is the other's, and goes on.
      const replaced = name === "" && left.length === 1 ? left[0] : undefined;
      // During the joint change, both are listed.
      if (name === "" && known === undefined && replaced === undefined && isOneDown) continue;
      const before = replaced ?? { name: address, state: undefined, upAtMs, wasUnreachable: false };
      const probe = known ?? { ...before, stopping: new AbortController() };
      if (name !== "") probe.name = name;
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
      if (answer === undefined && isConnected) probe.state = "stalled";
      this.#record(probe, answer ?? (await whySilent(address)));
      const pauseMs = probe.state === "up" ? probeEveryMs : probeAgainMs;
      await sleep(pauseMs, undefined, { signal, ref: false }).catch(() => undefined);
    }
    member.close();
  }

  #record(probe: Probe, state: VoterState["state"]): void {
    probe.state = state;
    if (state === "up") probe.upAtMs = performance.now();
    if (state === "up" || state === "unreachable") probe.wasUnreachable = state === "unreachable";
    // Without a quorum in sight, this machine may be the one that is cut off.
    if (!this.#seesQuorum()) for (const each of this.#probes.values()) each.wasUnreachable = false;
  }

  #seesQuorum(): boolean {
    return this.#probes.values().some(({ state }) => state === "up");
  }

  /** Undefined if the member does not answer. */
  async #ask(member: OwnMember, call: { readonly timeoutMs: number }): Promise<"up" | "leaderless" | undefined> {
    try {
      return await member.call(async (channel) => {
        const { leader } = await channel.unary(Maintenance.Status, {}, call);
        // A member without a leader may have an old list.
        const isBestSource = leader !== 0n || !this.#seesQuorum();
        if (isBestSource && this.#isListDue()) this.#take(await channel.unary(Cluster.MemberList, {}, call));
        return leader === 0n ? "leaderless" : "up";
      });
    } catch {
      return undefined; // also without readable certificates, which the member's own start reports
    }
  }

  #isListDue(): boolean {
    const areAllUp = [...this.#probes.values()].every(({ state }) => state === "up");
    return !areAllUp || this.#isGrowing || performance.now() - this.#listedMs > memberListEveryMs;
  }

  #take({ members }: etcdserverpb.MemberListResponse): void {
    const voters = members.filter(({ isLearner }) => !isLearner);
    if (voters.length === 0) return;
    const isFirst = this.#listedMs === -Infinity;
    const upAtMs = isFirst ? Math.min(...[...this.#probes.values()].map((probe) => probe.upAtMs)) : performance.now();
    this.#listedMs = performance.now();
    this.#isGrowing = voters.length < members.length || voters.length === 2;
    // After a move the list has the old addresses until there is a quorum, and only the own member can tell the new ones.
    const placeOf = (voter: etcdserverpb.Member): string =>
      voter.name === this.#own.name ? this.#own.address : addressOf(voter);
    this.#watch(new Map(voters.map((voter) => [placeOf(voter), voter.name])), upAtMs);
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
