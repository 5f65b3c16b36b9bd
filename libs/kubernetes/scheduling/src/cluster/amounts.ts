// Resource quantities as plain numbers: CPU in millicores, everything else in base units. A pod's request follows
// upstream's rule: the larger of its containers plus sidecars and its largest init step, plus overhead.
import {
  parseQuantity,
  quantityMilliValue,
  quantityValue,
  type Container,
  type PodSpec,
  type QuantityText,
} from "@keelson/api";

export type Amounts = {
  readonly cpuMilli: number;
  readonly memory: number;
  readonly ephemeralStorage: number;
  /** Extended resources and huge pages, by name. */
  readonly scalars: ReadonlyMap<string, number>;
};

const none: ReadonlyMap<string, number> = new Map();
export const noAmounts: Amounts = { cpuMilli: 0, memory: 0, ephemeralStorage: 0, scalars: none };

type Quantities = Readonly<Record<string, QuantityText>> | undefined;

/** Reads a resource list; `pods` is not an amount and is left out. */
export function amountsOf(list: Quantities): Amounts {
  if (list === undefined) return noAmounts;
  let cpuMilli = 0;
  let memory = 0;
  let ephemeralStorage = 0;
  let scalars: Map<string, number> | undefined;
  for (const name in list) {
    const text = String(list[name]);
    const amount = amountOf(text, name === "cpu" ? 1_000 : 1);
    if (amount === undefined) continue;
    if (name === "cpu") cpuMilli = amount;
    else if (name === "memory") memory = amount;
    else if (name === "ephemeral-storage") ephemeralStorage = amount;
    else if (name !== "pods") (scalars ??= new Map()).set(name, amount);
  }
  return { cpuMilli, memory, ephemeralStorage, scalars: scalars ?? none };
}

const unitsBySuffix: Readonly<Record<string, number>> = { "": 1, Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30 };

/** Parses a quantity into 1/`parts` units, rounded up; undefined if it is invalid. */
function amountOf(text: string, parts: 1 | 1_000): number | undefined {
  // Fast path: nearly all requests have this form, and they are parsed on every pod event.
  const [, digits, suffix = ""] = /^(\d{1,6})(m|Ki|Mi|Gi)?$/.exec(text) ?? [];
  if (digits !== undefined && suffix !== "m") return Number(digits) * (unitsBySuffix[suffix] as number) * parts;
  if (digits !== undefined && parts === 1_000) return Number(digits);
  const quantity = parseQuantity(text);
  if (quantity === undefined) return undefined;
  return parts === 1_000 ? quantityMilliValue(quantity) : quantityValue(quantity);
}

export function addAmounts(a: Amounts, b: Amounts): Amounts {
  return combine(a, b, (x, y) => x + y);
}

export function subtractAmounts(a: Amounts, b: Amounts): Amounts {
  return combine(a, b, (x, y) => x - y);
}

function maxAmounts(a: Amounts, b: Amounts): Amounts {
  return combine(a, b, Math.max);
}

function combine(a: Amounts, b: Amounts, join: (x: number, y: number) => number): Amounts {
  return {
    cpuMilli: join(a.cpuMilli, b.cpuMilli),
    memory: join(a.memory, b.memory),
    ephemeralStorage: join(a.ephemeralStorage, b.ephemeralStorage),
    scalars: combineScalars(a.scalars, b.scalars, join),
  };
}

function combineScalars(
  a: ReadonlyMap<string, number>,
  b: ReadonlyMap<string, number>,
  join: (x: number, y: number) => number,
): ReadonlyMap<string, number> {
  if (a.size === 0 && b.size === 0) return none;
  const out = new Map<string, number>();
  for (const name of new Set([...a.keys(), ...b.keys()])) out.set(name, join(a.get(name) ?? 0, b.get(name) ?? 0));
  return out;
}

/** Returns one container's requests. */
type AmountsOfContainer = (container: Container) => Amounts;

const requested: AmountsOfContainer = (container) => amountsOf(container.resources?.requests);

/** For scoring, a container without requests gets small defaults; otherwise such pods would pile up on one node. */
const nonZeroRequests: AmountsOfContainer = (container) => {
  const asked = requested(container);
  const requests = container.resources?.requests ?? {};
  return {
    ...asked,
    cpuMilli: requests["cpu"] === undefined ? 100 : asked.cpuMilli,
    memory: requests["memory"] === undefined ? 200 * 1024 * 1024 : asked.memory,
  };
};

/** What a pod reserves on its node. */
export function podRequest(spec: PodSpec | undefined): Amounts {
  return podAmounts(spec, requested);
}

/** The pod's non-zero requests, used for scoring. `request` is its actual request. */
export function podNonZeroRequest(spec: PodSpec | undefined, request: Amounts): Amounts {
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  const saysAll = containers.every(({ resources }) => {
    const requests = resources?.requests;
    return requests?.["cpu"] !== undefined && requests["memory"] !== undefined;
  });
  return saysAll ? request : podAmounts(spec, nonZeroRequests);
}

function podAmounts(spec: PodSpec | undefined, of: AmountsOfContainer): Amounts {
  let running = noAmounts;
  for (const container of spec?.containers ?? []) running = addAmounts(running, of(container));
  let sidecars = noAmounts;
  let largestInitStep = noAmounts;
  for (const container of spec?.initContainers ?? []) {
    const own = of(container);
    if (container.restartPolicy === "Always") {
      sidecars = addAmounts(sidecars, own);
      largestInitStep = maxAmounts(largestInitStep, sidecars);
    } else {
      largestInitStep = maxAmounts(largestInitStep, addAmounts(sidecars, own));
    }
  }
  const total = maxAmounts(addAmounts(running, sidecars), largestInitStep);
  // Pod-level requests take precedence over the sum of the containers.
  const asked = spec?.resources?.requests;
  const own = amountsOf(asked);
  const whole = {
    ...total,
    ...(asked?.["cpu"] === undefined ? {} : { cpuMilli: own.cpuMilli }),
    ...(asked?.["memory"] === undefined ? {} : { memory: own.memory }),
  };
  return spec?.overhead === undefined ? whole : addAmounts(whole, amountsOf(spec.overhead));
}
