// Follows the Nodes for the tracker of problems, and keeps only what says whether a machine is up and what it reports.
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { createNodeClock } from "@keelson/adapters/node";
import { type Node, resources } from "@keelson/api";
import { createPrng, messageOf } from "@keelson/base";
import { type ApiClient, followWatch } from "@keelson/control";
import type { Logger } from "@keelson/ports";
import { refused } from "../api/api-access.ts";
import { listNodesAgainMs } from "./limits.ts";
import { slimNode } from "./machine-facts.ts";

const silent: Logger = { log: () => undefined, with: () => silent };

export class NodeWatch {
  /** Why the Nodes are not known, once an attempt to read them has failed. */
  failure: string | undefined;
  readonly #stopping = new AbortController();
  #nodes: Map<string, Node> | undefined;
  #snapshot: readonly Node[] | undefined;

  /** `connect` is called again after each failure, so a renewed certificate is used. */
  constructor(connect: () => ApiClient) {
    void this.#run(connect);
  }

  /** The same array until a Node changes. Undefined while they are not known. */
  nodes(): readonly Node[] | undefined {
    return this.#nodes && (this.#snapshot ??= [...this.#nodes.values()]);
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #run(connect: () => ApiClient): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      let client: ApiClient | undefined;
      try {
        client = connect();
        await this.#follow(client);
      } catch (error) {
        this.failure = messageOf(error);
      } finally {
        client?.close();
      }
      this.#nodes = undefined;
      await sleep(listNodesAgainMs, undefined, { signal, ref: false }).catch(() => undefined);
    }
  }

  /** Until the watch fails, or is stopped. */
  async #follow(client: ApiClient): Promise<void> {
    const { signal } = this.#stopping;
    const listed = await client.list<Node>(resources.nodes, { withoutOwners: true, transform: slimNode });
    if (!listed.ok) throw refused("the list of Nodes", listed.status);
    if (signal.aborted) return;
    const nodes = new Map(listed.object.items.map((node) => [node.metadata.name ?? "", node]));
    this.#nodes = nodes;
    this.#snapshot = undefined;
    this.failure = undefined;
    const watch = followWatch<Node>(
      { client, clock: createNodeClock(), prng: createPrng(process.pid), logger: silent },
      { type: resources.nodes, after: listed.object.revision, selection: {} },
      {
        put: (name, node) => {
          const slim = slimNode(node);
          if (isDeepStrictEqual(slim, nodes.get(name))) return;
          nodes.set(name, slim);
          this.#snapshot = undefined;
        },
        delete: (name) => {
          nodes.delete(name);
          this.#snapshot = undefined;
        },
        progress: () => undefined,
        expired: () => undefined,
        failed: () => watch.close(),
      },
    );
    const close = (): void => watch.close();
    signal.addEventListener("abort", close);
    await watch.ended.finally(() => signal.removeEventListener("abort", close));
  }
}
