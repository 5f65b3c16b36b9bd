// The requests and limits of a whole pod, as its status reports them.
import { addQuantity, formatQuantity, parseQuantity } from "@keelson/api";
import { type Container, type Pod, type PodStatus, type Quantity, type ResourceRequirements } from "@keelson/api";
import { initContainers, isSidecar, mainContainers } from "../pod-spec.ts";

type List = "requests" | "limits";
type Resources = Readonly<Record<string, string>>;

const zero: Quantity = { nanos: 0n, format: "DecimalSI" };

/** `granted` has the resources that the node has granted in its spec, and `actual` those that are in force. */
export function podResourcesStatus(granted: Pod, actual: Pod): Pick<PodStatus, "allocatedResources" | "resources"> {
  const allocatedResources = totals(granted, "requests");
  const requests = actual === granted ? allocatedResources : totals(actual, "requests");
  const resources = requirements({ requests, limits: totals(actual, "limits") });
  return { ...(hasAny(allocatedResources) && { allocatedResources }), ...(hasAny(resources) && { resources }) };
}

/** The value of `spec.resources` that was in force, according to the status. Undefined if the status does not say. */
export function reportedPodResources({ spec, status }: Pod): ResourceRequirements | undefined {
  if (spec?.resources === undefined || status?.resources === undefined) return undefined;
  const reported = (list: List): Resources =>
    amounts(Object.keys(spec.resources?.[list] ?? {}), (name) => {
      const total = quantity(status.resources?.[list]?.[name]);
      return total && { ...total, nanos: total.nanos - (quantity(spec.overhead?.[name]) ?? zero).nanos };
    });
  return requirements({ requests: reported("requests"), limits: reported("limits") });
}

/** The largest of each request and limit. A resource that one of them does not limit has no limit. */
export function largestResources(all: readonly ResourceRequirements[]): ResourceRequirements {
  const largest = (list: List): Resources =>
    amounts(namesIn(all, list), (name) => {
      const stated = all.flatMap((one) => quantity(one[list]?.[name]) ?? []);
      return list === "limits" && stated.length < all.length ? undefined : stated.reduce(larger, zero);
    });
  return requirements({ requests: largest("requests"), limits: largest("limits") });
}

/** Pod-level amounts take precedence over the containers'. The RuntimeClass's overhead is added. */
function totals(pod: Pod, list: List): Resources {
  const { overhead = {}, resources } = pod.spec ?? {};
  const containers = [...initContainers(pod), ...mainContainers(pod)];
  const stated = [resources, { requests: overhead }, ...containers.map((container) => container.resources)];
  return amounts(namesIn(stated, list), (name) => {
    const amountOf = (container: Container): Quantity | undefined => quantity(container.resources?.[list]?.[name]);
    const whole = quantity(resources?.[list]?.[name]);
    if (whole === undefined && list === "limits" && !containers.every(amountOf)) return undefined;
    return addQuantity(
      whole ?? containersTotal(pod, (container) => amountOf(container) ?? zero),
      quantity(overhead[name]) ?? zero,
    );
  });
}

/** The larger of the containers plus sidecars and the largest init step. */
function containersTotal(pod: Pod, amountOf: (container: Container) => Quantity): Quantity {
  let sidecars = zero;
  let largestInitStep = zero;
  for (const container of initContainers(pod)) {
    const step = addQuantity(sidecars, amountOf(container));
    largestInitStep = larger(largestInitStep, step);
    if (isSidecar(container)) sidecars = step;
  }
  return larger(mainContainers(pod).map(amountOf).reduce(addQuantity, sidecars), largestInitStep);
}

function namesIn(all: readonly (ResourceRequirements | undefined)[], list: List): readonly string[] {
  return [...new Set(all.flatMap((one) => Object.keys(one?.[list] ?? {})))];
}

function amounts(names: readonly string[], amountOf: (name: string) => Quantity | undefined): Resources {
  const entries = names.flatMap((name) => {
    const amount = amountOf(name);
    return amount === undefined ? [] : [[name, formatQuantity(amount)] as const];
  });
  return Object.fromEntries(entries);
}

function requirements({ requests, limits }: Readonly<Record<List, Resources>>): ResourceRequirements {
  return { ...(hasAny(limits) && { limits }), ...(hasAny(requests) && { requests }) };
}

function hasAny(record: object): boolean {
  return Object.keys(record).length > 0;
}

function quantity(text: string | number | undefined): Quantity | undefined {
  return text === undefined ? undefined : parseQuantity(String(text));
}

function larger(a: Quantity, b: Quantity): Quantity {
  return b.nanos > a.nanos ? b : a;
}
