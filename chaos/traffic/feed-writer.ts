// Creates, changes and deletes the ConfigMaps of one namespace, so that the change feed has something to carry. It also
// lists them, which is what every mirror must equal.
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, readTextFile } from "@keelson/adapters/node";
import { type JsonObject, objectsAt } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import { ApiTransport, hasStatus, loadKubeconfig } from "@keelson/control";
import type { ChartCall } from "@keelson/operator-chaos";

const pauseMs = 50;
/** Enough that most objects are written once in a round, so that a later change does not hide a missed one. */
const names = 60;
const apply = { "content-type": "application/apply-patch+yaml" };

export class FeedWriter {
  readonly calls: ChartCall[] = [];
  readonly namespace: string;
  readonly #api: ApiTransport;
  readonly #prng: Prng;
  readonly #existing = new Set<string>();
  #loop: Promise<void> | undefined;
  #isWanted = false;

  constructor(kubeconfig: string, namespace: string, prng: Prng) {
    const options = { http: createNodeHttpClient(), clock: createNodeClock(), headers: {}, timeoutMs: 30_000 };
    this.#api = new ApiTransport(loadKubeconfig(kubeconfig, readTextFile), options);
    this.namespace = namespace;
    this.#prng = prng;
  }

  async createNamespace(): Promise<void> {
    await this.#api.call("POST", "/api/v1/namespaces", { metadata: { name: this.namespace } });
  }

  /** Writes until `pause`. */
  resume(): void {
    this.#isWanted = true;
    this.#loop ??= this.#write();
  }

  async pause(): Promise<void> {
    this.#isWanted = false;
    await this.#loop;
    this.#loop = undefined;
  }

  /** Resolves when this many further writes have ended. */
  async writes(count: number): Promise<void> {
    for (const wanted = this.calls.length + count; this.calls.length < wanted && this.#isWanted;) await sleep(pauseMs);
  }

  async put(name: string, text: string): Promise<void> {
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { text } };
    await this.#api.call("PATCH", `${this.#collection}/${name}?fieldManager=chaos`, object, apply);
    this.#existing.add(name);
  }

  async delete(name: string): Promise<void> {
    await this.#api.call("DELETE", `${this.#collection}/${name}`).catch((error: unknown) => {
      if (!hasStatus(error, 404)) throw error;
    });
    this.#existing.delete(name);
  }

  async list(): Promise<readonly JsonObject[]> {
    return objectsAt(await this.#api.call("GET", this.#collection), "items");
  }

  async close(): Promise<void> {
    await this.pause();
    this.#api.close();
  }

  get #collection(): string {
    return `/api/v1/namespaces/${this.namespace}/configmaps`;
  }

  async #write(): Promise<void> {
    while (this.#isWanted) {
      const name = `map-${this.#prng.below(names)}`;
      const callMs = performance.now();
      const isDeletion = this.#existing.has(name) && this.#prng.chance(0.5);
      let ok = true;
      try {
        await (isDeletion ? this.delete(name) : this.put(name, `größer ${this.calls.length}`));
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        ok = false;
      }
      this.calls.push({ callMs, returnMs: performance.now(), ok });
      await sleep(pauseMs);
    }
  }
}
