// A fleet's heartbeats: one Lease per node, renewed at a quarter of its duration. Renewals are spread evenly over the
// period to avoid bursts.
import { formatMicroTime, resources, type Lease, type Node } from "@keelson/api";
import type { Scope } from "@keelson/ports";
import { leaseWritesMax } from "../limits.ts";
import { type KeeperWorld, refused, work } from "./keeper.ts";

const namespace = "kube-node-lease";

export class LeaseKeeper {
  readonly #world: KeeperWorld & { readonly seconds: number };
  /** The Lease as last written; undefined if it must be read or created first. */
  readonly #leases = new Map<string, Lease | undefined>();
  readonly #uids = new Map<string, string>();

  constructor(world: KeeperWorld & { readonly seconds: number }) {
    this.#world = world;
  }

  start(scope: Scope): void {
    work(this.#world, scope, { name: "leases", atOnce: leaseWritesMax, step: (name) => this.#renew(name) });
  }

  /** Starts renewing the node's Lease, for as long as the node exists. */
  keep({ metadata }: Node): void {
    const name = metadata?.name ?? "";
    this.#uids.set(name, metadata?.uid ?? "");
    this.#leases.delete(name);
    this.#world.queue.add(name);
  }

  async #renew(name: string): Promise<void> {
    const { client, clock, queue, seconds } = this.#world;
    const spec = {
      holderIdentity: name,
      leaseDurationSeconds: seconds,
      renewTime: formatMicroTime(clock.wallMs()),
    };
    const known = this.#leases.get(name);
    this.#leases.delete(name);
    if (known === undefined) this.#leases.set(name, await this.#make(name, spec));
    else {
      const updated = await client.update<Lease>(resources.leases, { ...known, spec });
      if (!updated.ok) throw refused(updated.status);
      this.#leases.set(name, updated.object);
    }
    const periodMs = seconds * 250;
    // Stagger the first renewal, because all nodes register at the same time.
    queue.addAfter(name, known === undefined ? periodMs * this.#place(name) : periodMs);
  }

  /** Between 0 and 1, evenly over all nodes. */
  #place(name: string): number {
    const { nodes } = this.#world;
    return ((Number(name.slice(name.lastIndexOf("-") + 1)) % nodes.size) + 1) / (nodes.size + 1);
  }

  async #make(name: string, spec: NonNullable<Lease["spec"]>): Promise<Lease> {
    const { client } = this.#world;
    const ownerReferences = [{ apiVersion: "v1", kind: "Node", name, uid: this.#uids.get(name) ?? "" }];
    const metadata = { name, namespace, ownerReferences };
    const lease: Lease = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata, spec };
    const created = await client.create<Lease>(resources.leases, lease);
    if (created.ok) return created.object;
    if (created.status.reason !== "AlreadyExists") throw refused(created.status);
    const found = await client.get<Lease>(resources.leases, `${namespace}/${name}`);
    if (!found.ok) throw refused(found.status);
    const updated = await client.update<Lease>(resources.leases, {
      ...lease,
      metadata: { ...found.object.metadata, ownerReferences },
    });
    if (!updated.ok) throw refused(updated.status);
    return updated.object;
  }
}
