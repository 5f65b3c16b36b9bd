// What is wrong with a connection to NATS, in words for an operator. A problem is logged when it begins, and not at each
// attempt.
import type { Logger } from "@keelson/ports";
import { connectProblem } from "../dial/client-options.ts";
import { natsLimits } from "./limits.ts";

/** The codes of Node and of the library for a server that is down. Every other failure is a rejection. */
const unreachableCodes: ReadonlySet<unknown> = new Set([
  "CONNECTION_REFUSED", "TIMEOUT", "ECONNRESET", "EPIPE", "ETIMEDOUT", "EHOSTUNREACH", "ENETUNREACH",
]); // prettier-ignore

export class LinkProblems {
  readonly #logger: Logger;
  #problem: { readonly text: string; readonly untilMs: number } | undefined;
  /** When the first attempt failed since the last connection or rejection. */
  #unreachableSinceMs: number | undefined;
  readonly #logged = new Set<string>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get current(): string | undefined {
    return this.#problem !== undefined && performance.now() < this.#problem.untilMs ? this.#problem.text : undefined;
  }

  connected(): void {
    this.#problem = undefined;
    this.#unreachableSinceMs = undefined;
    this.#logged.clear();
  }

  /** Records a failed attempt, and returns whether it was a rejection. A server's restart is too short to be a problem. */
  failed(address: string, error: unknown): boolean {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (unreachableCodes.has(code)) {
      this.#unreachableSinceMs ??= performance.now();
      if (performance.now() - this.#unreachableSinceMs >= natsLimits.unreachableReportMs)
        this.#report(`cannot reach NATS at ${address}: ${connectProblem(error)}`);
      return false;
    }
    this.#unreachableSinceMs = undefined;
    const reason = code === "SERVER_OPT_NA" ? "it does not offer TLS" : connectProblem(error).trim();
    this.#report(`cannot connect to NATS at ${address}: ${reason}`);
    return true;
  }

  /** A denied subscription stays dead until the next connection. The next publish may be allowed, which NATS does not say. */
  denied({ operation, subject }: { readonly operation: string; readonly subject: string }): void {
    if (operation !== "publish") this.#report(`NATS denies this user the subscription to ${subject}`);
    else if (this.current === undefined)
      this.#report(`NATS denies this user publishing to ${subject}`, natsLimits.deniedPublishReportMs);
  }

  #report(text: string, forMs = Number.POSITIVE_INFINITY): void {
    this.#problem = { text, untilMs: performance.now() + forMs };
    if (this.#logged.has(text) || this.#logged.size >= natsLimits.loggedProblemsMax) return;
    this.#logged.add(text);
    this.#logger.log("warn", text);
  }
}
