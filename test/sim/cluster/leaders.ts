// Checks leader election: never two leaders of one kind at once, and no write by a non-leader.
import type { HttpClientRequest } from "@keelson/ports";
import type { Leadership } from "@keelson/control";
import type { Service } from "@keelson/process";
import type { ClusterContext } from "./cluster-context.ts";
import type { Host } from "./host.ts";

type Candidate = Host<Service & { readonly leadership: Leadership }>;

/** Receives the writer and the name of the API server that the write goes to. */
type AfterWrite = (writer: Candidate, server: string) => void;

/** The interval of leader checks. */
const checkEveryMs = 20;

export class LeaderCheck {
  readonly #context: ClusterContext;
  readonly #candidates: () => readonly Candidate[];
  readonly #known = new Map<string, string>();
  #afterNextWrite: { readonly callback: AfterWrite; readonly path: RegExp | undefined } | undefined;

  constructor(context: ClusterContext, candidates: () => readonly Candidate[]) {
    this.#context = context;
    this.#candidates = candidates;
    this.#checkPeriodically();
  }

  leading(): readonly Candidate[] {
    return this.#candidates().filter(({ service }) => service?.leadership.leading === true);
  }

  /** Calls back once, when a leader has sent its next write to a matching path, or to any. */
  afterNextWrite(callback: AfterWrite, path?: RegExp): void {
    this.#afterNextWrite = { callback, path };
  }

  /** A client on the host `from` sends a request. */
  sent({ method, target }: HttpClientRequest, from: string, to: string): void {
    const candidate = this.#candidates().find(({ name }) => name === from);
    if (candidate === undefined || method === "GET") return;
    // Any candidate may write Leases and Events.
    if (/\/(leases|events)(\/|\?|$)/.test(target)) return;
    this.#look();
    const waiting = this.#afterNextWrite;
    if (waiting !== undefined && waiting.path?.test(target) !== false) {
      this.#afterNextWrite = undefined;
      waiting.callback(candidate, to);
    }
    if (candidate.service?.leadership.leading === true) return;
    this.#context.violation(`${from} writes without leading: ${method} ${target}`);
  }

  #look(): void {
    for (const kind of ["sched", "cm"]) {
      const leaders = this.leading().filter(({ name }) => name.startsWith(kind));
      if (leaders.length > 1)
        this.#context.violation(`two lead at once: ${leaders.map(({ name }) => name).join(" and ")}`);
      const now = leaders[0]?.name ?? "";
      if (now === (this.#known.get(kind) ?? "")) continue;
      this.#known.set(kind, now);
      if (now === "") continue;
      this.#context.count(`terms of ${kind}`);
      this.#context.story(`${now} leads`);
    }
  }

  #checkPeriodically(): void {
    this.#context.scheduler.schedule(checkEveryMs, 2, () => {
      this.#look();
      this.#checkPeriodically();
    });
  }
}
