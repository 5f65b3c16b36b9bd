// Checks that two holders of one identity never interleave, from what they have written to a witness outside the cluster.

/** Consecutive writes of one pod. Times are monotonic. */
export type Tenure = { readonly uid: string; readonly node: string; readonly firstMs: number; lastMs: number };

export class Holders {
  readonly #tenures = new Map<string, Tenure[]>();
  writes = 0;

  record(identity: string, { uid, node }: Pick<Tenure, "uid" | "node">, atMs: number): void {
    this.writes++;
    const tenures = this.of(identity);
    const last = tenures.at(-1);
    if (last?.uid === uid) last.lastMs = atMs;
    else this.#tenures.set(identity, [...tenures, { uid, node, firstMs: atMs, lastMs: atMs }]);
  }

  /** In the order of their writes. */
  of(identity: string): readonly Tenure[] {
    return this.#tenures.get(identity) ?? [];
  }

  /** A sentence for each pod that has written again after another had. */
  interleavings(identity: string): readonly string[] {
    const tenures = this.of(identity);
    const returned = tenures.filter(({ uid }, at) => tenures.findIndex((one) => one.uid === uid) < at);
    return [
      ...new Set(returned.map(({ uid, node }) => `pod ${uid} on ${node} wrote as ${identity} after another had`)),
    ];
  }
}
