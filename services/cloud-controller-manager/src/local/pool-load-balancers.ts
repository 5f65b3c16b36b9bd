// The local provider's load balancers: addresses on the bridge, reserved in a file and announced by the nodes.
import type { AddressPool } from "@keelson/api";
import { AppError } from "@keelson/base";
import { assignFromPool } from "@keelson/controllers";
import type { LoadBalancers } from "../provider.ts";

/** Synchronous, so that two reservations cannot interleave. */
export interface TextFiles {
  /** Undefined if there is no such file. */
  read(path: string): string | undefined;
  /** Atomic. */
  write(path: string, text: string): void;
}

/** Addresses by the Service's UID. */
type Reservations = Readonly<Record<string, readonly string[]>>;

/** `ensure` throws AppError `cloud.no-address`; always, if there is no `place`. */
export function poolLoadBalancers(
  files: TextFiles,
  place: { readonly pool: AddressPool; readonly path: string } | undefined,
): LoadBalancers {
  const read = (path: string): Reservations => JSON.parse(files.read(path) ?? "{}") as Reservations;
  return {
    ensure: async (service) => {
      if (place === undefined) throw new AppError("cloud.no-address", "simulated nodes cannot carry traffic");
      const uid = service.metadata.uid ?? "";
      const { [uid]: own = [], ...others } = read(place.path);
      const reserved = { ...service, status: { loadBalancer: { ingress: own.map((ip) => ({ ip })) } } };
      const [assignment] = assignFromPool(place.pool, [reserved], new Set(Object.values(others).flat())).values();
      const { addresses = [], problem } = assignment ?? {};
      if (problem !== undefined) throw new AppError("cloud.no-address", problem);
      if (addresses.join() !== own.join()) files.write(place.path, JSON.stringify({ ...others, [uid]: addresses }));
      return { ingress: addresses.map((ip) => ({ ip })), isAnnouncedByNodes: true };
    },
    delete: async ({ metadata }) => {
      if (place === undefined) return;
      const { [metadata.uid ?? ""]: own, ...others } = read(place.path);
      if (own !== undefined) files.write(place.path, JSON.stringify(others));
    },
  };
}
