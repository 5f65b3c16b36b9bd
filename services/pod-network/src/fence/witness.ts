// This node's part in the fenced failover of others: it renews their leases, consents to their fences, and drops the traffic
// of their fenced pods. It also proposes this node's own witnesses. docs/workloads/failover.md has the protocol.
//
// A consent is written only after the node's stamp rule is gone and its last stamp has expired. The rule comes back only
// when the informer shows that the fence is gone, and an informer never goes back, since it starts from a consistent list.
import {
  chooseFenceWitnesses,
  fenceAnnotations,
  fenceLeaseOf,
  fenceOf,
  isStrictlyWithin,
  type Node,
} from "@keelson/api";
import type { ApiClient, Informer } from "@keelson/control";
import type { WitnessRules } from "@keelson/netrules";
import type { Clock, Logger, Scope } from "@keelson/ports";
import { consentPollMs } from "../limits.ts";
import { differs } from "../node.ts";
import { annotateNode } from "../node-condition.ts";
import { Reconciler } from "../reconciler.ts";

/** The packet filter of a witness. Its methods throw AppError. */
export interface WitnessKernel {
  /** Undefined removes the rules. */
  write(rules: WitnessRules | undefined): Promise<void>;
  /** Those of the nodes that may have had a stamp within `fenceWaitMs`. */
  recentlyStamped(nodes: readonly string[]): Promise<readonly string[]>;
}

export type WitnessWorld = {
  readonly kernel: WitnessKernel;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly nodeName: string;
  readonly nodes: Informer<Node>;
};

export class Witness {
  readonly #world: WitnessWorld;
  readonly #others: Reconciler;
  readonly #own: Reconciler;
  /** Whether the kernel may have rules, as it may from an earlier process. */
  #hasRules = true;

  constructor(world: WitnessWorld) {
    const { clock, logger, nodeName, nodes } = world;
    this.#world = world;
    this.#others = new Reconciler({ clock, logger, what: "fences of other nodes", step: () => this.#witness() });
    this.#own = new Reconciler({ clock, logger, what: "witnesses of this node", step: () => this.#propose() });
    nodes.onChange((change) => {
      const isFenceable = [change.previous, change.object].some((node) => fenceLeaseOf(node) !== undefined);
      if (isFenceable && differs(change, ({ metadata }) => metadata.annotations)) this.#others.wake();
      if (change.key === nodeName || fenceLeaseOf(nodes.get(nodeName)) !== undefined) this.#own.wake();
    });
  }

  /** Call once the informer has synced. */
  start(scope: Scope): void {
    for (const one of [this.#others, this.#own]) scope.run("witness", () => one.run(scope));
  }

  /** Another program has changed the rules. */
  repair(): void {
    this.#others.wake();
  }

  async #witness(): Promise<void> {
    const { client, clock, kernel, nodeName, nodes } = this.#world;
    const others = nodes.list().filter(({ metadata }) => metadata.name !== nodeName);
    const witnessed = others.filter((node) => fenceLeaseOf(node)?.witnesses.some(({ name }) => name === nodeName));
    const fenced = others.flatMap(fencedAddressesOf);
    const renewed = witnessed.filter((node) => fenceOf(node) === undefined).map(nameOfNode);
    const isNeeded = witnessed.length > 0 || fenced.length > 0;
    if (isNeeded) this.#hasRules = true;
    if (this.#hasRules) await kernel.write(isNeeded ? { witness: nodeName, nodes: renewed, fenced } : undefined);
    this.#hasRules = isNeeded;

    const revoked = witnessed.filter((node) => fenceOf(node) !== undefined);
    const waiting = revoked.length === 0 ? [] : await kernel.recentlyStamped(revoked.map(nameOfNode));
    if (waiting.length > 0) clock.after(consentPollMs, () => this.#others.wake());
    const consents = revoked
      .filter((node) => !waiting.includes(nameOfNode(node)))
      .map((node) => [nameOfNode(node), fenceOf(node)?.id]);
    const value = consents.length === 0 ? undefined : JSON.stringify(Object.fromEntries(consents));
    await annotateNode(client, nodes.get(nodeName), { name: fenceAnnotations.consents, value });
  }

  async #propose(): Promise<void> {
    const { client, nodeName, nodes } = this.#world;
    const own = nodes.get(nodeName);
    const hasPods = own !== undefined && fenceLeaseOf(own) !== undefined;
    const value = hasPods ? JSON.stringify(chooseFenceWitnesses(own, nodes.list())) : undefined;
    await annotateNode(client, own, { name: fenceAnnotations.proposedWitnesses, value });
  }
}

/** Only those of its own pod CIDRs, because a kubelet can write any address into its Node. */
function fencedAddressesOf(node: Node): readonly string[] {
  if (fenceOf(node)?.phase !== "fenced") return [];
  const { podCIDR = "", podCIDRs = [podCIDR] } = node.spec ?? {};
  const isOwn = (ip: string): boolean =>
    podCIDRs.some((cidr) => isStrictlyWithin(`${ip}/${ip.includes(":") ? 128 : 32}`, cidr));
  return (fenceLeaseOf(node)?.pods ?? []).flatMap(({ ips }) => ips).filter(isOwn);
}

function nameOfNode({ metadata }: Node): string {
  return metadata.name ?? "";
}
