// Notices that this control plane is cut off from nodes which another one reaches. It may still have the store's quorum, but its
// ingress would fail the requests for the pods there, so the floating IP belongs elsewhere.
import type { Report } from "@keelson/reachability";

/** The proxies notice a lost node at slightly different times, which must not move the address. */
const roundsMin = 3;

export type IsolationWorld = {
  /** This machine's proxy. Undefined if it does not answer. */
  readonly ownReport: () => Promise<Report | undefined>;
  /** The nodes that each other control plane misses, of those whose proxy answers and whose API server is ready. */
  readonly missedByOthers: () => Promise<readonly (readonly string[])[]>;
};

export class Isolation {
  readonly #world: IsolationWorld;
  #rounds = 0;
  #missed = "";

  constructor(world: IsolationWorld) {
    this.#world = world;
  }

  /** Why another control plane is the better holder, if one is. */
  get cause(): string | undefined {
    return this.#rounds < roundsMin
      ? undefined
      : `it cannot reach ${this.#missed}, and another control plane reaches more nodes`;
  }

  /** Call it about once a second. The others are asked only while this machine misses a node that is not known to be lost. */
  async look(): Promise<void> {
    const missed = (await this.#world.ownReport())?.nodes.filter(({ verdict }) => verdict === "unreachable") ?? [];
    const doubted = missed.find(({ isUnconfirmed }) => isUnconfirmed === true);
    const others = doubted === undefined ? [] : await this.#world.missedByOthers();
    const isWorse = others.some((nodes) => nodes.length < missed.length);
    this.#rounds = isWorse ? this.#rounds + 1 : 0;
    this.#missed = doubted?.name ?? "";
  }
}
