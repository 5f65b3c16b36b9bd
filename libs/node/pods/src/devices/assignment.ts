// Which devices a container asks for, and which it may be given. A pod's init containers run one after another and end, so their
// devices are used again by the containers that follow.
import { isExtendedResource, parseQuantity, quantityValue, type Container, type Pod } from "@keelson/api";
import type { deviceplugin } from "@keelson/wire/external";
import { initContainers, isSidecar } from "../pod-spec.ts";

/** The devices of one resource that a container has, and what the plug-in said it needs for them. */
export type DeviceAssignment = {
  readonly container: string;
  readonly resource: string;
  readonly deviceIds: readonly string[];
  readonly response: deviceplugin.ContainerAllocateResponse;
  /** The boot of the machine in which it was made. */
  readonly bootId: string;
};

export type DeviceChoiceInput = {
  readonly pod: Pod;
  readonly count: number;
  readonly healthy: readonly string[];
  /** The resource's assignments to this pod. */
  readonly own: readonly DeviceAssignment[];
  /** The resource's assignments to other pods that still run. */
  readonly others: readonly DeviceAssignment[];
};

/** The container must get `reused`, and the rest of its count from `free`. */
export type DeviceChoice = { readonly reused: readonly string[]; readonly free: readonly string[] };

/** The container's extended resources, with their counts. */
export function extendedLimits({ resources }: Container): readonly (readonly [string, number])[] {
  return Object.entries(resources?.limits ?? {}).flatMap(([name, amount]) => {
    const quantity = isExtendedResource(name) ? parseQuantity(amount) : undefined;
    const count = quantity === undefined ? 0 : quantityValue(quantity);
    return count > 0 ? [[name, count] as const] : [];
  });
}

export function deviceChoice({ pod, count, healthy, own, others }: DeviceChoiceInput): DeviceChoice {
  const idsOf = (assignments: readonly DeviceAssignment[]) =>
    new Set(assignments.flatMap(({ deviceIds }) => deviceIds));
  const hasEnded = ({ container }: DeviceAssignment): boolean =>
    initContainers(pod).some((init) => init.name === container && !isSidecar(init));
  const busy = idsOf([...others, ...own.filter((assignment) => !hasEnded(assignment))]);
  const left = idsOf(own.filter(hasEnded));
  const usable = healthy.filter((id) => !busy.has(id));
  return { reused: usable.filter((id) => left.has(id)).slice(0, count), free: usable.filter((id) => !left.has(id)) };
}

/** Follows the plug-in's preference as far as it names free devices. Undefined if there are too few. */
export function chooseDevices(
  { reused, free }: DeviceChoice,
  count: number,
  preferred: readonly string[],
): readonly string[] | undefined {
  const ordered = [...new Set([...reused, ...preferred.filter((id) => free.includes(id)), ...free])];
  return ordered.length < count ? undefined : ordered.slice(0, count);
}
