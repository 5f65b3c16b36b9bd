// Checks a request's additional usage against a ResourceQuota. Messages are upstream's.
import {
  compareQuantity,
  formatQuantity,
  type KubeObject,
  type Pod,
  type ResourceQuota,
  zeroQuantity,
} from "@keelson/api";
import { addAmounts, type Amounts, amountsOf, textsOf } from "./amounts.ts";

export type ChargeResult =
  /** `used` is the quota's new status.used; undefined if it is unchanged. */
  | { readonly ok: true; readonly used: Readonly<Record<string, string>> | undefined }
  | { readonly ok: false; readonly problem: string };

/**
 * Adds `delta` to the quota's usage. `counted` provides the current usage of resources missing from its status. With
 * `mayExceed`, the usage is recorded although it does not fit.
 */
export function charge(quota: ResourceQuota, delta: Amounts, counted: () => Amounts, mayExceed = false): ChargeResult {
  const hard = amountsOf(quota.spec?.hard);
  const asked = new Map([...delta].filter(([name, amount]) => hard.has(name) && amount.nanos !== 0n));
  if (asked.size === 0) return { ok: true, used: undefined };
  const known = amountsOf(quota.status?.used);
  const missing = [...hard.keys()].some((name) => !known.has(name));
  const all = missing ? counted() : known;
  const used = new Map([...hard.keys()].map((name) => [name, known.get(name) ?? all.get(name) ?? zeroQuantity]));
  const next = addAmounts(used, asked);
  // A decrease is always allowed, even if the quota is already exceeded.
  const over = [...asked].filter(([name, amount]) => {
    const [wanted, most] = [next.get(name), hard.get(name)];
    return amount.nanos > 0n && wanted !== undefined && most !== undefined && compareQuantity(wanted, most) > 0;
  });
  if (over.length === 0 || mayExceed) return { ok: true, used: textsOf(next) };
  const show = (amounts: Amounts): string =>
    over
      .map(([name]) => name)
      .sort()
      .map((name) => `${name}=${formatQuantity(amounts.get(name) ?? zeroQuantity)}`)
      .join(",");
  const name = quota.metadata.name ?? "";
  return {
    ok: false,
    problem: `exceeded quota: ${name}, requested: ${show(asked)}, used: ${show(used)}, limited: ${show(hard)}`,
  };
}

const perContainer: ReadonlySet<string> = new Set([
  "cpu",
  "limits.cpu",
  "limits.memory",
  "memory",
  "requests.cpu",
  "requests.memory",
]);

/** If the quota tracks CPU or memory, every container must specify them, unless the pod as a whole has resources. */
export function missingAmounts(quota: ResourceQuota, object: KubeObject): string | undefined {
  const { spec } = object as Pod;
  if (Object.keys({ ...spec?.resources?.requests, ...spec?.resources?.limits }).length > 0) return undefined;
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  const problems = Object.keys(quota.spec?.hard ?? {})
    .filter((name) => perContainer.has(name))
    .sort()
    .flatMap((name) => {
      const [kind, resource = ""] = name.startsWith("limits.")
        ? (["limits", name.slice("limits.".length)] as const)
        : (["requests", name.replace("requests.", "")] as const);
      const silent = containers.filter(({ resources }) => resources?.[kind]?.[resource] === undefined);
      const names = silent.map((container) => container.name).sort();
      return names.length === 0 ? [] : [`${name} for: ${names.join(",")}`];
    });
  if (problems.length === 0) return undefined;
  return `failed quota: ${quota.metadata.name ?? ""}: must specify ${problems.join("; ")}`;
}
