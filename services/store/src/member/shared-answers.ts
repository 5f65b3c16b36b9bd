// Shares large range responses among identical requests at the same revision. When many clients list one prefix at
// once, for example after a restart, the rows are read and buffered once. A response is dropped at the next revision,
// unless clients are still reading it. Its first holder is charged for it in the admission lane, and the charge passes
// to the next holder.
import { byteString } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { FairLane, LaneTicket } from "./admission/fair-lane.ts";
import { heldAnswerBytesMin } from "./admission/limits.ts";
import { sharedAnswersBytesMax } from "./limits.ts";

/** A response and the requests that still hold it. */
export class HeldAnswer {
  readonly byteLength: number;
  readonly parts: readonly Uint8Array[];
  readonly #lane: FairLane;
  /** In the order of joining. The first is charged for the bytes. */
  readonly #tickets = new Set<LaneTicket>();

  constructor(parts: readonly Uint8Array[], lane: FairLane) {
    this.parts = parts;
    this.byteLength = parts.reduce((sum, part) => sum + part.length, 0);
    this.#lane = lane;
  }

  join(ticket: LaneTicket): void {
    const isFirst = this.#tickets.size === 0;
    this.#tickets.add(ticket);
    this.#lane.recost(ticket, isFirst ? this.byteLength : Math.min(heldAnswerBytesMin, this.byteLength));
  }

  leave(ticket: LaneTicket): void {
    const [first, second] = this.#tickets;
    this.#tickets.delete(ticket);
    if (ticket === first && second !== undefined) this.#lane.recost(second, this.byteLength);
  }
}

/** Reads a response in encoded parts. Resolves with undefined if it turns out too large to hold. */
type Make = () => Promise<readonly Uint8Array[] | undefined>;

export class SharedAnswers {
  readonly #lane: FairLane;
  readonly #answers = new Map<string, Promise<HeldAnswer | undefined>>();
  /** The header of all cached responses. A new revision or term has a new one. */
  #header: Uint8Array | undefined;
  #bytes = 0;

  constructor(lane: FairLane) {
    this.#lane = lane;
  }

  /** The response to a request under this header, from the cache or from `make`, which is called immediately. */
  of(request: etcdserverpb.RangeRequest, header: Uint8Array, make: Make): Promise<HeldAnswer | undefined> {
    if (header !== this.#header) this.#clear(header);
    // The read barrier has already been passed, so `serializable` does not affect the response.
    const name = byteString(etcdserverpb.RangeRequest.encode({ ...request, serializable: false }));
    let answer = this.#answers.get(name);
    if (answer === undefined) {
      answer = this.#make(name, header, make);
      this.#answers.set(name, answer);
    }
    return answer;
  }

  async #make(name: string, header: Uint8Array, make: Make): Promise<HeldAnswer | undefined> {
    try {
      const parts = await make();
      if (parts === undefined) return undefined;
      const answer = new HeldAnswer(parts, this.#lane);
      if (header === this.#header) {
        if (this.#bytes + answer.byteLength > sharedAnswersBytesMax) this.#answers.delete(name);
        else this.#bytes += answer.byteLength;
      }
      return answer;
    } catch (error) {
      if (header === this.#header) this.#answers.delete(name);
      throw error;
    }
  }

  #clear(header: Uint8Array): void {
    this.#header = header;
    this.#answers.clear();
    this.#bytes = 0;
  }
}
