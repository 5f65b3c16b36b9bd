// The rules between the Service lookup and the choice of an endpoint: masquerading and traffic policy.
import { markForMasquerade, type Dialect, type RuleOptions } from "./dialect.ts";

/**
 * The kind of traffic. `cluster`: to a cluster IP. `outside`: to an external IP or node port. `local`: the same with
 * `externalTrafficPolicy: Local`, where external clients keep their source address and reach only this node's
 * endpoints.
 */
export type Way = "cluster" | "outside" | "local";

export type Entry = {
  readonly way: Way;
  /** The chain that chooses among all endpoints. */
  readonly everywhere: string;
  /** The chain that chooses among those of this node; undefined when there are none. */
  readonly here: string | undefined;
};

/** The rules of the entry chain. */
export function entryRules(
  { way, everywhere, here }: Entry,
  dialect: Dialect,
  options: RuleOptions,
): readonly string[] {
  const fromPods = `${dialect.ip} saddr`;
  const pods = `{ ${options.clusterCidrs.join(", ")} }`;
  const knowsPods = options.clusterCidrs.length > 0;
  switch (way) {
    case "cluster":
      if (options.masqueradeAll) return [markForMasquerade, `goto ${everywhere}`];
      return [...(knowsPods ? [`${fromPods} != ${pods} ${markForMasquerade}`] : []), `goto ${everywhere}`];
    case "outside":
      return [markForMasquerade, `goto ${everywhere}`];
    case "local":
      // Traffic from pods and from the node itself is not external, so it may go to any node's endpoints.
      return [
        ...(knowsPods ? [`${fromPods} ${pods} goto ${everywhere}`] : []),
        `fib saddr type local ${markForMasquerade} goto ${everywhere}`,
        here === undefined ? "drop" : `goto ${here}`,
      ];
  }
}
