// A short-lived cache of kubelet summaries, so that many callers cause one request per node.
import type { JsonObject } from "@keelson/api";
import type { Clock } from "@keelson/ports";

type Kept = { readonly atMs: number; readonly answer: Promise<JsonObject | undefined> };

export class NodeSummaries {
  readonly #clock: Clock;
  readonly #freshMs: number;
  readonly #kept = new Map<string, Kept>();

  constructor(clock: Clock, freshMs: number) {
    this.#clock = clock;
    this.#freshMs = freshMs;
  }

  /** The node's summary, fetched with `ask` if it is not cached. Undefined if the node does not respond. */
  get(node: string, ask: () => Promise<JsonObject | undefined>): Promise<JsonObject | undefined> {
    const nowMs = this.#clock.monoMs();
    // This also evicts the summaries of deleted nodes.
    for (const [name, { atMs }] of this.#kept) if (nowMs - atMs > this.#freshMs) this.#kept.delete(name);
    const kept = this.#kept.get(node) ?? { atMs: nowMs, answer: ask() };
    this.#kept.set(node, kept);
    return kept.answer;
  }
}
