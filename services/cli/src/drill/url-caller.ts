// Calls the user's application during a drill. Each call is a GET on a new connection, since an open one would hide a Service
// that has lost its endpoints. It sends none of the cluster's credentials, and follows no redirect.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, messageOf } from "@keelson/base";
import { urlEveryMs, urlTimeoutMs } from "./limits.ts";

export type UrlCounts = { calls: number; failures: number; slowestMs: number };

export class UrlCaller {
  /** The URL without its query, which may hold a token. */
  readonly shownUrl: string;
  readonly counts: UrlCounts = { calls: 0, failures: 0, slowestMs: 0 };
  readonly #url: URL;
  readonly #failuresMax: number;
  #firstFailure: string | undefined;
  #loop = Promise.resolve();
  #isStopped = false;

  /** Throws AppError `cli.usage`. */
  constructor(text: string, failuresMax: number) {
    const url = URL.parse(text);
    if (url === null || !["http:", "https:"].includes(url.protocol) || url.username !== "" || url.password !== "")
      throw new AppError("cli.usage", "--url must be an http or https URL without a user or password");
    this.#url = url;
    this.shownUrl = url.origin + url.pathname;
    this.#failuresMax = failuresMax;
  }

  /** Throws AppError `cli.usage` if one call fails. */
  async requireWorking(): Promise<void> {
    const failure = await this.#call();
    if (failure !== undefined) throw new AppError("cli.usage", `${this.shownUrl} fails without a fault: ${failure}`);
  }

  start(): void {
    this.#loop = this.#callUntilStopped();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loop;
  }

  /** Describes the failed calls, once there are more than allowed. */
  failure(): string | undefined {
    const { calls, failures } = this.counts;
    if (failures <= this.#failuresMax) return undefined;
    return `${failures} of ${calls} calls of ${this.shownUrl} failed, the first with: ${this.#firstFailure}`;
  }

  async #callUntilStopped(): Promise<void> {
    while (!this.#isStopped) {
      const sentMs = performance.now();
      const failure = await this.#call();
      this.counts.calls++;
      this.counts.slowestMs = Math.max(this.counts.slowestMs, Math.round(performance.now() - sentMs));
      if (failure !== undefined) this.counts.failures++;
      this.#firstFailure ??= failure;
      await sleep(urlEveryMs);
    }
  }

  /** Resolves with the reason if the call fails. A redirect fails: an ingress sends one without asking the application. */
  async #call(): Promise<string | undefined> {
    try {
      const signal = AbortSignal.timeout(urlTimeoutMs);
      const response = await fetch(this.#url, { headers: { connection: "close" }, redirect: "manual", signal });
      await response.body?.cancel();
      return response.ok ? undefined : `status ${response.status}`;
    } catch (error) {
      // `fetch` says only "fetch failed", and keeps the reason in the cause.
      return messageOf(error instanceof Error ? (error.cause ?? error) : error) || "no connection";
    }
  }
}
