// Finds out whether the client of one connection has other endpoints that serve it. Nothing in a request says so. But
// etcd's Go client retries a refused call on its next endpoint, so the call comes back here only if there is no other.
// Calls are refused until that is clear. Every doubt ends in "serve": identical requests, for example, look like one
// call that keeps coming back.
//
// A retry that is only late must not seem gone, whether the link is slow or either end pauses. So time is counted in
// steps. A step begins with a ping, and ends with the first call that arrives `retryStepMs` after the pong. The first
// step needs no ping, since nothing was refused before it:
//
//   step 1   a call is refused
//   step 2   its pong shows that the client has read the refusal
//   step 3   its pong is sent at least `retryStepMs` later, so it arrives behind the retry
//   step 4   begins by judging the call
import {
  departuresMin,
  refusableTimeoutMinMs,
  refusalsMax,
  refusalsToReturn,
  retestMs,
  retryStepMs,
  testedCallsMax,
} from "./limits.ts";

/** `send-away` also refuses the call. It is given once, when the client has been shown to have other endpoints. */
export type Treatment = "serve" | "refuse" | "send-away";

export interface TestedCall {
  /** Equal for a call and its retries. */
  readonly fingerprint: () => number;
  readonly timeoutMs: number | undefined;
}

const stepsUntilJudged = 3;

export class RetryTest {
  readonly #ping: () => void;
  readonly #calls = new Map<number, { readonly firstStep: number; arrivals: number }>();
  #step = 0;
  #stepEndsMs = Number.NEGATIVE_INFINITY;
  #servedUntilMs = Number.NEGATIVE_INFINITY;
  #hasOtherEndpoints = false;

  /** `ping` sends one on the connection. Its answer must be reported to `pong`. */
  constructor(ping: () => void) {
    this.#ping = ping;
  }

  pong(nowMs: number): void {
    this.#stepEndsMs = nowMs + retryStepMs;
  }

  treat(call: TestedCall, nowMs: number): Treatment {
    if (nowMs < this.#servedUntilMs) return "serve";
    if (this.#hasOtherEndpoints) return "refuse";
    const fingerprint = call.fingerprint();
    const known = this.#calls.get(fingerprint);
    if (known !== undefined) known.arrivals++;
    if (nowMs >= this.#stepEndsMs) {
      this.#step++;
      const verdict = this.#judge(nowMs);
      if (verdict !== undefined) return verdict;
      const isFirstStep = this.#calls.size === 0;
      this.#stepEndsMs = isFirstStep ? nowMs + retryStepMs : Number.POSITIVE_INFINITY;
      if (!isFirstStep) this.#ping();
    }
    if ((call.timeoutMs ?? Infinity) < refusableTimeoutMinMs) return "serve";
    if (known === undefined && this.#calls.size < testedCallsMax)
      this.#calls.set(fingerprint, { firstStep: this.#step, arrivals: 1 });
    return "refuse";
  }

  /** Undefined: there is no verdict yet. */
  #judge(nowMs: number): Treatment | undefined {
    const due = [...this.#calls.values()].filter(({ firstStep }) => firstStep <= this.#step - stepsUntilJudged);
    const departed = due.filter(({ arrivals }) => arrivals === 1).length;
    this.#hasOtherEndpoints = departed >= departuresMin && departed > due.length / 2;
    if (this.#hasOtherEndpoints) return "send-away";
    const returning = due.filter(({ arrivals }) => arrivals >= refusalsToReturn).length;
    const hasWaitedEnough = due.length >= testedCallsMax || due.some(({ arrivals }) => arrivals >= refusalsMax);
    if (returning <= departed && !hasWaitedEnough) return undefined;
    this.#calls.clear();
    this.#servedUntilMs = nowMs + retestMs;
    return "serve";
  }
}
