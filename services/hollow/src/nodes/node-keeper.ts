// Registers a fleet's missing Nodes, and restores their Ready status after they were marked otherwise. Status is
// written only then; Leases are the heartbeat.
import { resources, type Change, type Node } from "@keelson/api";
import type { Informer } from "@keelson/control";
import { newNode, nodeStatus, statusPatch } from "@keelson/pods";
import type { Scope } from "@keelson/ports";
import { nodeWritesMax } from "../limits.ts";
import { descriptionOf, type FleetNode } from "./fleet-nodes.ts";
import type { FleetConfig } from "./fleet.ts";
import { type KeeperWorld, refused, work } from "./keeper.ts";

export type NodeKeeperWorld = KeeperWorld & {
  readonly config: FleetConfig;
  readonly informer: Informer<Node>;
  readonly onRegistered: (node: Node) => void;
};

export class NodeKeeper {
  readonly #world: NodeKeeperWorld;
  readonly #registered = new Set<string>();

  constructor(world: NodeKeeperWorld) {
    this.#world = world;
  }

  get registered(): number {
    return this.#registered.size;
  }

  start(scope: Scope): void {
    const { informer, nodes, queue } = this.#world;
    for (const name of nodes.keys()) queue.add(name);
    scope.onStop(informer.onChange((change) => this.#onChange(change)));
    work(this.#world, scope, { name: "nodes", atOnce: nodeWritesMax, step: (name) => this.#keep(name) });
  }

  #onChange({ key, object }: Change<Node>): void {
    if (this.#world.nodes.has(key) && !isReady(object)) this.#world.queue.add(key);
  }

  async #keep(name: string): Promise<void> {
    const { client, clock, config, informer, nodes } = this.#world;
    const description = descriptionOf(nodes.get(name) as FleetNode, config);
    const present = informer.get(name);
    if (present === undefined) {
      this.#registered.delete(name);
      const created = await client.create<Node>(resources.nodes, newNode(description, clock.wallMs()));
      if (created.ok) this.#know(created.object);
      // On AlreadyExists, the informer is about to deliver the existing Node.
      else throw refused(created.status);
    } else if (isReady(present) && present.status?.addresses !== undefined) this.#know(present);
    else {
      const patch = statusPatch(nodeStatus(description, present, clock.wallMs()), present);
      const patched = await client.patch<Node>(resources.nodes, name, patch, {
        type: "strategic",
        subresource: "status",
      });
      if (!patched.ok) throw refused(patched.status);
      this.#know(patched.object);
    }
  }

  #know(node: Node): void {
    const name = node.metadata?.name ?? "";
    if (this.#registered.has(name)) return;
    this.#registered.add(name);
    this.#world.onRegistered(node);
  }
}

function isReady(node: Node | undefined): boolean {
  return node?.status?.conditions?.find(({ type }) => type === "Ready")?.status === "True";
}
