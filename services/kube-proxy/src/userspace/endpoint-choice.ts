// Picks a client's endpoint: round robin or, with session affinity, its previous one.
import type { Endpoint } from "@keelson/netrules";
import { clientsMax } from "../limits.ts";
import { addressText, type Frontend } from "./frontends.ts";

type Known = { readonly endpoint: string; readonly seenMs: number };

export class EndpointChoice {
  /** Least recently used first. */
  readonly #clients = new Map<string, Known>();
  #turn = 0;

  /** In the order in which they should be tried, each once. */
  order({ affinitySeconds, endpoints }: Frontend, client: string, nowMs: number): readonly Endpoint[] {
    const first = this.#turn++ % endpoints.length;
    const order = [...endpoints.slice(first), ...endpoints.slice(0, first)];
    const known = this.#clients.get(client);
    if (affinitySeconds === undefined || known === undefined) return order;
    const isFresh = nowMs - known.seenMs < affinitySeconds * 1_000;
    const own = order.filter((endpoint) => isFresh && textOf(endpoint) === known.endpoint);
    return [...own, ...order.filter((endpoint) => !own.includes(endpoint))];
  }

  /** Records the endpoint that the client was sent to. */
  took(
    { affinitySeconds }: Frontend,
    client: string,
    taken: { readonly endpoint: Endpoint; readonly nowMs: number },
  ): void {
    this.#clients.delete(client);
    if (affinitySeconds === undefined) return;
    this.#clients.set(client, { endpoint: textOf(taken.endpoint), seenMs: taken.nowMs });
    const [oldest] = this.#clients.keys();
    if (this.#clients.size > clientsMax && oldest !== undefined) this.#clients.delete(oldest);
  }
}

function textOf({ address, port }: Endpoint): string {
  return addressText(address, port);
}
