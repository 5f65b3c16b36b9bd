// Huge pages: their resource names, and the hugetlb limits of containers and pods. A size that is not asked for has the
// limit 0.
import { formatQuantity, parseQuantity, quantityValue, type Container, type Pod } from "@keelson/api";
import { initContainers, isSidecar, mainContainers } from "../pod-spec.ts";

/** The pages of one size that the kernel has set aside. */
export type HugePagePool = { readonly pageBytes: number; readonly pages: number };

type Limits = Readonly<Record<string, number>>;
type ResourceList = Readonly<Record<string, unknown>> | undefined;

/** The node's capacity, such as `hugepages-2Mi: 64Mi`. */
export function hugePageCapacity(pools: readonly HugePagePool[]): Readonly<Record<string, string>> {
  return Object.fromEntries(pools.map((pool) => [resourceName(pool), binary(pool.pageBytes * pool.pages)]));
}

/** For the cgroups above the pods. The value is upstream's. */
export function unlimitedHugePages(pools: readonly HugePagePool[]): Limits {
  return hugePageLimits(pools, () => 2 ** 62);
}

/** A limit for each pool, by the kernel's name of its page size. */
function hugePageLimits(pools: readonly HugePagePool[], bytes: (pool: HugePagePool) => number): Limits {
  return Object.fromEntries(pools.map((pool) => [kernelName(pool), bytes(pool)]));
}

/** A container without a limit of its own gets the pod's. */
export function containerHugePages(pools: readonly HugePagePool[], pod: Pod, container: Container): Limits {
  return hugePageLimits(
    pools,
    (pool) => bytesIn(container.resources?.limits, pool) ?? bytesIn(pod.spec?.resources?.limits, pool) ?? 0,
  );
}

export function podHugePages(pools: readonly HugePagePool[], pod: Pod): Limits {
  return hugePageLimits(pools, (pool) => {
    const of = ({ resources }: Container): number => bytesIn(resources?.limits, pool) ?? 0;
    let [sidecars, largestInitStep] = [0, 0];
    for (const container of initContainers(pod)) {
      largestInitStep = Math.max(largestInitStep, sidecars + of(container));
      if (isSidecar(container)) sidecars += of(container);
    }
    const running = mainContainers(pod).reduce((sum, container) => sum + of(container), sidecars);
    const own = bytesIn(pod.spec?.resources?.limits, pool) ?? Math.max(running, largestInitStep);
    return own + (bytesIn(pod.spec?.overhead, pool) ?? 0);
  });
}

function bytesIn(list: ResourceList, pool: HugePagePool): number | undefined {
  const amount = list?.[resourceName(pool)] as string | number | undefined;
  const quantity = amount === undefined ? undefined : parseQuantity(String(amount));
  return quantity === undefined ? undefined : quantityValue(quantity);
}

function resourceName({ pageBytes }: HugePagePool): string {
  return `hugepages-${binary(pageBytes)}`;
}

function kernelName({ pageBytes }: HugePagePool): string {
  return binary(pageBytes).replace("i", "B");
}

function binary(bytes: number): string {
  return formatQuantity({ nanos: BigInt(bytes) * 1_000_000_000n, format: "BinarySI" });
}
