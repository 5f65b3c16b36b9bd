// The failure detector of one node: which peers it probes in each round. It is a pure state machine. Its driver calls
// `round` every `roundMs`, sends what that returns, and passes in what has arrived before the next call.
//
// The work of a round is bounded, whatever the size of the cluster. As in SWIM (Das, Gupta and Motivala, 2002), each node
// probes a few peers in a random order, so some node notices a loss at once, and the suspicion spreads on the probes
// themselves. Unlike in SWIM, gossip only makes a node probe the suspect. Every verdict rests on the node's own probes,
// so two nodes can disagree about a third, and forged gossip removes no node.
import { equalBytes, type Prng } from "@keelson/base";
import {
  probesPerSuspect,
  recoveryProbesMax,
  recoveryProbesReceivedMax,
  roundMs,
  routineProbesMax,
  suspectsMax,
} from "./limits.ts";
import { Peer, type SavedPeer, type Verdict } from "./peer.ts";
import { decodeProbe, encodeProbe, tokenBytes } from "./probe-message.ts";

/** The payload of an ICMP echo request or reply, and the address of the other side. */
export type Echo = { readonly address: string; readonly payload: Uint8Array };

/** The result of a round. */
export type Round = {
  /** The echo requests to send. */
  readonly requests: readonly Echo[];
  /** The peers to try over TCP. The driver passes what succeeds within `connectTimeoutMs` to `connected` and `served`. */
  readonly connects: readonly string[];
  /** The verdicts that have changed, by peer. */
  readonly changes: ReadonlyMap<string, Verdict>;
};

export type DetectorOptions = {
  readonly prng: Prng;
  /** Where a peer is probed now. It is asked before each probe, and a peer without an address is skipped. */
  readonly addressOf: (peer: string) => string | undefined;
};

export class FailureDetector {
  readonly #options: DetectorOptions;
  readonly #token: Uint8Array;
  readonly #byName = new Map<string, Peer>();
  readonly #byId = new Map<number, Peer>();
  /** All peers, in the order of their routine probes. `#turn` is the position of the next. */
  readonly #order: Peer[] = [];
  #turn = 0;
  /** In the order in which they fell silent. */
  readonly #suspects = new Set<Peer>();
  /** Peers that other nodes have named as suspects since the last round. */
  readonly #rumored = new Set<Peer>();
  /** The unreachable peers with the round of their next probe, the earliest first. */
  readonly #unreachable = new Map<Peer, number>();
  /** The peers of the last round, with the number of echo requests for each. */
  #probed = new Map<Peer, number>();
  #round = 0;
  #savedVersion = 0;

  constructor(options: DetectorOptions) {
    this.#options = options;
    this.#token = Uint8Array.from({ length: tokenBytes }, () => options.prng.below(256));
  }

