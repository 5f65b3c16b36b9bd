// Serves the report of unreachable nodes. A request that names the current version waits for the next, so this machine's
// DNS server, ingress and API server learn of a verdict at once, without polling.
import type { Clock } from "@keelson/ports";
import { type Report, reportWaitMs } from "@keelson/reachability";
import type { Answer } from "../http-ports.ts";
import { reportWaitersMax } from "./limits.ts";

export class ReportFeed {
  readonly #clock: Clock;
  /** Differs from run to run, so that no version of this run equals one of the last. */
  readonly #runId: string;
  readonly #waiters = new Set<() => void>();
  #count = 0;
  #contents: string | undefined;
  #report: Report | undefined;

  constructor(clock: Clock, runId: string) {
    this.#clock = clock;
    this.#runId = runId;
  }

  get hasReport(): boolean {
    return this.#report !== undefined;
  }

  /** Returns false if the report says the same as before. */
  publish(report: Omit<Report, "version">): boolean {
    const contents = JSON.stringify(report);
    if (contents === this.#contents) return false;
    this.#contents = contents;
    this.#report = { version: `${this.#runId}-${++this.#count}`, ...report };
    for (const wake of this.#waiters) wake();
    return true;
  }

  /** Answers a request with this query string. */
  async answer(query: string): Promise<Answer> {
    if (this.#report === undefined) return { status: 503, body: "the proxy is starting\n" };
    if (query === `after=${this.#report.version}` && this.#waiters.size < reportWaitersMax) await this.#next();
    return { status: 200, body: `${JSON.stringify(this.#report)}\n`, headers: { "content-type": "application/json" } };
  }

  async #next(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.after(reportWaitMs, resolve);
    this.#waiters.add(resolve);
    await promise;
    this.#waiters.delete(resolve);
    timer.cancel();
  }
}
