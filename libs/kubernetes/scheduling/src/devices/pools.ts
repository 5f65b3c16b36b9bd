// The devices that a node can reach, and what is left of each. Exclusive use, consumable capacity and shared counters
// are all kept as amounts in one ledger.
import {
  type Device,
  type DeviceCapacity,
  type DeviceRequestAllocationResult,
  formatQuantity,
  type Node,
  nodeMatchesTerm,
  type NodeSelector,
  poolKey,
  quantityOf,
  type QuantityText,
  type ResourceSlice,
} from "@keelson/api";
import type { DeviceView } from "./device-view.ts";

export type PoolDevice = {
  /** `driver/pool/device`. */
  readonly id: string;
  readonly driver: string;
  readonly pool: string;
  readonly device: Device;
  /** The nodes that can reach it: one by name, some by selector, or all. */
  readonly reach: { readonly nodeName?: string | undefined; readonly nodeSelector?: NodeSelector | undefined };
};

export type Consumption = Readonly<Record<string, QuantityText>>;

export class NodeDevices {
  /** In a stable order, with those that have binding conditions last: the others can be used at once. */
  readonly devices: PoolDevice[] = [];
  /** False while a driver is publishing or replacing the slices of a pool, which is left out until then. */
  isComplete = true;
  /** What is left of each capacity and counter, in billionths. */
  readonly #left = new Map<string, bigint>();
  readonly #users = new Map<string, number>();

  constructor(node: Node, view: DeviceView) {
    const near = [...view.slicesOfNode(node.metadata.name ?? ""), ...view.slicesOfNode("")];
    const reached = near.filter(({ spec }) => reaches(spec, node));
    for (const key of [...new Set(reached.map(({ spec }) => poolKey(spec.driver, spec.pool.name)))].sort())
      this.#addPool(key, node, view);
    const rank = ({ device }: PoolDevice): number => Math.sign(device.bindingConditions?.length ?? 0);
    this.devices.sort((a, b) => rank(a) - rank(b));
  }

