// Resource lists, and a pod's totals: the larger of its containers plus sidecars and its largest init step, plus
// overhead. Arithmetic is exact, because the results are shown to users.
import {
  addQuantity,
  compareQuantity,
  type Container,
  formatQuantity,
  type Pod,
  type PodSpec,
  type Quantity,
  quantityOf,
  subtractQuantity,
} from "@keelson/api";

/** By resource name. */
export type Amounts = ReadonlyMap<string, Quantity>;

type Texts = Readonly<Record<string, string>> | undefined;

export const nothing: Amounts = new Map();

export function amountsOf(list: Texts): Amounts {
  return new Map(Object.entries(list ?? {}).map(([name, text]) => [name, quantityOf(text)]));
}

export function textsOf(amounts: Amounts): Readonly<Record<string, string>> {
  const entries = [...amounts].sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([name, amount]) => [name, formatQuantity(amount)]));
}

export function addAmounts(a: Amounts, b: Amounts): Amounts {
  if (b.size === 0) return a;
  const sum = new Map(a);
  for (const [name, amount] of b) {
    const before = sum.get(name);
    sum.set(name, before === undefined ? amount : addQuantity(before, amount));
  }
  return sum;
}

/** Names that only `b` has are left out. */
export function subtractAmounts(a: Amounts, b: Amounts): Amounts {
  const taken = (name: string, amount: Quantity): Quantity => {
    const other = b.get(name);
    return other === undefined ? amount : subtractQuantity(amount, other);
  };
  return new Map([...a].map(([name, amount]) => [name, taken(name, amount)]));
}

export function larger(a: Amounts, b: Amounts): Amounts {
  const out = new Map(a);
  for (const [name, amount] of b) {
    const before = out.get(name);
    if (before === undefined || compareQuantity(before, amount) < 0) out.set(name, amount);
  }
  return out;
}

/** Requests or limits of a pod. With a `status`, a container counts with what it still has during a resize. */
export function podAmounts(spec: PodSpec | undefined, kind: "requests" | "limits", status?: Pod["status"]): Amounts {
  const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  const isInfeasible = status?.conditions?.some(
    ({ type, reason }) => type === "PodResizePending" && reason === "Infeasible",
  );
  const of = (container: Container): Amounts => {
    const wanted = amountsOf(container.resources?.[kind]);
    const { resources, allocatedResources } = statuses.find(({ name }) => name === container.name) ?? {};
    if (resources === undefined) return wanted;
    const actual = larger(amountsOf(resources[kind]), kind === "requests" ? amountsOf(allocatedResources) : nothing);
    return isInfeasible === true ? actual : larger(wanted, actual);
  };
  let running = nothing;
  for (const container of spec?.containers ?? []) running = addAmounts(running, of(container));
  let sidecars = nothing;
  let largestInitStep = nothing;
  for (const container of spec?.initContainers ?? []) {
    const own = of(container);
    const isSidecar = container.restartPolicy === "Always";
    if (isSidecar) sidecars = addAmounts(sidecars, own);
    largestInitStep = larger(largestInitStep, isSidecar ? sidecars : addAmounts(sidecars, own));
  }
  const total = new Map(larger(addAmounts(running, sidecars), largestInitStep));
  // Pod-level resources take precedence over the sum of the containers.
  for (const [name, amount] of amountsOf(spec?.resources?.[kind])) total.set(name, amount);
  const overhead = amountsOf(spec?.overhead);
  // Overhead is added only to limits that are set.
  return kind === "requests"
    ? addAmounts(total, overhead)
    : addAmounts(total, new Map([...overhead].filter(([name]) => total.has(name))));
}
