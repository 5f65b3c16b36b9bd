// Health checks for load balancers: whether this node's proxy works and, for a Service with `externalTrafficPolicy:
// Local`, whether it has endpoints here (`healthCheckNodePort`).
import type { Forward } from "@keelson/netrules";
import type { Answer, Responder } from "./http-ports.ts";
import type { ForwardChanges } from "./service-view.ts";

/** The state of the rules; see `RuleLoop`. */
export type RuleHealth = {
  /** Rules have been written, and no change has been pending for too long. */
  readonly isHealthy: boolean;
  /** Wall time of the last successful write; undefined: none yet. */
  readonly writtenMs: number | undefined;
};

/** `/healthz` also fails while the node is being deleted, so that load balancers drain it; `/livez` does not. */
export function healthAnswer(path: string, health: RuleHealth, { nowMs, isLeaving }: HealthContext): Answer {
  if (path !== "/healthz" && path !== "/livez" && path !== "/") return { status: 404, body: "not found\n" };
  const isGood = health.isHealthy && (path === "/livez" || !isLeaving);
  const body = {
    lastUpdated: health.writtenMs === undefined ? null : new Date(health.writtenMs).toISOString(),
    currentTime: new Date(nowMs).toISOString(),
    ...(path === "/livez" ? {} : { nodeEligible: !isLeaving }),
  };
  return json(isGood ? 200 : 503, body);
}

export type HealthContext = { readonly nowMs: number; readonly isLeaving: boolean };

/** The health check node ports of Services. */
export class ServiceHealth {
  /** By Service. */
  readonly #checks = new Map<
    string,
    { readonly port: number; readonly hasIpv6: boolean; readonly endpoints: number }
  >();

  /** True if ports were added or removed. */
  note(changes: ForwardChanges): boolean {
    let isOther = false;
    for (const [service, forwards] of changes) {
      const before = this.#checks.get(service)?.port;
      const now = forwards.find(({ healthCheckPort }) => healthCheckPort !== undefined)?.healthCheckPort;
      const hasIpv6 = forwards.some(({ family }) => family === 6);
      if (now !== undefined && hasIpv6 !== this.#checks.get(service)?.hasIpv6) isOther = true;
      if (now === undefined) this.#checks.delete(service);
      else this.#checks.set(service, { port: now, hasIpv6, endpoints: endpointsHere(forwards) });
      if (before !== now) isOther = true;
    }
    return isOther;
  }

  /** The handlers by address. `isHealthy` gives the health of the proxy itself. */
  responders(isHealthy: () => boolean): ReadonlyMap<string, Responder> {
    return new Map(
      [...this.#checks].map(([service, { port, hasIpv6 }]) => [
        `${hasIpv6 ? "[::]" : "0.0.0.0"}:${port}`,
        () => this.#answer(service, isHealthy()),
      ]),
    );
  }

  #answer(service: string, isHealthy: boolean): Answer {
    const endpoints = this.#checks.get(service)?.endpoints ?? 0;
    const [namespace = "", name = ""] = service.split("/");
    return json(
      endpoints > 0 && isHealthy ? 200 : 503,
      { service: { namespace, name }, localEndpoints: endpoints, serviceProxyHealthy: isHealthy },
      { "x-load-balancing-endpoint-weight": String(endpoints) },
    );
  }
}

/** Ready pods, not ports of pods. Terminating ones do not count, so that the load balancer moves away in time. */
function endpointsHere(forwards: readonly Forward[]): number {
  const ready = forwards.filter(({ isDrainingHere }) => isDrainingHere !== true);
  const count = (family: Forward["family"]): number =>
    new Set(ready.flatMap((one) => (one.family === family ? one.here.map(({ address }) => address) : []))).size;
  return Math.max(count(4), count(6));
}

function json(status: number, body: unknown, headers: Answer["headers"] = {}): Answer {
  return { status, body: `${JSON.stringify(body)}\n`, headers: { "content-type": "application/json", ...headers } };
}
