// The bearer token of one browser tab. When the API server rejects it, the tab is asked for a new one over its open
// WebSocket, so that its terminals and actions go on.
import { setTimeout as sleep } from "node:timers/promises";
import { renewalPauseMs, renewalWaitMs, rejectedMsMax } from "../limits.ts";

export type CredentialOptions = {
  readonly token: string;
  /** Asks the API server. It rejects if that does not answer. */
  readonly isAccepted: (token: string) => Promise<boolean>;
  /** Asks the tab to call `replace`. */
  readonly onExpired: () => void;
  /** The user has to sign in again. */
  readonly onRejected: () => void;
};

export function isWellFormedToken(token: unknown): token is string {
  return typeof token === "string" && /^[!-~]{1,16384}$/.test(token);
}

export class Credential {
  token: string;
  readonly #options: CredentialOptions;
  #renewing: Promise<boolean> | undefined;
  #replaced = Promise.withResolvers<void>();
  #wasAccepted = false;
  #rejectedSinceMs: number | undefined;

  constructor(options: CredentialOptions) {
    this.#options = options;
    this.token = options.token;
  }

  replace(token: string): void {
    this.token = token;
    this.#replaced.resolve();
  }

  /** True if the API server accepts the token, or else the next one. Requests that fail together share one renewal. */
  renew(): Promise<boolean> {
    return (this.#renewing ??= this.#renew().finally(() => (this.#renewing = undefined)));
  }

  async #renew(): Promise<boolean> {
    // The rejected request may have been sent with the token before this one.
    if (await this.#check()) return true;
    this.#replaced = Promise.withResolvers();
    this.#options.onExpired();
    const isReplaced = await Promise.race([
      this.#replaced.promise.then(() => true),
      sleep(renewalWaitMs, false, { ref: false }),
    ]);
    if (isReplaced && (await this.#check())) return true;
    // An API server that has just started rejects every ID token until it has the provider's keys.
    this.#rejectedSinceMs ??= Date.now();
    const isHopeless = (isReplaced && !this.#wasAccepted) || Date.now() - this.#rejectedSinceMs > rejectedMsMax;
    if (isHopeless) this.#options.onRejected();
    else await sleep(renewalPauseMs, undefined, { ref: false });
    return false;
  }

  async #check(): Promise<boolean> {
    if (!(await this.#options.isAccepted(this.token))) return false;
    this.#wasAccepted = true;
    this.#rejectedSinceMs = undefined;
    return true;
  }
}
