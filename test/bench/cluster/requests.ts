// How many requests the API servers of a cluster have answered, and how fast: their own histograms, added up.
import type { ApiClient } from "../apiserver/client.ts";

export type Latency = {
  readonly total: number;
  /** By upper bound in seconds: so many took no longer. */
  readonly upTo: ReadonlyMap<number, number>;
};

/** By verb, resource and subresource, as in `POST pods/binding`. */
export type Requests = ReadonlyMap<string, Latency>;

const histogram = "apiserver_request_duration_seconds_bucket";

export async function readRequests(servers: readonly ApiClient[]): Promise<Requests> {
  const requests = new Map<string, { total: number; upTo: Map<number, number> }>();
  for (const server of servers) {
    for (const line of String((await server.ask("GET", "/metrics")).body).split("\n")) {
      if (!line.startsWith(histogram)) continue;
      const label = (name: string): string => new RegExp(`[{,]${name}="([^"]*)"`).exec(line)?.[1] ?? "";
      const name = `${label("verb")} ${[label("resource"), label("subresource")].filter(Boolean).join("/")}`;
      const count = Number(line.slice(line.lastIndexOf(" ") + 1));
      const known = requests.get(name) ?? { total: 0, upTo: new Map<number, number>() };
      requests.set(name, known);
      const bound = label("le");
      if (bound === "+Inf") known.total += count;
      else known.upTo.set(Number(bound), (known.upTo.get(Number(bound)) ?? 0) + count);
    }
  }
  return requests;
}

/** What came after `before`. */
export function since(before: Requests, now: Requests): Requests {
  return new Map(
    [...now].map(([name, { total, upTo }]) => {
      const old = before.get(name);
      const added = [...upTo].map(([bound, count]) => [bound, count - (old?.upTo.get(bound) ?? 0)] as const);
      return [name, { total: total - (old?.total ?? 0), upTo: new Map(added) }];
    }),
  );
}

/** Seconds within which a share of the requests was answered, as Prometheus estimates it; of none: 0. */
export function quantile({ total, upTo }: Latency, share: number): number {
  const wanted = total * share;
  let [lower, below] = [0, 0];
  for (const [bound, count] of [...upTo].sort(([a], [b]) => a - b)) {
    if (count >= wanted && count > below) return lower + ((bound - lower) * (wanted - below)) / (count - below);
    [lower, below] = [bound, count];
  }
  return lower;
}
