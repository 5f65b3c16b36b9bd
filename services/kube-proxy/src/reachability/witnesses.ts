// Asks a few other proxies which nodes they miss, to tell a lost node from a broken link of this one. This node's own
// traffic does not depend on that. Its DNS server does, because it also answers the pods of other nodes.
import type { Node } from "@keelson/api";
import { fnv32Text } from "@keelson/base";
import type { Informer } from "@keelson/control";
import type { Clock, HttpClient, Scope } from "@keelson/ports";
import { missedNodesPath } from "@keelson/reachability";
import { addressesOf, isReady } from "../node-view.ts";
import { fetchFromPeer } from "../peer-proxies.ts";
import { witnessesMax, witnessPauseMs, witnessTimeoutMs } from "./limits.ts";

export type WitnessesWorld = {
  readonly clock: Clock;
  readonly http: HttpClient;
  readonly nodes: Pick<Informer<Node>, "get" | "list">;
  readonly nodeName: string;
  readonly healthPort: number | undefined;
  /** Called with the unreachable nodes that every witness misses. */
  readonly onConfirmed: (names: ReadonlySet<string>) => void;
};

/** The nodes that each witness missed when it last answered. One that has never answered confirms nothing. */
type Answers = Map<string, readonly string[]>;

export class Witnesses {
  readonly #world: WitnessesWorld;
  #unreachable: readonly string[] = [];
  #missed: ReadonlySet<string> = new Set();
  #answers: Answers = new Map();
  /** The poll that is under way, or in the pause that follows it. */
  #poll: symbol | undefined;

  constructor(world: WitnessesWorld) {
    this.#world = world;
  }

  /** The body for `missedNodesPath`. Suspects are included, so that the first node with a verdict need not wait. */
  get missedText(): string {
    return [...this.#missed].map((name) => `${name}\n`).join("");
  }

  /** Takes the result of a round, and asks in the background if that is due. */
  update(round: { readonly unreachable: readonly string[]; readonly suspects: readonly string[] }, scope: Scope): void {
    const known = new Set(this.#unreachable);
    this.#unreachable = round.unreachable;
    this.#missed = new Set([...round.unreachable, ...round.suspects]);
    // A new loss replaces the current poll, which may be waiting for the node that was just lost.
    if (this.#poll !== undefined && round.unreachable.every((name) => known.has(name))) return;
    if (round.unreachable.length === 0) this.#answers.clear();
    // Once a Node is not ready, its pods leave DNS anyway.
    if (!round.unreachable.some((name) => isReady(this.#world.nodes.get(name)))) return;
    const poll = Symbol("poll");
    this.#poll = poll;
    scope.run("ask witnesses", async () => {
      const answers = await this.#askAll();
      if (this.#poll !== poll) return;
      this.#confirm(answers);
      await scope.sleep(witnessPauseMs);
      if (this.#poll === poll) this.#poll = undefined;
    });
  }

  async #askAll(): Promise<Answers> {
    const asking = this.#choose().map(
      async (name) => [name, (await this.#ask(name)) ?? this.#answers.get(name) ?? []] as const,
    );
    return new Map(await Promise.all(asking));
  }

  #confirm(answers: Answers): void {
    this.#answers = answers;
    const isConfirmed = (name: string): boolean => answers.values().every((missed) => missed.includes(name));
    this.#world.onConfirmed(new Set(this.#unreachable.filter(isConfirmed)));
  }

  /** Each node has its own stable order, so that the questions are spread over the cluster. */
  #choose(): readonly string[] {
    const { nodeName, nodes } = this.#world;
    return nodes
      .list()
      .filter(isReady)
      .map(({ metadata: { name = "" } }) => ({ name, rank: fnv32Text(`${name} ${nodeName}`) }))
      .filter(({ name }) => name !== nodeName && !this.#missed.has(name))
      .sort((a, b) => a.rank - b.rank)
      .slice(0, witnessesMax)
      .map(({ name }) => name);
  }

  async #ask(name: string): Promise<readonly string[] | undefined> {
    const { clock, healthPort, http, nodes } = this.#world;
    const address = addressesOf(nodes.get(name)).find((one) => !one.includes(":"));
    if (address === undefined || healthPort === undefined) return undefined;
    const origin = http.origin(`http://${address}:${healthPort}`, undefined);
    const request = { clock, target: missedNodesPath, timeoutMs: witnessTimeoutMs };
    return (await fetchFromPeer(origin, request).finally(() => origin.close()))?.split("\n");
  }
}