  /** Begins to monitor a node, if it does not already. `saved` is what an earlier run knew of it. */
  add(name: string, saved?: SavedPeer): void {
    if (this.#byName.has(name)) return;
    const peer = new Peer(name, saved);
    this.#byName.set(name, peer);
    this.#byId.set(peer.id, peer);
    // One step of a Fisher-Yates shuffle.
    const position = this.#options.prng.below(this.#order.length + 1);
    this.#order.push(this.#order[position] ?? peer);
    this.#order[position] = peer;
    if (peer.verdict === "unreachable") this.#unreachable.set(peer, this.#round);
  }

  remove(name: string): void {
    const peer = this.#byName.get(name);
    if (peer === undefined) return;
    this.#byName.delete(name);
    if (this.#byId.get(peer.id) === peer) this.#byId.delete(peer.id);
    this.#order.splice(this.#order.indexOf(peer), 1);
    for (const group of [this.#suspects, this.#rumored, this.#unreachable, this.#probed]) group.delete(peer);
    this.#savedVersion++;
  }

  /** Changes whenever the result of `save` does. */
  get savedVersion(): number {
    return this.#savedVersion;
  }

  /** What to pass to `add` after a restart. Without it, a node that is already lost would count as behind a firewall. */
  save(): readonly SavedPeer[] {
    return this.#order.flatMap((peer) => peer.saved ?? []);
  }

  /** Takes an echo reply from any sender. */
  replied({ address, payload }: Echo): void {
    const message = decodeProbe(payload);
    if (message === undefined || !equalBytes(message.token, this.#token)) return;
    if (this.#byName.get(message.peer)?.replied(address) === true) this.#savedVersion++;
  }

  /** Takes the payload of an echo request from any sender. The kernel has answered it already. */
  requested(payload: Uint8Array): void {
    for (const id of decodeProbe(payload)?.suspects ?? []) {
      const peer = this.#byId.get(id);
      if (peer?.verdict === "reachable") this.#rumored.add(peer);
    }
  }

  /** Takes the news that a peer has accepted a TCP connection. */
  connected(name: string): void {
    this.#byName.get(name)?.connected();
  }

  /** Takes the news that an endpoint on a peer has accepted one, or that the peer has no endpoint to try. */
  served(name: string): void {
    this.#byName.get(name)?.served();
  }

  /** Judges the peers of the last round, and chooses those of the next. */
  round(): Round {
    this.#round++;
    const changes = this.#judge();
    this.#probed = this.#choose();
    const suspects: number[] = [];
    for (const peer of this.#probed.keys())
      if (peer.isWorthGossip && suspects.length < suspectsMax) suspects.push(peer.id);
    const requests: Echo[] = [];
    const connects: string[] = [];
    for (const [peer, count] of this.#probed) {
      const address = this.#options.addressOf(peer.name);
      if (address === undefined) {
        this.#probed.delete(peer);
        this.#suspects.delete(peer);
        continue;
      }
      if (peer.probed(address, count)) connects.push(peer.name);
      const payload = this.#payloadFor(peer, suspects);
      for (let sent = 0; sent < count; sent++) requests.push({ address, payload });
    }
    return { requests, connects, changes };
  }

  /** For each unreachable peer, the milliseconds for which it is known to be silent; 0 if it answers again. */
  get silences(): ReadonlyMap<string, number> {
    return new Map(this.#unreachable.keys().map((peer) => [peer.name, peer.silenceRounds * roundMs]));
  }

  /** The peers that are still in use, but have not answered their last probe. */
  get suspects(): readonly string[] {
    return Array.from(this.#suspects, ({ name }) => name);
  }

  #payloadFor(peer: Peer, suspects: readonly number[]): Uint8Array {
    const encode = (): Uint8Array => encodeProbe({ token: this.#token, suspects, peer: peer.name });
    return suspects.length > 0 ? encode() : (peer.payloadWithoutGossip ??= encode());
  }

  #judge(): ReadonlyMap<string, Verdict> {
    const changes = new Map<string, Verdict>();
    for (const peer of this.#probed.keys()) {
      const before = peer.verdict;
      peer.judge(this.#round);
      if (peer.isSuspect) this.#suspects.add(peer);
      else this.#suspects.delete(peer);
      if (peer.verdict === before) continue;
      changes.set(peer.name, peer.verdict);
      this.#savedVersion++;
      if (peer.verdict === "unreachable") this.#scheduleRecoveryProbe(peer, this.#round - 1);
      else this.#unreachable.delete(peer);
    }
    return changes;
  }

  /** The peers to probe in this round, with the number of echo requests for each. */
  #choose(): Map<Peer, number> {
    const chosen = new Map<Peer, number>();
    // This node's own suspects come first, so that no amount of gossip can delay their verdicts.
    for (const group of [this.#suspects, this.#rumored])
      for (const peer of group) {
        if (chosen.size >= suspectsMax) break;
        if (peer.verdict === "reachable") chosen.set(peer, probesPerSuspect);
      }
    this.#rumored.clear();
    for (const peer of this.#takeRecoveryProbes()) chosen.set(peer, 1);
    for (const peer of this.#takeRoutineProbes())
      if (peer.verdict !== "unreachable" && !chosen.has(peer)) chosen.set(peer, 1);
    return chosen;
  }

  #takeRecoveryProbes(): readonly Peer[] {
    const due: Peer[] = [];
    for (const [peer, dueRound] of this.#unreachable) {
      if (dueRound > this.#round || due.length >= recoveryProbesMax) break;
      due.push(peer);
    }
    for (const peer of due) this.#scheduleRecoveryProbe(peer, this.#round);
    return due;
  }

  #scheduleRecoveryProbe(peer: Peer, lastProbeRound: number): void {
    this.#unreachable.delete(peer);
    this.#unreachable.set(peer, lastProbeRound + Math.ceil(this.#order.length / recoveryProbesReceivedMax));
  }

  #takeRoutineProbes(): readonly Peer[] {
    const due: Peer[] = [];
    while (due.length < Math.min(routineProbesMax, this.#order.length)) {
      if (this.#turn >= this.#order.length) this.#turn = 0;
      due.push(this.#order[this.#turn++] as Peer);
    }
    return due;
  }
}
