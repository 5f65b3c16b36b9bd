// In-memory peer transports for one Raft group. Frames have a fixed delay, stay in order per link, and are lost when a
// link is cut or an end is down. Peers notice a process's exit as on a real host: connections break and its port
// refuses them.
import { AppError } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { MemberId } from "../src/member.ts";
import type { PeerHandler, PeerIdentity, PeerTransport } from "../src/peer-transport.ts";

export interface MemoryPeerNetwork {
  /** A transport for one run of a member's process. */
  transport(id: MemberId): PeerTransport;
  /** The process of `id` ends; with `evidence` the others learn of it after one link delay. */
  kill(id: MemberId, evidence: boolean): void;
  /** Cuts or heals both directions between two members. */
  cut(a: MemberId, b: MemberId, isCut: boolean): void;
  /** Sets the delay of later frames. */
  setDelay(delayMs: number): void;
  /** Adds a delay to each frame from or to a member; undefined ends that. Frames stay in order. */
  slowLinks(id: MemberId, delayMs: (() => number) | undefined): void;
  /** Frames delivered so far. */
  readonly delivered: number;
}

interface End {
  readonly identity: PeerIdentity;
  readonly handler: PeerHandler;
  /** It has been given its peers and connects to them. */
  dials: boolean;
}

export function createMemoryPeerNetwork(clock: Clock, delayMs: number): MemoryPeerNetwork {
  return new Network(clock, delayMs);
}

class Network implements MemoryPeerNetwork {
  readonly #clock: Clock;
  #delayMs: number;
  readonly #ends = new Map<MemberId, End>();
  readonly #cuts = new Set<string>();
  readonly #slowLinks = new Map<MemberId, (() => number) | undefined>();
  /** The frames on their way in each direction, in order. */
  readonly #inFlight = new Map<string, { isDue: boolean; readonly deliver: () => void }[]>();
  delivered = 0;

  constructor(clock: Clock, delayMs: number) {
    this.#clock = clock;
    this.#delayMs = delayMs;
  }

  transport(id: MemberId): PeerTransport {
    let end: End | undefined;
    return {
      start: async (identity, handler) => {
        await Promise.resolve();
        end = { identity, handler, dials: false };
        this.#ends.set(id, end);
      },
      setPeers: () => {
        if (end === undefined || end.dials) return;
        end.dials = true;
        for (const other of this.#ends.keys()) if (other !== id) this.#introduce(id, other);
      },
      send: (to, messages) =>
        this.#send(id, to, end, (handler) => {
          this.delivered++;
          handler.onMessages(id, messages);
        }),
      reportLatency: (to, report) => this.#send(id, to, end, (handler) => handler.onLatency?.(id, report)),
      sendSnapshot: async (to, header, chunks) => {
        const target = this.#ends.get(to);
        if (target === undefined || this.#isCut(id, to)) throw new AppError("raft.unreachable", "no connection");
        await target.handler.onSnapshot(id, header, chunks);
      },
      describe: async (peer) => {
        await Promise.resolve();
        const target = this.#ends.get(peer.id);
        if (target === undefined || this.#isCut(id, peer.id)) throw new AppError("raft.unreachable", "no connection");
        return target.handler.onDescribe();
      },
      stateHash: async (peer, point) => {
        await Promise.resolve();
        const target = this.#ends.get(peer.id);
        if (target === undefined || this.#isCut(id, peer.id)) throw new AppError("raft.unreachable", "no connection");
        return target.handler.onStateHash(point);
      },
      stop: () => {
        if (this.#ends.get(id) === end) this.#ends.delete(id);
        return Promise.resolve();
      },
    };
  }

  setDelay(delayMs: number): void {
    this.#delayMs = delayMs;
  }

  slowLinks(id: MemberId, delayMs: (() => number) | undefined): void {
    this.#slowLinks.set(id, delayMs);
  }

  kill(id: MemberId, evidence: boolean): void {
    this.#ends.delete(id);
    if (!evidence) return;
    for (const [other, end] of this.#ends) this.#later(() => this.#ends.get(other) === end && end.handler.onGone(id));
  }

  cut(a: MemberId, b: MemberId, isCut: boolean): void {
    const link = linkOf(a, b);
    if (isCut) this.#cuts.add(link);
    else if (this.#cuts.delete(link)) {
      this.#later(() => this.#ends.get(a)?.handler.onConnected(b));
      this.#later(() => this.#ends.get(b)?.handler.onConnected(a));
    }
  }

  /** Runs the handshake in both directions. A member with the wrong incarnation is only told that it was rejected. */
  #introduce(id: MemberId, other: MemberId): void {
    const [mine, theirs] = [this.#ends.get(id), this.#ends.get(other)];
    if (mine === undefined || theirs === undefined || !theirs.dials) return;
    const present = (): boolean => this.#ends.get(id) === mine && this.#ends.get(other) === theirs;
    this.#later(async () => {
      if (!present()) return;
      const known = await theirs.handler.onGreeting(id, mine.identity.incarnation, mine.identity);
      const knows = await mine.handler.onGreeting(other, theirs.identity.incarnation, theirs.identity);
      this.#later(() => {
        if (!present()) return;
        if (!known) mine.handler.onDisowned(other, "other-directory");
        if (!knows) theirs.handler.onDisowned(id, "other-directory");
        if (!known || !knows) return;
        theirs.handler.onConnected(id);
        mine.handler.onConnected(other);
      });
    });
  }

  #send(from: MemberId, to: MemberId, end: End | undefined, arrive: (handler: PeerHandler) => void): boolean {
    const target = this.#ends.get(to);
    if (end?.dials !== true || this.#ends.get(from) !== end || target === undefined || this.#isCut(from, to))
      return false;
    if (!target.handler.isKnownAs(from, end.identity.incarnation)) return false;
    if (!end.handler.isKnownAs(to, target.identity.incarnation)) return false;
    const deliver = (): void => {
      if (this.#ends.get(to) === target && !this.#isCut(from, to)) arrive(target.handler);
    };
    const frame = { isDue: false, deliver };
    const queue = this.#inFlight.get(`${from}>${to}`) ?? [];
    this.#inFlight.set(`${from}>${to}`, queue);
    queue.push(frame);
    const addedMs = Math.max(this.#slowLinks.get(from)?.() ?? 0, this.#slowLinks.get(to)?.() ?? 0);
    this.#clock.after(this.#delayMs + addedMs, () => {
      frame.isDue = true;
      while (queue[0]?.isDue === true) queue.shift()?.deliver();
    });
    return true;
  }

  #isCut(a: MemberId, b: MemberId): boolean {
    return this.#cuts.has(linkOf(a, b));
  }

  #later(callback: () => unknown): void {
    this.#clock.after(this.#delayMs, () => void callback());
  }
}

function linkOf(a: MemberId, b: MemberId): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`;
}
