// Ports 80 and 443 of the floating IP lead to the Ingresses' sockets. The Gateways that have that address share them: they get the
// requests that no Ingress matches, oldest first.
import { keyOf, loadBalancerIpsOf, type Service } from "@keelson/api";
import type { Prng } from "@keelson/base";
import type { Informer } from "@keelson/control";
import type { ServerCertificate } from "@keelson/ports";
import { type Answer, type CheckedRequest, type Forward, notFound, type Scheme } from "../request-proxy.ts";
import { byAge } from "../routes/route-table.ts";
import type { ClusterState } from "./cluster-state.ts";
import { isOwnedBy, serviceKey } from "./exposure.ts";
import type { PortRouter } from "./port-router.ts";

export type SharedPortsWorld = {
  readonly state: ClusterState;
  readonly services: Informer<Service>;
  readonly prng: Prng;
};

const portNames: Readonly<Record<Scheme, string>> = { http: "http-80", https: "https-443" };

export class SharedPorts {
  readonly #world: SharedPortsWorld;
  readonly #floatingIp: string | undefined;

  constructor(world: SharedPortsWorld, floatingIp: string | undefined) {
    this.#world = world;
    this.#floatingIp = floatingIp;
  }

  route(request: CheckedRequest): Forward | Answer {
    for (const router of this.#routers(request.scheme)) {
      const decision = router.route(request, this.#world.prng.float());
      if (decision !== notFound) return decision;
    }
    return notFound;
  }

  /** Of the oldest Gateway that has one for the name. Otherwise an older listener without a hostname would answer for all. */
  certificateFor(serverName: string): ServerCertificate | undefined {
    const routers = this.#routers("https");
    const named = routers.find((router) => router.hasCertificateOf(serverName));
    return named?.certificateFor(serverName) ?? routers.flatMap((router) => router.certificateFor(serverName) ?? [])[0];
  }

  #routers(scheme: Scheme): readonly PortRouter[] {
    const { state, services } = this.#world;
    const address = this.#floatingIp;
    if (address === undefined) return [];
    return state.gateways
      .list()
      .filter((gateway) => {
        const service = services.get(serviceKey(gateway));
        return service !== undefined && isOwnedBy(service, gateway) && loadBalancerIpsOf(service).includes(address);
      })
      .toSorted(byAge)
      .flatMap((gateway) => state.router(keyOf(gateway), portNames[scheme]) ?? []);
  }
}
