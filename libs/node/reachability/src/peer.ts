// What the failure detector knows about one other node, and the verdict that follows from it. `detector.ts` decides when
// the node is probed.
//
//   from          to            when
//   reachable     unreachable   it is silent for `silentRoundsMax` rounds, and has answered at this address before
//   reachable     unknown       it is as silent, but has never answered there, or accepts a TCP connection
//   unreachable   reachable     it has answered throughout its hold-down time, and an endpoint on it serves or its loss was brief
//   unreachable   unknown       it stays silent, but accepts a TCP connection
//   unknown       reachable     it answers
import { fnv32Text } from "@keelson/base";
import {
  briefLossRoundsMax,
  holdDownRoundsMax,
  holdDownRoundsMin,
  recoveryMissesMax,
  recoveryProbesPerConnect,
  silentRoundsMax,
  silentRoundsToConnect,
  stableRounds,
  unansweredProbesToGossip,
} from "./limits.ts";

/**
 * Only the endpoints of an `unreachable` node are avoided. An `unknown` node ignores echo requests although it may be
 * up, as behind a firewall, so its loss would go unnoticed. A node is `reachable` until there is evidence against that.
 */
export type Verdict = "reachable" | "unreachable" | "unknown";

/** What a detector keeps about a peer across a restart of its process. */
export type SavedPeer = {
  readonly name: string;
  /** The address from which the peer's last reply came. */
  readonly answeredAt: string;
  readonly isUnreachable: boolean;
};

export class Peer {
  readonly name: string;
  /** Stands for the name in gossip. After a collision, gossip about one of the two nodes is lost, and no more. */
  readonly id: number;
  /** The detector keeps this here, because nearly every probe of the peer is the same. */
  payloadWithoutGossip: Uint8Array | undefined;
  #verdict: Verdict = "reachable";
  #address: string | undefined;
  #answeredAt: string | undefined;
  /** Echo requests since the last reply. */
  #unansweredProbes = 0;
  /** Rounds with a probe, since the last reply, that have ended. */
  #silentRounds = 0;
  /** The first and the last of those rounds. A change of address keeps them. */
  #silence: { readonly first: number; readonly last: number } | undefined;
  /** How TCP has fared since the last reply. */
  #connection: "untried" | "tried" | "accepted" = "untried";
  #holdDownRounds = holdDownRoundsMin;
  /** While it is unreachable: the round since which it answers again. */
  #answeringSince: number | undefined;
  /** Whether an endpoint has accepted a connection since then, or the loss was too brief for a reboot. */
  #isServing = false;
  #lostAt = -Infinity;
  #returnedAt = -Infinity;

  constructor(name: string, saved?: SavedPeer) {
    this.name = name;
    this.id = fnv32Text(name);
    this.#answeredAt = saved?.answeredAt;
    if (saved?.isUnreachable === true) this.#verdict = "unreachable";
  }

  get verdict(): Verdict {
    return this.#verdict;
  }

  /** Undefined until the peer has answered. */
  get saved(): SavedPeer | undefined {
    if (this.#answeredAt === undefined) return undefined;
    return { name: this.name, answeredAt: this.#answeredAt, isUnreachable: this.#verdict === "unreachable" };
  }

  /** True for a peer that is still in use, but has not answered its last probe. */
  get isSuspect(): boolean {
    return this.#verdict === "reachable" && this.#silentRounds > 0;
  }

  /** The rounds from its first unanswered probe to its last; 0 if it answers. Time without a probe proves nothing. */
  get silenceRounds(): number {
    return this.#silence === undefined ? 0 : this.#silence.last - this.#silence.first + 1;
  }

  /** True if other nodes should probe this one now. */
  get isWorthGossip(): boolean {
    return this.isSuspect && this.#hasAnsweredHere && this.#unansweredProbes >= unansweredProbesToGossip;
  }

  /**
   * Records that `count` echo requests go to `address` in this round. Returns whether TCP connections should be tried
   * beside them, which tell a firewall from a node that is gone, and a healed link from a reboot.
   */
  probed(address: string, count: number): boolean {
    // Silence at the old address says nothing about the new one.
    if (address !== this.#address) this.#forgetSilence();
    this.#address = address;
    this.#unansweredProbes += count;
    if (!this.#isConnectionDue()) return false;
    this.#connection = "tried";
    return true;
  }

  /** Records an echo reply. Returns true if it is the first from that address. */
  replied(address: string): boolean {
    if (address !== this.#address) return false;
    this.#forgetSilence();
    this.#silence = undefined;
    const isFirst = !this.#hasAnsweredHere;
    this.#answeredAt = address;
    return isFirst;
  }

  /** Records an accepted TCP connection. One that an echo reply has overtaken is no sign of a firewall. */
  connected(): void {
    if (this.#connection === "tried") this.#connection = "accepted";
  }

  /** Records that an endpoint on the peer has accepted a TCP connection, or that it has no endpoint to try. */
  served(): void {
    this.#isServing = this.#answeringSince !== undefined;
  }

  /** Ends a round in which the peer was probed. */
  judge(round: number): void {
    if (this.#unansweredProbes === 0) this.#judgeAnswering(round);
    else this.#judgeSilent(round);
  }

  #judgeAnswering(round: number): void {
    if (this.#verdict === "unreachable") {
      this.#answeringSince ??= round;
      this.#isServing ||= this.#answeringSince - this.#lostAt <= briefLossRoundsMax;
      // After a reboot the machine answers while its old pods are gone, and are listed until its kubelet reports. The
      // wait is bounded, because a NetworkPolicy may keep this node from every endpoint.
      const holdDownRounds = this.#isServing ? this.#holdDownRounds : holdDownRoundsMax;
      if (round - this.#answeringSince < holdDownRounds) return;
      this.#returnedAt = round;
      this.#endRecovery();
    }
    this.#verdict = "reachable";
  }

  #judgeSilent(round: number): void {
    this.#silentRounds++;
    this.#silence = { first: this.#silence?.first ?? round, last: round };
    if (this.#silentRounds >= recoveryMissesMax) this.#endRecovery();
    if (this.#silentRounds < silentRoundsMax) return;
    if (this.#connection === "accepted") this.#verdict = "unknown";
    if (this.#verdict !== "reachable") return;
    if (!this.#hasAnsweredHere) {
      this.#verdict = "unknown";
      return;
    }
    this.#verdict = "unreachable";
    this.#lostAt = round;
    const isFlapping = round - this.#returnedAt < stableRounds;
    this.#holdDownRounds = isFlapping ? Math.min(2 * this.#holdDownRounds, holdDownRoundsMax) : holdDownRoundsMin;
  }

  /** The connections may go to applications, so none is made that cannot change the verdict. */
  #isConnectionDue(): boolean {
    if (this.#answeringSince !== undefined) return !this.#isServing;
    if (this.#connection === "accepted" || this.#silentRounds < silentRoundsToConnect) return false;
    if (this.#verdict === "unreachable") return this.#silentRounds % recoveryProbesPerConnect === 0;
    return this.#verdict === "reachable" && this.#hasAnsweredHere;
  }

  get #hasAnsweredHere(): boolean {
    return this.#answeredAt === this.#address;
  }

  #endRecovery(): void {
    this.#answeringSince = undefined;
    this.#isServing = false;
  }

  #forgetSilence(): void {
    this.#unansweredProbes = 0;
    this.#silentRounds = 0;
    this.#connection = "untried";
  }
}
