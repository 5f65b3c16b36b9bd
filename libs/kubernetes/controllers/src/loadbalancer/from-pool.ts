// Assigns addresses from a pool, one per IP family. A Service keeps its address for as long as the pool has it. If two
// have the same one, which a write with a lost response can cause, the older keeps it.
import {
  type AddressPool,
  canonicalAddress,
  firstFreeAddress,
  ipFamily,
  loadBalancerIpsOf,
  poolContains,
  type Service,
} from "@keelson/api";
import { type Assignment, familiesOf } from "./assignment.ts";

/** `services`: oldest first. `inUse`: canonical addresses that belong to something else; they are not newly assigned. */
export function assignFromPool(
  pool: AddressPool,
  services: readonly Service[],
  inUse: ReadonlySet<string>,
): ReadonlyMap<Service, Assignment> {
  const held = new Set<string>();
  const kept = services.map((service) =>
    loadBalancerIpsOf(service).filter((address) => {
      if (held.has(address) || !mayKeep(pool, service, address)) return false;
      held.add(address);
      return true;
    }),
  );
  const taken = new Set([...inUse, ...held]);
  const requested = new Set(services.flatMap((service) => requestedBy(service) ?? []));
  const takenOrRequested = new Set([...taken, ...requested]);
  const assign = (service: Service, present: readonly string[]): Assignment => {
    const addresses: string[] = [];
    const request = requestedBy(service);
    const families = familiesOf(service);
    if (request !== undefined && !present.includes(request)) {
      const refusal = refusalOf(request, { pool, families, taken });
      if (refusal !== undefined) return { addresses, problem: `spec.loadBalancerIP ${request} ${refusal}` };
    }
    let problem: string | undefined;
    for (const family of families) {
      const address =
        [...present, request ?? ""].find((one) => ipFamily(one) === family) ??
        firstFreeAddress(pool, family, takenOrRequested);
      if (address === undefined) {
        problem ??= `the load balancer address pool has no free IPv${family} address`;
        continue;
      }
      addresses.push(address);
      taken.add(address);
      takenOrRequested.add(address);
    }
    const isEnough = addresses.length > 0 && service.spec?.ipFamilyPolicy !== "RequireDualStack";
    return { addresses, problem: isEnough ? undefined : problem };
  };
  return new Map(services.map((service, i) => [service, assign(service, kept[i] ?? [])]));
}

/** `spec.loadBalancerIP`, in canonical form if it is an address. */
export function requestedBy({ spec }: Service): string | undefined {
  const text = spec?.loadBalancerIP ?? "";
  if (text === "") return undefined;
  return ipFamily(text) === undefined ? text : canonicalAddress(text);
}

function mayKeep(pool: AddressPool, service: Service, address: string): boolean {
  const request = requestedBy(service) ?? "";
  const family = ipFamily(address);
  return (
    poolContains(pool, address) &&
    familiesOf(service).some((one) => one === family) &&
    (ipFamily(request) !== family || request === address)
  );
}

type Available = {
  readonly pool: AddressPool;
  readonly families: readonly (4 | 6)[];
  readonly taken: ReadonlySet<string>;
};

function refusalOf(request: string, { pool, families, taken }: Available): string | undefined {
  if (!poolContains(pool, request)) return "is not in the load balancer address pool";
  if (!families.some((family) => family === ipFamily(request))) return "is not of the Service's IP families";
  return taken.has(request) ? "is in use" : undefined;
}
