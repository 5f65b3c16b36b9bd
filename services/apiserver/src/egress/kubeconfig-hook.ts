// A client for a webhook configured by a kubeconfig file: audit, token authentication or authorization. The kubeconfig
// and the files it references are read once, at startup.
import { AppError, messageOf, text, utf8 } from "@keelson/base";
import { type ClientConfig, loadKubeconfig } from "@keelson/control";
import type { Clock, HttpClient, HttpOrigin } from "@keelson/ports";
import { hookResponseBytesMax } from "../limits.ts";
import { readResponseBody } from "./response-body.ts";

export type HookResponse = { readonly status: number; readonly body: string };

export type HookWorld = {
  readonly clock: Clock;
  readonly httpClient: HttpClient;
  readonly readFile: (path: string) => string;
};

export class KubeconfigHook {
  readonly #world: HookWorld;
  readonly #config: ClientConfig;
  readonly #origin: HttpOrigin;
  readonly #target: string;

  /** Throws AppError `kubeconfig.invalid` or `file.unreadable`. */
  constructor(path: string, world: HookWorld) {
    this.#world = world;
    this.#config = loadKubeconfig(path, world.readFile);
    const [, origin = "", target = ""] = /^(https?:\/\/[^/?#]+)([^#]*)/i.exec(this.#config.servers[0] ?? "") ?? [];
    const { ca, certificate, key, serverName, proxy = "environment" } = this.#config;
    this.#origin = world.httpClient.origin(
      origin,
      { ca, certificate, key, serverName },
      { proxy, network: "controlplane", isThirdParty: true },
    );
    this.#target = target === "" ? "/" : target;
  }

  /** Posts `question`. Rejects with a network AppError if there is no response in time. */
  async post(question: object, timeoutMs: number): Promise<HookResponse> {
    const { token } = this.#config;
    const started = this.#world.clock.monoMs();
    const response = await this.#origin.request({
      method: "POST",
      target: this.#target,
      headers: {
        "content-type": "application/json",
        accept: "application/json, */*",
        ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      },
      body: utf8(JSON.stringify(question)),
      timeoutMs,
    });
    const leftMs = timeoutMs - (this.#world.clock.monoMs() - started);
    const body = await readResponseBody(response, this.#world.clock, { bytesMax: hookResponseBytesMax, leftMs });
    if (body === "late") throw new AppError("net.timeout", "timed out reading the response", { retryable: true });
    if (body === "too long") throw new AppError("hook.too-long", "the response is too large");
    return { status: response.status, body: text(body) };
  }

  close(): void {
    this.#origin.close();
  }
}

/** True for failures worth retrying: network errors, and overloaded or failing servers. */
function isRetryable(outcome: HookResponse | AppError): boolean {
  return outcome instanceof AppError ? outcome.retryable : outcome.status === 429 || outcome.status >= 500;
}

/** A one-line description of an attempt's outcome. */
export function describeHook(outcome: HookResponse | AppError): string {
  return outcome instanceof AppError ? messageOf(outcome) : `status ${outcome.status}: ${outcome.body.slice(0, 256)}`;
}

export type Retries = {
  readonly attempts: number;
  readonly firstMs: number;
  readonly sleep: (ms: number) => Promise<void>;
};

/** Retries retryable failures, with a backoff factor of 1.5. */
export async function callHookWithRetries(
  hook: KubeconfigHook,
  question: object,
  { timeoutMs, retries }: { readonly timeoutMs: number; readonly retries: Retries },
): Promise<HookResponse | AppError> {
  let waitMs = retries.firstMs;
  for (let attempt = 1; ; attempt++) {
    const outcome = await hook.post(question, timeoutMs).catch((error: unknown) => {
      if (error instanceof AppError) return error;
      throw error;
    });
    if (attempt >= retries.attempts || !isRetryable(outcome)) return outcome;
    await retries.sleep(waitMs);
    waitMs *= 1.5;
  }
}
