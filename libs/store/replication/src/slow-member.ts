// Decides whether this member is far slower than the others. It compares two latencies (link-latencies.ts):
//
//                 its own                    the others'
//   a follower    its link to the leader     the leader's links to a quorum without this member
//   the leader    its links to a quorum      the best successor's links to a quorum without this member
//
// So no member is slow while all are equally slow, or while the quorum needs it. A member becomes slow when its typical
// latency is far above the others' peak, and recovers when its peak is no longer far above their typical latency.
//
// A leader may also be slow because of its load, which would follow the leadership from member to member. That shows
// when it recovers right after its handover. It then vetoes further handovers for some minutes.
import { hasQuorum, type RaftView } from "@keelson/raft";
import { futileHandover, slowMember } from "./limits.ts";
import type { LinkLatencies, LinkLatency } from "./link-latencies.ts";
import type { MemberId } from "./member.ts";

export type GroupView = Pick<RaftView, "id" | "leader" | "conf">;
export type Links = Pick<LinkLatencies, "between" | "isHandoverVetoed">;

/** The two latencies of the table above. One that is not known is infinite. */
export interface Comparison {
  readonly ownMs: number;
  readonly othersMs: number;
}

type Statistics = { readonly own: keyof LinkLatency; readonly others: keyof LinkLatency };

const toBecomeSlow: Statistics = { own: "typicalMs", others: "peakMs" };
const toStaySlow: Statistics = { own: "peakMs", others: "typicalMs" };

export class SlowMember {
  /** While this member is slow: the comparison that showed it. */
  evidence: Comparison | undefined;
  /** The members that this one should hand over to. Empty unless it leads and is slow. */
  successors: readonly MemberId[] = [];
  #suspectedSinceMs: number | undefined;
  #wasSlowLeader = false;
  #handedOverMs = Number.NEGATIVE_INFINITY;
  #vetoUntilMs = Number.NEGATIVE_INFINITY;

  /** Call it after each round of samples. Without a leader there is nothing to compare, and the verdict stands. */
  judge(view: GroupView, links: Links, nowMs: number): void {
    const leads = view.leader === view.id;
    if (this.#wasSlowLeader && !leads) {
      this.#handedOverMs = nowMs;
      this.#vetoUntilMs = nowMs + futileHandover.withinMs;
    }
    const isVetoed = leads && (links.isHandoverVetoed || this.vetoesHandover(nowMs));
    const comparison = compare(view, links, toBecomeSlow);
    const isSuspected = isFarSlower(comparison) && !isVetoed;
    // When all members slow down at once, the others' reports show that a little later than this member's samples.
    this.#suspectedSinceMs = isSuspected ? (this.#suspectedSinceMs ?? nowMs) : undefined;
    const isConfirmed = nowMs - (this.#suspectedSinceMs ?? nowMs) >= slowMember.confirmMs;
    if (isConfirmed) this.evidence ??= comparison;
    else if (view.leader !== undefined && !isFarSlower(compare(view, links, toStaySlow))) this.#recover(nowMs);
    const isFarFaster = (id: MemberId): boolean =>
      isFarSlower({ ...comparison, othersMs: quorumMs(view, links, { from: id, statistic: toBecomeSlow.others }) });
    this.successors = leads && isConfirmed ? otherVoters(view).filter(isFarFaster) : [];
    this.#wasSlowLeader = leads && this.evidence !== undefined;
  }

  vetoesHandover(nowMs: number): boolean {
    return nowMs < this.#vetoUntilMs;
  }

  #recover(nowMs: number): void {
    if (this.evidence === undefined) return;
    this.evidence = undefined;
    if (nowMs - this.#handedOverMs < futileHandover.withinMs) this.#vetoUntilMs = nowMs + futileHandover.vetoMs;
  }
}

function isFarSlower({ ownMs, othersMs }: Comparison): boolean {
  return Number.isFinite(ownMs) && ownMs >= Math.max(slowMember.latencyMinMs, slowMember.factor * othersMs);
}

function compare(view: GroupView, links: Links, { own, others }: Statistics): Comparison {
  const { id, leader } = view;
  if (leader === undefined) return { ownMs: Infinity, othersMs: Infinity };
  const othersMsUnder = (from: MemberId): number => quorumMs(view, links, { from, statistic: others });
  if (leader !== id) return { ownMs: links.between(id, leader)?.[own] ?? Infinity, othersMs: othersMsUnder(leader) };
  return {
    ownMs: quorumMs(view, links, { from: id, statistic: own }),
    othersMs: Math.min(...otherVoters(view).map(othersMsUnder)),
  };
}

/** The latency within which `from` reaches a quorum. This member counts towards it only if it is `from`. */
function quorumMs(
  view: GroupView,
  links: Links,
  { from, statistic }: { readonly from: MemberId; readonly statistic: keyof LinkLatency },
): number {
  const latencyMs = (to: MemberId): number => {
    if (to === from) return 0;
    return to === view.id ? Infinity : (links.between(from, to)?.[statistic] ?? Infinity);
  };
  const reachesQuorum = (limitMs: number): boolean => hasQuorum(view.conf, (to) => latencyMs(to) <= limitMs);
  return Math.min(...otherVoters(view).map(latencyMs).filter(reachesQuorum));
}

export function otherVoters({ id, conf }: GroupView): MemberId[] {
  return conf.voters.filter((voter) => voter !== id);
}
