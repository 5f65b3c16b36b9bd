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
  readonly errors: readonly string[];
};

type Answer = { readonly status: number; readonly text: string };

const path = "/api/v1/namespaces/default/configmaps";
const pauseMs = 5;

export class SteadyWriter {
  readonly #server: string;
  readonly #agent: Agent;
  readonly #acknowledged: string[] = [];
  readonly #errors: string[] = [];
  readonly #done: Promise<void>;
  #longestGap = { ms: 0, atMs: 0 };
  #stopped = false;

  /** Starts writing immediately, to the server in `kubeconfig`. */
  constructor(kubeconfig: string) {
    const config = parseKubeconfig(readFileSync(kubeconfig, "utf8"), () => "");
    this.#server = config.servers[0] ?? "";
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
        const { status, text } = await this.#call("POST", path, body);
        if (status === 201) {
          const now = performance.now();
          if (now - last > this.#longestGap.ms) this.#longestGap = { ms: now - last, atMs: now - began };
          last = now;
          this.#acknowledged.push(name);
        } else this.#errors.push(`${status}: ${text.slice(0, 200)}`);
      } catch (error) {
        this.#errors.push(String(error));
      }
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }

  #call(method: string, to: string, body?: unknown): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const headers = { "content-type": "application/json" };
      const call = request(`${this.#server}${to}`, { method, agent: this.#agent, headers }, (response) => {
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (part: string) => (text += part));
        response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
        response.on("error", reject);
      });
      call.on("error", reject);
      call.end(body === undefined ? undefined : JSON.stringify(body));
    });
  }
}
