// A client that writes continuously, and afterwards checks that no acknowledged write was lost.
import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { parseKubeconfig } from "@keelson/control";

export type Written = {
  readonly acknowledged: number;
  /** Names of acknowledged objects that are missing. */
  readonly lost: readonly string[];
  /** Longest time between two acknowledged writes. */
  readonly longestGapMs: number;
  /** When that gap ended, measured from the first write. */
  readonly longestGapAtMs: number;
  /** Of the writes that failed, also after their retries. */
  readonly errors: readonly string[];
  readonly retries: number;
};

type Answer = { readonly status: number; readonly text: string };

const path = "/api/v1/namespaces/default/configmaps";
const pauseMs = 5;
/** A client that retries runs for many minutes, and must not fill the store. */
const retrying = { pauseMs: 50, answerLimitMs: 10_000, limitMs: 30_000 } as const;

export class SteadyWriter {
  readonly #servers: readonly string[];
  readonly #isRetrying: boolean;
  readonly #agent: Agent;
  readonly #acknowledged: string[] = [];
  readonly #errors: string[] = [];
  readonly #done: Promise<void>;
  #longestGap = { ms: 0, atMs: 0 };
  #stopped = false;
  #retries = 0;

  /** Starts writing immediately, to the server in `kubeconfig`. With `servers`, it retries a failed write at the next of those. */
  constructor(kubeconfig: string, servers: readonly string[] = []) {
    const config = parseKubeconfig(readFileSync(kubeconfig, "utf8"), () => "");
    this.#isRetrying = servers.length > 0;
    this.#servers = this.#isRetrying ? servers : config.servers.slice(0, 1);
    this.#agent = new Agent({ keepAlive: true, ca: config.ca, cert: config.certificate, key: config.key });
    this.#done = this.#write();
  }

  get count(): number {
    return this.#acknowledged.length;
  }

  async stop(): Promise<Written> {
    this.#stopped = true;
    await this.#done;
    const { text } = await this.#call("GET", path);
    const { items } = JSON.parse(text) as {
      readonly items: readonly { readonly metadata: { readonly name: string } }[];
    };
    const there = new Set(items.map(({ metadata }) => metadata.name));
    this.#agent.destroy();
    return {
      acknowledged: this.count,
      lost: this.#acknowledged.filter((name) => !there.has(name)),
      longestGapMs: Math.round(this.#longestGap.ms),
      longestGapAtMs: Math.round(this.#longestGap.atMs),
      errors: this.#errors,
      retries: this.#retries,
    };
  }

  async #write(): Promise<void> {
    const run = `${Date.now().toString(36)}`;
    const began = performance.now();
    let last = began;
    for (let i = 0; !this.#stopped; i++) {
      const name = `steady-${run}-${i}`;
      try {
        const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { i: String(i) } };
        const { status, text } = await (this.#isRetrying
          ? this.#createWithRetries(body)
          : this.#call("POST", path, body));
        if (status === 201) {
          const now = performance.now();
          if (now - last > this.#longestGap.ms) this.#longestGap = { ms: now - last, atMs: now - began };
          last = now;
          this.#acknowledged.push(name);
        } else this.#errors.push(`${status}: ${text.slice(0, 200)}`);
      } catch (error) {
        this.#errors.push(String(error));
      }
      await new Promise((resolve) => setTimeout(resolve, this.#isRetrying ? retrying.pauseMs : pauseMs));
    }
  }

  async #createWithRetries(body: unknown): Promise<Answer> {
    const untilMs = performance.now() + retrying.limitMs;
    for (let isRetry = false; ; isRetry = true) {
      const answer = await this.#call("POST", path, body).catch((error: unknown) => ({
        status: 0,
        text: String(error),
      }));
      // An earlier attempt has created it, and its answer was lost.
      if (isRetry && answer.status === 409) return { ...answer, status: 201 };
      const isTransient = answer.status === 0 || answer.status === 429 || answer.status >= 500;
      if (!isTransient || performance.now() > untilMs) return answer;
      this.#retries++;
      await new Promise((resolve) => setTimeout(resolve, retrying.pauseMs));
    }
  }

  #call(method: string, to: string, body?: unknown): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const headers = { "content-type": "application/json" };
      const server = this.#servers[this.#retries % this.#servers.length];
      const call = request(`${server}${to}`, { method, agent: this.#agent, headers }, (response) => {
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (part: string) => (text += part));
        response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
        response.on("error", reject);
      });
      call.on("error", reject);
      if (this.#isRetrying && method === "POST") call.setTimeout(retrying.answerLimitMs, () => call.destroy());
      call.end(body === undefined ? undefined : JSON.stringify(body));
    });
  }
}