  isInUse({ id }: PoolDevice): boolean {
    return (this.#users.get(id) ?? 0) > 0;
  }

  /** Takes the device, or the given share of it. Returns false, and changes nothing, if not enough is left. */
  take(device: PoolDevice, consumption: Consumption | undefined): boolean {
    if (consumption === undefined && this.isInUse(device)) return false;
    if (this.#costs(device, consumption).some(([name, cost]) => cost > (this.#left.get(name) ?? 0n))) return false;
    this.#use(device, consumption);
    return true;
  }

  /** Undoes `take`. */
  release(device: PoolDevice, consumption: Consumption | undefined): void {
    this.#users.set(device.id, (this.#users.get(device.id) ?? 0) - 1);
    for (const [name, cost] of this.#costs(device, consumption)) this.#add(name, cost);
  }

  #addPool(key: string, node: Node, view: DeviceView): void {
    const all = view.slicesOfPool(key);
    // Some drivers use the time in nanoseconds, which is a bigint, so Math.max would throw.
    const generation = all.map(({ spec }) => spec.pool.generation).reduce((a, b) => (b > a ? b : a), 0);
    const slices = all.filter(({ spec }) => spec.pool.generation === generation);
    if (slices.length !== slices[0]?.spec.pool.resourceSliceCount) {
      this.isComplete = false;
      return;
    }
    const byName = new Map(slices.flatMap(devicesOf).map((one) => [one.device.name, one]));
    for (const { name: set, counters } of slices.flatMap(({ spec }) => spec.sharedCounters ?? []))
      for (const [name, { value }] of Object.entries(counters)) this.#add(`${key} ${set} ${name}`, nanosOf(value));
    for (const one of byName.values()) {
      for (const [name, { value }] of Object.entries(one.device.capacity ?? {}))
        this.#add(`${one.id} ${name}`, nanosOf(value));
      if (reaches(one.reach, node)) this.devices.push(one);
    }
    for (const result of view.allocated(key)) {
      const used = result.adminAccess === true ? undefined : byName.get(result.device);
      if (used !== undefined) this.#use(used, consumedBy(result, used.device));
    }
  }

  #use(device: PoolDevice, consumption: Consumption | undefined): void {
    for (const [name, cost] of this.#costs(device, consumption)) this.#add(name, -cost);
    this.#users.set(device.id, (this.#users.get(device.id) ?? 0) + 1);
  }

  /** Only a device's first user consumes its counters. */
  #costs({ id, driver, pool, device }: PoolDevice, consumption: Consumption = {}): readonly [string, bigint][] {
    const costs = Object.entries(consumption).map(([name, value]): [string, bigint] => [
      `${id} ${name}`,
      nanosOf(value),
    ]);
    for (const { counterSet, counters } of (this.#users.get(id) ?? 0) > 0 ? [] : (device.consumesCounters ?? []))
      for (const [name, { value }] of Object.entries(counters))
        costs.push([`${poolKey(driver, pool)} ${counterSet} ${name}`, nanosOf(value)]);
    return costs;
  }

  #add(name: string, amount: bigint): void {
    this.#left.set(name, (this.#left.get(name) ?? 0n) + amount);
  }
}

function devicesOf({ spec }: ResourceSlice): readonly PoolDevice[] {
  const [driver, pool] = [spec.driver, spec.pool.name];
  return (spec.devices ?? []).map((device) => {
    const reach = spec.perDeviceNodeSelection === true ? device : spec;
    return { id: `${poolKey(driver, pool)}/${device.name}`, driver, pool, device, reach };
  });
}

export function reaches({ nodeName, nodeSelector }: PoolDevice["reach"], node: Node): boolean {
  if ((nodeName ?? "") !== "") return nodeName === node.metadata.name;
  return nodeSelector?.nodeSelectorTerms.some((term) => nodeMatchesTerm(node, term)) ?? true;
}

/** A device that was allocated before it became shareable is used in full. */
function consumedBy(result: DeviceRequestAllocationResult, { capacity = {} }: Device): Consumption {
  if (result.shareID !== undefined) return result.consumedCapacity ?? {};
  return Object.fromEntries(Object.entries(capacity).map(([name, { value }]) => [name, value]));
}

/** A device's attribute or capacity. A name without a domain belongs to the driver. */
export function propertyOf<T>(
  all: Readonly<Record<string, T>> | undefined,
  name: string,
  driver: string,
): T | undefined {
  const qualified = (text: string): string => (text.includes("/") ? text : `${driver}/${text}`);
  return Object.entries(all ?? {}).find(([own]) => qualified(own) === qualified(name))?.[1];
}

/** How much of each capacity a request consumes; undefined if the device is too small or its policy forbids it. */
export function consumptionOf({ device, driver }: PoolDevice, requests: Consumption = {}): Consumption | undefined {
  for (const [name, wanted] of Object.entries(requests)) {
    const capacity = propertyOf(device.capacity, name, driver);
    if (capacity === undefined || nanosOf(wanted) > nanosOf(capacity.value)) return undefined;
    // A negative amount would add to what is left.
    if (nanosOf(wanted) < 0n) return undefined;
  }
  const consumption: Record<string, QuantityText> = {};
  for (const [name, capacity] of Object.entries(device.capacity ?? {})) {
    const amount = roundedUp(propertyOf(requests, name, driver), capacity);
    if (amount === undefined) return undefined;
    consumption[name] = amount;
  }
  return consumption;
}

function roundedUp(
  wanted: QuantityText | undefined,
  { value, requestPolicy }: DeviceCapacity,
): QuantityText | undefined {
  if (wanted === undefined) return requestPolicy?.default ?? value;
  const { validValues = [], validRange } = requestPolicy ?? {};
  if (validValues.length > 0) return validValues.find((valid) => nanosOf(valid) >= nanosOf(wanted));
  if (validRange === undefined) return wanted;
  const [min, step] = [nanosOf(validRange.min), nanosOf(validRange.step) || 1n];
  const above = nanosOf(wanted) > min ? nanosOf(wanted) - min : 0n;
  const nanos = min + ((above + step - 1n) / step) * step;
  if (validRange.max !== undefined && nanos > nanosOf(validRange.max)) return undefined;
  return formatQuantity({ ...quantityOf(value), nanos });
}

function nanosOf(text: QuantityText | undefined): bigint {
  return quantityOf(text).nanos;
}
