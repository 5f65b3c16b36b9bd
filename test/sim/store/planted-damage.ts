// The simulator's own record of the damage that it has done to one member. It knows nothing of what the member has noticed. So it
// can say whether a repair had a reason, and what the cluster can still rely on (repair-oracle.ts).

/**
 * What a damage takes from its member:
 *
 * - `nothing`: its archive or its list of repairs, on which no answer of etcd's API depends.
 * - `record`: a bit of `identity.json` or `peers.json`, which it can write again.
 * - `value`: one value.
 * - `database`: any part of `data/`.
 * - `raft`: its WAL, its identity or its records of the peers, and so its votes and acknowledgements.
 */
export type Loss = "nothing" | "record" | "value" | "database" | "raft";

export type Damage = {
  readonly loss: Loss;
  /** False once the damaged bytes are no longer in use. It is asked until then. */
  readonly lasts: () => boolean;
  /** The member must find it while it runs, and repair it. */
  readonly mustBeFound?: boolean;
  /** Of a value: the one that is damaged. */
  readonly value?: string;
};

export class PlantedDamage {
  /** How often the member's disk was damaged. */
  count = 0;
  #lasting: Damage[] = [];
  /** The losses that can still make the member begin a repair, perhaps after it has undone them in part. */
  #reasons = new Set<Loss>();

  get lasting(): readonly Damage[] {
    this.#lasting = this.#lasting.filter(({ lasts }) => lasts());
    return this.#lasting;
  }

  get explainsRepair(): boolean {
    return this.#reasons.size > 0;
  }

  /** Only a member that has lost its votes and acknowledgements may give up its ID. */
  get explainsNewId(): boolean {
    return this.#reasons.has("raft");
  }

  add(damage: Damage): void {
    this.count++;
    this.#lasting.push(damage);
    if (damage.loss !== "nothing") this.#reasons.add(damage.loss);
  }

  has(...losses: readonly Loss[]): boolean {
    return this.lasting.some(({ loss }) => losses.includes(loss));
  }

  /** The member has started to serve. Any peer may yet notice that it has forgotten something, unless it has a new ID. */
  served({ hasNewId }: { readonly hasNewId: boolean }): void {
    const mayBeRejected = this.#reasons.has("raft") && !hasNewId;
    this.#reasons = new Set(this.lasting.map(({ loss }) => loss).filter((loss) => loss !== "nothing"));
    if (mayBeRejected) this.#reasons.add("raft");
  }
}
