// A server of the administrator's that this one asks or tells things, described by a kubeconfig file: audit events,
// tokens, authorization. The file and what it names are read once, at the start.
import { AppError, messageOf, text, utf8 } from "@keelson/base";
import { type ClientConfig, parseKubeconfig } from "@keelson/control";
import type { Clock, HttpClient, HttpOrigin } from "@keelson/ports";
import { readAnswer } from "./answer-body.ts";
import { hookAnswerBytesMax } from "../limits.ts";

export type HookAnswer = { readonly status: number; readonly body: string };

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
    const directory = path.includes("/") ? path.slice(0, path.lastIndexOf("/") + 1) : "";
    const read = (named: string): string => world.readFile(named.startsWith("/") ? named : `${directory}${named}`);
    this.#config = parseKubeconfig(world.readFile(path), read);
    const [, origin, target = ""] = /^(https?:\/\/[^/?#]+)([^#]*)$/i.exec(this.#config.servers[0] ?? "") ?? [];
    if (origin === undefined)
      throw new AppError("kubeconfig.invalid", `${path}: the server address is not a valid URL`);
    const { ca, certificate, key } = this.#config;
    this.#origin = world.httpClient.origin(origin, { ca, certificate, key });
    this.#target = target === "" ? "/" : target;
  }

  /** Sends `question`; rejects with an AppError of the network when there is no answer in time. */
  async post(question: object, timeoutMs: number): Promise<HookAnswer> {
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
    const body = await readAnswer(response, this.#world.clock, { bytesMax: hookAnswerBytesMax, leftMs });
    if (body === "late") throw new AppError("net.timeout", "timed out reading the response", { retryable: true });
    if (body === "too long") throw new AppError("hook.too-long", "the response is too large");
    return { status: response.status, body: text(body) };
  }

  close(): void {
    this.#origin.close();
  }
}

/** True for failures that another attempt may mend: the network's, and a server that is busy or broken. */
export function mayTryAgain(outcome: HookAnswer | AppError): boolean {
  return outcome instanceof AppError ? outcome.retryable : outcome.status === 429 || outcome.status >= 500;
}

/** What an attempt came to, in one line. */
export function describeHook(outcome: HookAnswer | AppError): string {
  return outcome instanceof AppError ? messageOf(outcome) : `status ${outcome.status}: ${outcome.body.slice(0, 256)}`;
}

export type Retries = {
  readonly attempts: number;
  readonly firstMs: number;
  readonly sleep: (ms: number) => Promise<void>;
};

/** Asks until there is an answer that another attempt would not change; waits half as long again each time. */
export async function askHook(
  hook: KubeconfigHook,
  question: object,
  { timeoutMs, retries }: { readonly timeoutMs: number; readonly retries: Retries },
): Promise<HookAnswer | AppError> {
  let waitMs = retries.firstMs;
  for (let attempt = 1; ; attempt++) {
    const outcome = await hook.post(question, timeoutMs).catch((error: unknown) => {
      if (error instanceof AppError) return error;
      throw error;
    });
    if (attempt >= retries.attempts || !mayTryAgain(outcome)) return outcome;
    await retries.sleep(waitMs);
    waitMs *= 1.5;
  }
}
