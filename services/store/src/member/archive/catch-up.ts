// Fills the archive's holes with segments of other members. A hole is a run of revisions that neither the archive nor
// the database has: after joining, after a snapshot, or after damage. The newest hole is filled first, from its end, so
// the history that can be read grows backwards.
import type { RevisionRange } from "@keelson/archive";
import { AppError } from "@keelson/base";
import { type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { isReplica, type PeerChannels, type RaftGroup } from "@keelson/replication";
import { storepb } from "@keelson/wire";
import { askAgainMs, listTimeoutMs, readTimeoutMs } from "./limits.ts";
import type { ArchiveParts } from "./parts.ts";

export type Peers = PeerChannels & Pick<RaftGroup, "status">;

type Answer = { readonly peer: bigint; readonly list: storepb.SegmentList };

const { ArchiveTransfer, SegmentList } = storepb;

export class CatchUp {
  readonly #parts: ArchiveParts;
  /** The holes that no member could fill when they were last asked. */
  #lost: readonly RevisionRange[] = [];
  /** The members that could not say whether they have those holes' revisions. */
  silent: readonly bigint[] = [];
  /** A member had some of the missing revisions when they were last asked. */
  hasSource = false;
  #askedMs = 0;
  /** Counts fetches, so that each member gets its turn and a failing one is not always chosen. */
  #fetches = 0;

  constructor(parts: ArchiveParts) {
    this.#parts = parts;
  }

  get holes(): RevisionRange[] {
    const { archive, state } = this.#parts;
    return archive.holes({ after: 0, last: state.retainedRevision }).filter(({ last }) => last > 1);
  }

  /** True while another member may have revisions that this one lacks. */
  get isActive(): boolean {
    return this.holes.some((hole) => !this.isLost(hole));
  }

  /** Also true while a member that does not respond may have them. */
  get mayGetMore(): boolean {
    return this.isActive || (this.silent.length > 0 && this.holes.length > 0);
  }

  isLost(hole: RevisionRange): boolean {
    return this.#lost.some(({ after, last }) => after <= hole.after && hole.last <= last);
  }

  /** Fetches one segment. False when there is none to fetch now. */
  async step(peers: Peers): Promise<boolean> {
    const { clock } = this.#parts;
    const { holes } = this;
    if (holes.length === 0 || (!this.mayGetMore && clock.monoMs() - this.#askedMs < askAgainMs)) return false;
    this.#askedMs = clock.monoMs();
    const { memberId, members: all } = peers.status();
    // A replica may be far away or absent for long, and nobody is to wait for it.
    const members = all.filter((member) => member.id === memberId || !isReplica(member));
    const others = members.filter(({ id }) => id !== memberId);
    const answers = (await Promise.all(others.map(({ id }) => this.#ask(peers, id)))).flat();
    const offers = holes.map((hole) => ({ hole, sources: answers.filter(({ list }) => offerOf(list, hole)) }));
    const decided = answers.filter(({ list }) => !list.isStalled);
    const isComing = ({ last }: RevisionRange): boolean =>
      decided.some(({ list }) => list.pendingAfter > 0 && list.pendingAfter < last);
    // The silence of half of the members proves nothing.
    if (2 * (answers.length + 1) > members.length && members.length > 0) {
      const open = others.map(({ id }) => id).filter((id) => !decided.some(({ peer }) => peer === id));
      this.silent = this.isActive ? open : this.silent.filter((id) => open.includes(id));
      this.#lost = offers.flatMap(({ hole, sources }) => (sources.length > 0 || isComing(hole) ? [] : [hole]));
    }
    const newest = offers.findLast(({ sources }) => sources.length > 0);
    this.hasSource = newest !== undefined;
    const source = newest?.sources[this.#fetches++ % newest.sources.length];
    if (newest !== undefined && source !== undefined) return this.#fetch(peers, source, newest.hole);
    await this.#adoptHorizon(answers);
    return false;
  }

  /** Empty when the member does not respond. */
  async #ask(peers: Peers, peer: bigint): Promise<Answer[]> {
    const channel = peers.connect(peer);
    try {
      const request = { clusterId: this.#parts.clusterId };
      const list = await channel?.unary(ArchiveTransfer.List, request, { timeoutMs: listTimeoutMs });
      return list === undefined ? [] : [{ peer, list }];
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      // It has no archive.
      return error.status === rpcStatus.unimplemented ? [{ peer, list: SegmentList.decode(new Uint8Array(0)) }] : [];
    } finally {
      channel?.close();
    }
  }

  async #fetch(peers: Peers, { peer, list }: Answer, wanted: RevisionRange): Promise<boolean> {
    const { archive, state, scope, requireRoom } = this.#parts;
    const segment = offerOf(list, wanted);
    const channel = segment && peers.connect(peer);
    if (segment === undefined || channel === undefined) return false;
    const name = `${segment.name} of member ${peer.toString(16)}`;
    const forget = scope.onStop(() => channel.close());
    try {
      requireRoom(2 * segment.bytes);
      await state.flush(); // the archive must not be ahead of the database on disk
      return await archive.import(this.#chunks(channel, segment), { name, wanted });
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (error.status === rpcStatus.notFound) return false; // it has been merged or rewritten meanwhile
      throw new AppError("archive.fetch", `cannot fetch segment ${name}: ${error.message}`, { cause: error });
    } finally {
      forget();
      channel.close();
    }
  }

  async *#chunks(channel: RpcChannel, { name, bytes: size }: storepb.ListedSegment): AsyncGenerator<Uint8Array> {
    for (let offset = 0; offset < size;) {
      const request = { clusterId: this.#parts.clusterId, name, offset };
      const { bytes } = await channel.unary(ArchiveTransfer.Read, request, { timeoutMs: readTimeoutMs });
      if (bytes.length === 0) return;
      offset += bytes.length;
      yield bytes;
    }
  }

  /** History that the others have dropped on purpose is not missing. */
  async #adoptHorizon(answers: readonly Answer[]): Promise<void> {
    const { archive } = this.#parts;
    const [hole] = this.holes;
    if (hole === undefined || !this.isLost(hole) || hole.after > (archive.horizon?.revision ?? 0)) return;
    const list = answers.find((answer) => answer.list.droppedRevision >= hole.last)?.list;
    if (list === undefined) return;
    const reason = list.isDroppedBySize ? "size" : "age";
    await archive.dropThrough({ revision: hole.last, timeMs: list.droppedTimeMs, reason });
  }
}

/** The newest segment with a revision of the hole. */
function offerOf({ segments }: storepb.SegmentList, hole: RevisionRange): storepb.ListedSegment | undefined {
  return segments.findLast(({ after, last }) => after < hole.last && last > hole.after);
}
